package io.blockring.mount;

import io.blockring.client.Namespace;
import io.blockring.client.ReadException;
import io.blockring.client.object.CacheClient;
import io.blockring.client.object.CacheClientSettings;
import io.blockring.client.origin.ListPage;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseDevice;
import io.blockring.mount.kernel.MountPoint;
import io.blockring.mount.kernel.SystemCallException;
import io.blockring.mount.serve.FileSystem;
import io.blockring.mount.serve.KernelSession;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

@Command(
    name = "mount",
    description = {
      "Mounts files of a cluster as a directory, read-only. Needs root and /dev/fuse.",
      "Returns when the directory answers; a background process then serves it."
    },
    footerHeading = "%nExamples:%n",
    footer = {
      "  cachectl mount /models /mnt/models",
      "  cachectl mount /models/sd /mnt/sd --node gpu-01,gpu-02",
      "  cachectl mount / /mnt/blockring --foreground"
    })
final class MountCommand implements Callable<Integer> {
  /** The most that the kernel asks for at once: 256 pages. */
  private static final int LARGEST_READ = 1 << 20;

  private static final int BACKGROUND_READS = 64;
  private static final int CHANNELS = 4;

  /**
   * Reads land in the mount's own buffers; this is what the client takes for itself at the least.
   */
  private static final long BYTES_IN_FLIGHT = 16L << 20;

  private static final int SEGMENT_BYTES = 64 * 1024;
  private static final int PARALLEL_BLOCKS = 4;

  /** The first call of a young process may be late on a busy machine. */
  private static final int ATTEMPTS = 3;

  @Mixin private final MountOptions options = new MountOptions();

  private final String[] arguments;
  private final AtomicBoolean isUnmounted = new AtomicBoolean();

  MountCommand(String[] arguments) {
    this.arguments = arguments;
  }

  @Override
  public Integer call() throws MountFailure, InterruptedException {
    options.check();
    Target target = Target.of(options.target());
    if (options.isForeground || options.isInBackground) {
      serve(target);
    } else {
      // Check the directory before a process is started for it.
      if (target.clear()) {
        System.out.println("a dead mount at " + target + " was taken away");
      }
      new Daemon(arguments, target, options.log).start();
    }
    return 0;
  }

  private void serve(Target target) throws MountFailure, InterruptedException {
    if (target.clear()) {
      log().warn("a dead mount at {} was taken away", target);
    }
    // The first system call links all of them, which takes time: the client connects meanwhile.
    Thread leaving = Thread.ofPlatform().name("leave-terminal").start(this::leaveTerminal);
    try (CacheClient cluster = connect()) {
      checkThatItIsThere(cluster);
      FileSystem files = new FileSystem(cluster, settings());
      leaving.join();
      KernelSession session = mount(target, files);
      Runtime.getRuntime().addShutdownHook(new Thread(() -> unmount(target, session), "unmount"));
      say("mounted " + options.source().substring("blockring:".length()) + " at " + target);
      session.awaitEnd();
      isUnmounted.set(true);
      log().info("unmounted {}", target);
    }
  }

  private void leaveTerminal() {
    try {
      if (options.isInBackground) {
        MountPoint.leaveTerminal();
      }
    } catch (SystemCallException e) {
      log().warn("Ctrl-C in the terminal this was started from will end it: {}", e.getMessage());
    }
  }

  /** Not a constant: the process that only starts the background process needs no logging. */
  private static Logger log() {
    return LoggerFactory.getLogger(MountCommand.class);
  }

  /** The page cache is this reader's memory, so the client keeps nothing itself. */
  private CacheClient connect() throws MountFailure {
    CacheClientSettings settings =
        new CacheClientSettings(
            options.nodes(System.getenv()),
            0,
            SEGMENT_BYTES,
            BYTES_IN_FLIGHT,
            PARALLEL_BLOCKS,
            PeerSettings.defaults(),
            options.credentials(),
            options.zone);
    for (int attempt = 1; ; attempt++) {
      try {
        return CacheClient.connect(settings);
      } catch (IOException e) {
        if (attempt == ATTEMPTS) {
          throw new MountFailure(MountFailure.UNAVAILABLE, "no node answers: " + e.getMessage(), e);
        }
      }
    }
  }

