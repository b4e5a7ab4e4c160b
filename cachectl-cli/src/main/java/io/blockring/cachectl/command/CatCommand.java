package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.admin.Response;
import java.io.IOException;
import java.io.PrintStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
    name = "cat",
    description = {
      "Writes an object's bytes to standard output, read through the cache.",
      "All bytes are of one version; the command fails when they are not all there."
    },
    footer = "  cachectl cat /models/sd/model_index.json | jq .")
final class CatCommand extends Subcommand {
  @Parameters(index = "0", paramLabel = "PATH", description = "/VOLUME/KEY.")
  private String path = "";

  @Override
  public Integer call() throws CommandFailure {
    path = invocation.fixedPath(path);
    PrintStream out = invocation.out();
    try (Response body = invocation.client().open(Request.get("object").with("path", path))) {
      byte[] buffer = new byte[256 * 1024];
      // Cachectl reports an output that has failed.
      for (int n = body.read(buffer); n >= 0 && !out.checkError(); n = body.read(buffer)) {
        out.write(buffer, 0, n);
      }
      return 0;
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.BROKEN_OFF, path + " broke off: " + e.getMessage());
    }
  }
}
