package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.screen.Table;
import io.blockring.client.credentials.ContextFile;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "context",
    description =
        "Remembers clusters by name, in ~/.config/blockring/config.yaml (or below"
            + " XDG_CONFIG_HOME).",
    synopsisSubcommandLabel = "COMMAND",
    footer = {"  cachectl context set prod gpu-01 gpu-02 gpu-03", "  cachectl context use prod"})
final class ContextCommand extends Subcommand {
  private static final String KNOWN = "As in cachectl context list.";

  @Command(
      description = "Lists the contexts; a star marks the current one.",
      footer = "  cachectl context list")
  void list() {
    ContextFile file = invocation.contexts();
    Table table = new Table("", "CONTEXT", "ADDRESSES");
    for (String name : file.names()) {
      boolean isCurrent = name.equals(file.current());
      List<String> addresses = file.context(name).addresses();
      if (invocation.isJson()) {
        String line = Json.object("name", name, "isCurrent", isCurrent, "addresses", addresses);
        invocation.out().println(line);
      } else {
        table.add(isCurrent ? "*" : "", name, String.join(" ", addresses));
      }
    }
    if (!invocation.isJson()) {
      table.print(invocation.out());
    }
  }

  @Command(description = "Makes a context the current one.", footer = "  cachectl context use prod")
  void use(@Parameters(paramLabel = "CONTEXT", description = KNOWN) String name) {
    ContextFile file = invocation.contexts();
    file.use(name);
    file.write();
  }

  @Command(
      description = {
        "Makes or replaces a context.",
        "Its addresses are tried in order; the first context that is made becomes the current one."
            + " Keeps the names of --token-file and --ca-file."
      },
      footer = {
        "  cachectl context set prod gpu-01 gpu-02:7073 http://10.0.0.3:7073",
        "  cachectl context set prod https://gpu-01 --ca-file ca.pem --token-file"
            + " ~/.blockring-token"
      })
  void set(
      @Parameters(index = "0", paramLabel = "NAME", description = "A name of your choice.")
          String name,
      @Parameters(
              index = "1..*",
              arity = "1..*",
              paramLabel = "HOST[:PORT]",
              description = "Admin addresses of some nodes; the port is 7073 when not given.")
          List<String> addresses,
      @Option(
              names = "--reader-token-file",
              paramLabel = "FILE",
              defaultValue = "",
              description = "A reader's token, for cachectl mount.")
          String readerTokenFile)
      throws CommandFailure {
    for (String address : addresses) {
      Address.parse(address);
    }
    ContextFile file = invocation.contexts();
    file.set(name, invocation.newContext(addresses, readerTokenFile));
    file.write();
  }

  @Command(description = "Forgets a context.", footer = "  cachectl context remove old")
  void remove(@Parameters(paramLabel = "CONTEXT", description = KNOWN) String name) {
    ContextFile file = invocation.contexts();
    file.remove(name);
    file.write();
  }
}
