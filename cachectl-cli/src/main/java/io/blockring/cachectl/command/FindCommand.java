package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.ByteSize;
import java.time.Duration;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
    name = "find",
    description = {
      "Lists the objects below a path that match all that is asked; none is no error.",
      "With -o json one object a line, exact sizes."
    },
    footer = {
      "  cachectl find /models --name *.safetensors --larger 1GiB",
      "  cachectl find /models/sd --newer 7d --limit 20"
    })
final class FindCommand implements Callable<Integer> {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final Invocation invocation;

  @Mixin private Entries entries = new Entries();

  @Option(
      names = "--name",
      paramLabel = "GLOB",
      description = "The last part of the path: * is any characters, ? one. Quote it.")
  private String name = "";

  @Option(
      names = "--larger",
      paramLabel = "SIZE",
      description = "At least this many bytes, as 500, 64KiB, 10MB, 1GiB.")
  private String larger = "0";

  @Option(
      names = "--newer",
      paramLabel = "TIME",
      description = "Modified within this time until now, as 30m, 24h, 7d.")
  private @Nullable Duration newer;

  FindCommand(Invocation invocation) {
    this.invocation = invocation;
  }

  @Override
  public Integer call() throws CommandFailure {
    entries.path = PathNames.resolved(invocation, entries.path);
    long size = size();
    entries.print(invocation, invocation.client(TIMEOUT), limit -> request(size, limit));
    return 0;
  }

  private Request request(long size, String limit) {
    Request request =
        entries
            .asked(Request.get("find").with("path", entries.directory()).with("name", name))
            .with("larger", Long.toString(size));
    if (newer != null) {
      long since = System.currentTimeMillis() - newer.toMillis();
      request = request.with("newer", Long.toString(since));
    }
    return request.with("limit", limit);
  }

  private long size() throws CommandFailure {
    try {
      return ByteSize.parse(larger).bytes();
    } catch (IllegalArgumentException e) {
      throw new CommandFailure(ExitCode.USAGE, "--larger: " + e.getMessage());
    }
  }
}
