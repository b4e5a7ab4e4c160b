package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
    name = "ls",
    description = {
      "Lists a directory of a volume, or one object; / lists the volumes.",
      "With -o json one entry a line, exact sizes."
    },
    footer = {
      "  cachectl ls /",
      "  cachectl ls /models/sd",
      "  cachectl ls -r /models --limit 100"
    })
final class LsCommand extends Listing {
  private static final int PAGE = 1000;

  @Option(names = "--limit", paramLabel = "N", description = "Stop after N entries. Default: all.")
  private long limit = Long.MAX_VALUE;

  @Option(
      names = {"-r", "--recursive"},
      description = "Everything below, not only the next level.")
  private boolean isRecursive;

  @Override
  public Integer call() throws CommandFailure {
    if (limit < 1) {
      throw CommandFailure.mustBe("--limit", limit, "at least 1");
    }
    path = invocation.fixedPath(path);
    AdminClient client = invocation.client();
    long shown = 0;
    String startAfter = "";
    do {
      Json page = page(client, request(directory(), Math.min(PAGE, limit - shown)), startAfter);
      for (Json entry : page.objects("entries")) {
        print(entry);
        shown++;
      }
      startAfter = page.text("nextStartAfter");
    } while (!startAfter.isEmpty() && shown < limit && !invocation.out().checkError());
    if (shown == 0 && isBelowVolume()) {
      // An object sorts first among the names that begin with its own.
      List<Json> first = page(client, request(path, 1), "").objects("entries");
      if (!Json.textsOf(first, "path").contains(path)) {
        throw new CommandFailure(ExitCode.NOT_FOUND, "nothing is at or below " + path);
      }
      print(first.getFirst());
    }
    return 0;
  }

  private Request request(String listed, long count) {
    Request request = Request.get("list").with("path", listed).with("limit", "" + count);
    return isRecursive ? request : request.with("delimiter", "/");
  }

  private void print(Json entry) throws CommandFailure {
    String size = entry.flag("isPrefix") ? "-" : Human.bytes(entry.number("sizeBytes"));
    String time = Human.instant(entry.number("lastModifiedEpochMillis"));
    invocation.print(
        entry, "%10s  %-20s  %s".formatted(size, time, Human.oneLine(entry.text("path"))));
  }
}
