package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "verify",
    description = {
      "Compares what the nodes have below paths with the checksums that the bucket keeps of"
          + " objects.",
      "Fetches nothing: an object that is not there as a whole is left out. The exit status is 0"
          + " when",
      "all checksums are the same, 1 when an object differs, 6 when the bucket has no checksum of",
      "some objects, and 3 when something could not be read. Ctrl-C leaves the verification"
          + " running."
    },
    footer = "  cachectl verify /models/sd")
final class VerifyCommand extends Subcommand {
  @Parameters(arity = "1..*", paramLabel = "PATH", description = "/VOLUME or /VOLUME/PREFIX.")
  private List<String> paths = List.of();

  @Override
  public Integer call() throws CommandFailure, InterruptedException {
    paths = CommandFailure.map(paths, invocation::path);
    AdminClient client = invocation.pollingClient();
    Json first = client.ask(Request.post(Json.object("paths", paths, "verify", true), "warmups"));
    return new WarmupView(invocation).follow(client, new Waiting(this), first).code();
  }
}
