package io.blockring.mount;

import io.blockring.mount.kernel.MountPoint;
import io.blockring.mount.kernel.ThisProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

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

  @Spec private CommandSpec spec = CommandSpec.create();

  @Override
  public Integer call() throws MountFailure, IOException, InterruptedException {
    options.check();
    if (options.state == null) {
      start();
    } else if (options.isCheckingTakeover) {
      checkTakeover(new MountState(options.state));
    } else {
      new Daemon(options, new MountState(options.state)).run();
    }
    return 0;
  }

  private void start() throws MountFailure, IOException, InterruptedException {
    List<String> forDaemons = new ArrayList<>(options.cluster.fillIn(System.getenv()));
    List<String> arguments = spec.root().commandLine().getParseResult().originalArgs();
    forDaemons.addAll(arguments.subList(1, arguments.size()));
    MountPoint target = Mount.pointAt(options.target);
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
    clear(target);
    if (options.isUnsupervised) {
      new Daemon(options, null).run();
      return;
    }
    Path parent = shared != null ? shared.toAbsolutePath() : Supervisor.writableOrTemporary("/run");
    Supervisor supervisor =
        new Supervisor(forDaemons, target, MountState.create(parent, options.fixed()));
    if (options.isForeground) {
      supervisor.runInForeground();
    } else {
      supervisor.startInBackground(options.log);
      ThisProcess.exitAtOnce();
    }
  }

  private void checkTakeover(MountState state) throws MountFailure, IOException {
    state.load();
    options.cluster.credentials();
    options.staging.token();
  }

  /** Makes sure that the directory is free for a mount, and removes a dead mount. */
  private static void clear(MountPoint target)
      throws MountFailure, IOException, InterruptedException {
    MountPoint.State state = target.probe();
    for (; state == MountPoint.State.STALE; state = target.probe()) {
      target.detach();
      System.out.println("a dead mount at " + target + " was taken away");
    }
    if (state != MountPoint.State.FREE) {
      String advice =
          state == MountPoint.State.ALIVE
              ? " already; cachectl umount " + target + " ends it"
              : " and does not answer; cachectl umount --lazy " + target + " takes it away";
      throw new MountFailure(
          MountFailure.CONFLICT, target.source() + " is mounted at " + target + advice);
    }
    if (!Files.isDirectory(target.target())) {
      throw new MountFailure(MountFailure.NOT_FOUND, target + ": no such directory");
    }
  }
}