  private void checkThatItIsThere(CacheClient cluster) throws MountFailure {
    if (options.mount().isEmpty()) {
      return;
    }
    Namespace.Mount mount = cluster.mount(options.mount());
    if (mount == null) {
      throw new MountFailure(
          MountFailure.NOT_FOUND,
          "no mount is called '%s'; there are %s"
              .formatted(
                  options.mount(), cluster.mounts().stream().map(Namespace.Mount::name).toList()));
    }
    try {
      if (!options.prefix().isEmpty()
          && cluster
              .list(mount, options.prefix(), ListPage.ANY_NAME, "", 1, scope())
              .entries()
              .isEmpty()) {
        throw new MountFailure(
            MountFailure.NOT_FOUND,
            "/" + options.mount() + "/" + options.prefix() + ": no such directory");
      }
    } catch (ReadException e) {
      if (e.kind() == ReadException.Kind.DENIED) {
        throw new MountFailure(MountFailure.UNAVAILABLE, String.valueOf(e.getMessage()), e);
      }
      log().warn("mounting without a listing; cached files may still be read: {}", e.getMessage());
    }
  }

  private ReadScope scope() {
    return ReadScope.forReader(options.timeout.toMillis());
  }

  private KernelSession mount(Target target, FileSystem files)
      throws MountFailure, InterruptedException {
    List<FuseDevice> channels = new ArrayList<>();
    try {
      FuseDevice first = FuseDevice.open();
      channels.add(first);
      first.mount(options.source(), target.toString(), owner("uid"), owner("gid"));
      first.handshake(LARGEST_READ, (int) options.kernelReadAhead.bytes(), BACKGROUND_READS);
      for (int i = 1; i < Math.min(CHANNELS, Runtime.getRuntime().availableProcessors()); i++) {
        channels.add(first.another());
      }
    } catch (IOException e) {
      channels.forEach(FuseDevice::close);
      throw e instanceof SystemCallException refused
          ? Target.refused(refused)
          : new MountFailure(MountFailure.NO_FUSE, String.valueOf(e.getMessage()), e);
    }
    KernelSession session = KernelSession.start(files, channels);
    if (target.probe() != MountPoint.State.ALIVE) {
      target.detach();
      throw new MountFailure(MountFailure.INTERNAL, target + " does not answer after mounting");
    }
    try {
      target.point().setReadAhead((int) options.kernelReadAhead.bytes());
    } catch (IOException e) {
      log().warn("the kernel reads only 128 KiB ahead, so maps are slow: {}", e.toString());
    }
    return session;
  }

  private FileSystem.Options settings() throws MountFailure {
    return new FileSystem.Options(
        options.mount(),
        options.prefix(),
        options.timeout,
        options.freshness,
        options.memory.bytes(),
        options.readAhead.bytes(),
        owner("uid"),
        owner("gid"));
  }

  private static int owner(String kind) throws MountFailure {
    try {
      return (Integer) Files.getAttribute(Path.of("/proc/self"), "unix:" + kind);
    } catch (IOException e) {
      throw new MountFailure(MountFailure.INTERNAL, "/proc/self: " + e.getMessage(), e);
    }
  }

  private void say(String line) {
    log().info("{}, pid {}", line, ProcessHandle.current().pid());
    if (options.isInBackground) {
      System.out.println(Daemon.READY);
      // The parent process exits after this line, and nobody reads the pipe any more.
      System.out.close();
    }
  }

  /** Runs on SIGTERM and Ctrl-C, so that the directory is free before the process exits. */
  private void unmount(Target target, KernelSession session) {
    if (!isUnmounted.compareAndSet(false, true)) {
      return;
    }
    try {
      free(target, session);
      Runtime.getRuntime().halt(0);
    } catch (SystemCallException e) {
      log().error("{} stays mounted and dead", target, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private static void free(Target target, KernelSession session)
      throws SystemCallException, InterruptedException {
    try {
      target.point().unmount();
      session.awaitEnd();
      log().info("unmounted {}", target);
    } catch (SystemCallException e) {
      switch (e.errno()) {
        case Errno.EBUSY -> {
          log()
              .warn(
                  "{} is busy: detached; files that are open there get errors from now on", target);
          target.point().detach();
        }
        // Not mounted: somebody was faster.
        case Errno.EINVAL, Errno.ENOENT -> {}
        default -> throw e;
      }
    }
  }
}
