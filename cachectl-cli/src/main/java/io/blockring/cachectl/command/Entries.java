package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.screen.Human;
import java.util.Locale;
import java.util.function.Function;
import picocli.CommandLine.Option;

/**
 * Fetches and prints the entries of {@code ls} and {@code find}, and holds the options that both
 * have.
 */
final class Entries extends Listing {
  private static final int PAGE = 1000;

  @Option(names = "--limit", paramLabel = "N", description = "Stop after N entries. Default: all.")
  private long limit = Long.MAX_VALUE;

  /**
   * Prints all entries, one on each line, and returns their number.
   *
   * @param page makes the request for at most that number of entries
   */
  long print(Invocation invocation, AdminClient client, Function<String, Request> page)
      throws CommandFailure {
    if (limit < 1) {
      throw CommandFailure.mustBe("--limit", limit, "at least 1");
    }
    long shown = 0;
    String startAfter = "";
    do {
      Request request = page.apply(Long.toString(Math.min(PAGE, limit - shown)));
      Json answer =
          client.ask(startAfter.isEmpty() ? request : request.with("start-after", startAfter));
      printAge(invocation, answer);
      for (Json entry : answer.objects("entries")) {
        print(invocation, entry);
        shown++;
      }
      startAfter = answer.text("nextStartAfter");
    } while (!startAfter.isEmpty() && shown < limit);
    return shown;
  }

  static void print(Invocation invocation, Json entry) throws CommandFailure {
    String name = entry.text("path");
    boolean isPrefix = entry.flag("isPrefix");
    long size = entry.number("sizeBytes");
    long modified = entry.number("lastModifiedEpochMillis");
    String line =
        invocation.isJson()
            ? Json.object(
                "path", name,
                "isPrefix", isPrefix,
                "sizeBytes", size,
                "etag", entry.text("etag"),
                "lastModifiedEpochMillis", modified)
            : String.format(
                Locale.ROOT,
                "%10s  %-20s  %s",
                isPrefix ? "-" : Human.bytes(size),
                Human.instant(modified),
                Human.oneLine(name));
    invocation.out().println(line);
  }
}
