package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.cachectl.admin.Json;
import java.io.IOException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/**
 * The chart's {@code lifecycle.sh} needs this command, because the image has neither kubectl nor
 * curl.
 */
@Command(
    name = "kubernetes-node",
    hidden = true,
    description = {
      "Prints facts of a Kubernetes node, for the pods of the Helm chart.",
      "Each line is 'label KEY=VALUE', 'taint KEY' or 'deleted'."
    },
    footer = "  cachectl kubernetes-node gpu-01")
final class KubernetesNodeCommand extends Subcommand {
  @Parameters(paramLabel = "NAME", description = "As in kubectl get nodes.")
  private String name = "";

  @Override
  public Integer call() throws CommandFailure, InterruptedException {
    KubernetesNode node = KubernetesNode.inCluster(invocation.environment(), name);
    try {
      facts(node.send("GET", "")).forEach(invocation.out()::println);
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.UNAVAILABLE, node.url() + " does not answer: " + e);
    }
    return ExitCode.OK.code();
  }

  private static List<String> facts(Json node) throws CommandFailure {
    Json labels = node.object("metadata").object("labels");
    var facts = CommandFailure.map(labels.names(), key -> "label " + key + "=" + labels.text(key));
    if (node.object("spec").has("taints")) {
      for (Json taint : node.object("spec").objects("taints")) {
        facts.add("taint " + taint.text("key"));
      }
    }
    if (node.object("metadata").has("deletionTimestamp")) {
      facts.add("deleted");
    }
    return facts;
  }
}
