package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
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
final class LsCommand implements Callable<Integer> {
  private final Invocation invocation;

  @Mixin private Entries entries = new Entries();

  @Option(
      names = {"-r", "--recursive"},
      description = "Everything below, not only the next level.")
  private boolean isRecursive;

  LsCommand(Invocation invocation) {
    this.invocation = invocation;
  }

  @Override
  public Integer call() throws CommandFailure {
    entries.path = PathNames.resolved(invocation, entries.path);
    AdminClient client = invocation.client();
    String path = entries.path;
    String directory = entries.directory();
    long shown = entries.print(invocation, client, limit -> request(directory, limit));
    boolean isVolume = directory.indexOf('/', 1) == directory.length() - 1;
    if (shown == 0 && !path.endsWith("/") && !isVolume) {
      shown = listObject(client);
    }
    if (shown == 0 && !isVolume && !path.equals("/")) {
      throw new CommandFailure(ExitCode.NOT_FOUND, "nothing is at or below " + path);
    }
    return 0;
  }

  private Request request(String listed, String limit) {
    Request request = entries.asked(Request.get("list").with("path", listed).with("limit", limit));
    return isRecursive ? request : request.with("delimiter", "/");
  }

  /** The path itself sorts first among the names that begin with it. */
  private long listObject(AdminClient client) throws CommandFailure {
    Json page = client.ask(request(entries.path, "1"));
    for (Json entry : page.objects("entries")) {
      if (entry.text("path").equals(entries.path)) {
        Entries.print(invocation, entry);
        return 1;
      }
    }
    return 0;
  }
}
