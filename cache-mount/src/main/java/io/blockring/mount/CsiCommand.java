package io.blockring.mount;

import io.blockring.client.credentials.SecretFile;
import io.blockring.mount.csi.CsiPlugin;
import io.blockring.mount.kernel.MountPoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
    name = "csi",
    description = {
      "Runs the CSI node plugin " + CsiPlugin.NAME + " and registers it with the kubelet.",
      "The plugin gives pods folders of this host's mount, read-only unless --writable-mount."
    },
    footerHeading = "%nExamples:%n",
    footer = "  cachectl csi /mnt/blockring/files --node-name gpu-01")
final class CsiCommand implements Callable<Integer> {
  @Parameters(paramLabel = "DIRECTORY", description = "Where the host's mount is or will be.")
  private Path directory = Path.of("");

  @Option(
      names = "--node-name",
      required = true,
      paramLabel = "NAME",
      description = "This host's name in Kubernetes.")
  private String nodeName = "";

  @Option(
      names = "--kubelet-dir",
      paramLabel = "DIRECTORY",
      description = "The kubelet's --root-dir. Default: ${DEFAULT-VALUE}.")
  private Path kubelet = Path.of("/var/lib/kubelet");

  @Option(
      names = "--writable-mount",
      paramLabel = "DIRECTORY",
      description =
          "Where the host's second, writable mount is or will be. Only PersistentVolumes that ask for it get its folders.")
  private @Nullable Path writable;

  @Override
  public Integer call() throws MountFailure, IOException, InterruptedException {
    Path socket = kubelet.resolve("plugins_registry", CsiPlugin.NAME + ".sock");
    MountPoint readOnlyHost = Mount.pointAt(directory);
    MountPoint writableHost = writableHost();
    CsiPlugin plugin;
    try {
      plugin = new CsiPlugin(readOnlyHost, writableHost, nodeName, socket);
    } catch (IOException e) {
      String reason = Objects.requireNonNullElse(e.getCause(), e).getMessage();
      throw new MountFailure(
          MountFailure.CONFIG,
          "the socket %s cannot be made (%s); check --kubelet-dir".formatted(socket, reason),
          e);
    }
    Runtime.getRuntime().addShutdownHook(new Thread(plugin::close, "csi-stop"));
    SmallHeap.start();
    String refusal = plugin.run();
    throw new MountFailure(MountFailure.UNAVAILABLE, "the kubelet refuses the plugin: " + refusal);
  }

  /** The plugin must serve readers also on a host that has never had the writable mount. */
  private @Nullable MountPoint writableHost() throws MountFailure, IOException {
    if (writable == null) {
      return null;
    }
    SecretFile.createDirectories(writable.toAbsolutePath().resolveSibling(""));
    return Mount.pointAt(writable);
  }
}
