package io.blockring.cachectl.init;

import io.blockring.client.credentials.SecretFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * What the Helm chart needs, for a release with the name {@code blockring}. All pods share the
 * credentials of one server, whose name is that of the chart's Service.
 */
public record ChartFiles(String namespace) implements InitDirectory.Launch {
  private static final String NEXT_STEPS =
      """

      Install the chart, in the source tree:
        kubectl create namespace %1$s
        kubectl label namespace %1$s pod-security.kubernetes.io/enforce=privileged
        kubectl -n %1$s create secret generic blockring --from-file %2$s/etc
        helm -n %1$s install blockring packaging/helm -f %2$s/values.yaml --set image.repository=IMAGE

      In each namespace with readers:
        kubectl create secret generic blockring-reader --from-file %2$s/reader
      """;

  public ChartFiles {
    Installation.require(
        "--kubernetes",
        namespace,
        "[a-z0-9]([a-z0-9-]{0,47}[a-z0-9])?",
        "a namespace: 1 to 49 of a-z, 0-9 and dash");
  }

  public String service() {
    return "blockring." + namespace + ".svc";
  }

  /** Writes the values, and completes two Secrets. */
  @Override
  public void write(InitDirectory directory, String server, Path folder) throws IOException {
    SecretFile.create(folder.resolve("values.yaml"), values(directory.installation()));
    // Pods get some of these as variables, so none ends with a line break.
    SecretFile.create(folder.resolve("etc/operator.token"), directory.secretOf("operator"));
    SecretFile.create(folder.resolve("etc/metrics.token"), directory.secretOf("metrics"));
    SecretFile.create(folder.resolve("reader/token"), directory.secretOf("metrics"));
    SecretFile.create(
        folder.resolve("reader/secretAccessKey"),
        directory.secretOf(directory.installation().jobKey()));
    if (directory.installation().isEncrypted()) {
      Files.copy(folder.resolve("etc/ca.pem"), folder.resolve("reader/ca.pem"));
    }
  }

  /** Returns the commands that install the folder, whose path is quoted for a shell. */
  public String nextSteps(String folder) {
    return NEXT_STEPS.formatted(namespace, folder);
  }

  private static String values(Installation installation) {
    List<String> disks =
        installation.disks().stream()
            .map(disk ->
                "{path: %s, budget: %s}".formatted(Path.of(disk.path()).getParent(), disk.budget()))
            .toList();
    Installation.Bucket bucket = installation.bucket();
    return "# Written by cachectl init; holds no secret. All keys: packaging/helm/values.yaml.\n"
        + "trustedNetwork: %s\ndisks: %s\n".formatted(installation.isNetworkTrusted(), disks)
        + (installation.hub().isEmpty() ? "" : "hub: '" + installation.hub() + "'\n")
        + (bucket == null ? "" : "settings:\n" + bucket.sections(Installation.ETC).indent(2));
  }
}
