package io.blockring.mount;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "mount",
    description = {
      "Mounts files of a cluster as a directory, read-only unless --writable. Needs root and /dev/fuse.",
      "Returns when the directory answers; a daemon then serves it, and is restarted if it dies."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  cachectl mount /models /mnt/models",
      "  cachectl mount /models/sd /mnt/sd --node gpu-01,gpu-02",
      "  cachectl mount /models /mnt/models --context prod --allow-other --gid 2000 --mode 0440",
      "  cachectl mount /checkpoints /mnt/checkpoints --writable --allow-other --mode 0666",
      "  cachectl mount / /mnt/blockring --foreground"
    })
final class MountCommand implements Callable<Integer> {
  @Mixin private final MountOptions options = new MountOptions();

  private final List<String> arguments;

  MountCommand(String[] arguments) {
    this.arguments = List.of(arguments);
  }

  @Override
  public Integer call() throws MountFailure, InterruptedException {
    options.check();
    try {
      if (options.state == null) {
        start();
      } else {
        runAsDaemon(new MountState(options.state));
      }
      return 0;
    } catch (IOException e) {
      throw new MountFailure(MountFailure.INTERNAL, "the mount does not start: " + e, e);
    }
  }

  private void start() throws MountFailure, IOException, InterruptedException {
    List<String> forDaemons = new ArrayList<>(options.cluster.fillIn(System.getenv()));
    forDaemons.addAll(arguments.subList(1, arguments.size()));
    Target target = Target.of(options.target);
    Path shared = options.handoverDirectory;
    MountState.Holder holder =
        shared == null ? null : MountState.findHolder(shared.toAbsolutePath());
    if (holder != null) {
      checkTakeover(holder.state());
      holder.state().requireOptions(options.fixed());
      // The running mount must not be left to a daemon that the cluster does not let in.
      options.cluster.awaitCluster(null, System.out::println).close();
      new Supervisor(forDaemons, target, holder.state()).join(holder.process());
    }
    if (target.clear()) {
      System.out.println("a dead mount at " + target + " was taken away");
    }
    if (options.isUnsupervised) {
      new Daemon(options, null).mount(target);
      return;
    }
    Path parent = shared != null ? shared.toAbsolutePath() : Supervisor.writableOrTemporary("/run");
    Supervisor supervisor =
        new Supervisor(forDaemons, target, MountState.create(parent, options.fixed()));
    if (options.isForeground) {
      supervisor.runInForeground();
    } else {
      supervisor.startInBackground(options.log);
    }
  }

  private void checkTakeover(MountState state) throws MountFailure, IOException {
    state.load();
    options.cluster.credentials();
    options.staging.token();
  }

  private void runAsDaemon(MountState state)
      throws MountFailure, IOException, InterruptedException {
    if (options.isCheckingTakeover) {
      checkTakeover(state);
    } else if (state.isResumable()) {
      new Daemon(options, state).takeOver();
    } else {
      new Daemon(options, state).mount(Target.of(options.target));
    }
  }
}
