package io.blockring.mount;

import io.blockring.client.CacheClient;
import io.blockring.client.flow.HostShare;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.host.Mounted;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ReadAhead;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.filecache.CacheDirectory;
import io.blockring.mount.filecache.FileCache;
import io.blockring.mount.filecache.FileScrub;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseDevice;
import io.blockring.mount.kernel.MountPoint;
import io.blockring.mount.kernel.SystemCallException;
import io.blockring.mount.kernel.ThisProcess;
import io.blockring.mount.serve.BackingFiles;
import io.blockring.mount.serve.FileSystem;
import io.blockring.mount.serve.KernelSession;
import io.blockring.mount.staging.Journal;
import io.blockring.wire.v1.MountReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The process that answers the kernel. It mounts, or takes over the mount of a dead daemon. */
final class Daemon {
  private static final Logger log = LoggerFactory.getLogger(Daemon.class);

  private static final int LAST_LOGS_SECONDS = 8;
  private static final Duration REPORT_PAUSE = Duration.ofSeconds(1);
  private static final int PROCESSORS = HostShare.current().processors();
  private static final int BACKGROUND_READS = HostShare.scale(512, PROCESSORS);
  private static final int LOOPS = Math.min(PROCESSORS, HostShare.scale(4, PROCESSORS));
  private static final int CHANNELS = 2 * LOOPS;

  private final MountOptions options;
  private final @Nullable MountState state;
  private final AtomicBoolean isEnding = new AtomicBoolean();

  /** Stays null for a mount that is not writable. */
  private FileSystem.@Nullable Writing writing;

  /** The cluster keeps what it has last heard of the journal, so that must be true. */
  private volatile Runnable lastReport = () -> {};

  /**
   * @param state null without a supervisor
   */
  Daemon(MountOptions options, @Nullable MountState state) {
    this.options = options;
    this.state = state;
    // The JVM and Netty read these at their first use, which comes later.
    Properties pools = System.getProperties();
    pools.putIfAbsent("jdk.virtualThreadScheduler.parallelism", "" + PROCESSORS);
    pools.putIfAbsent("io.netty.availableProcessors", "" + PROCESSORS);
    pools.putIfAbsent("io.netty.eventLoopThreads", "" + LOOPS);
  }

  /** Mounts or takes over, and serves until the directory is unmounted. */
  void run() throws MountFailure, IOException, InterruptedException {
    Thread.ofPlatform().daemon().name("link-system-calls").start(FuseDevice::prepare);
    try {
      if (state != null && state.isResumable()) {
        takeOver(state);
      } else {
        mount(Mount.pointAt(options.target));
      }
    } finally {
      isEnding.set(true); // A failure leaves the mount to the next daemon.
    }
  }

  private void mount(MountPoint target) throws MountFailure, IOException, InterruptedException {
    CacheDirectory cacheDirectory = options.openFileCache();
    Path topologyFile = state == null ? null : state.topologyFile();
    try (CacheClient cluster = options.cluster.awaitCluster(topologyFile, this::warn)) {
      checkPathExists(cluster);
      writing = options.staging.open(cluster, target.target(), options, false);
      checkWritable(cluster);
      FuseDevice device = mountDevice(target);
      var mounted = new MountState.Mounted(target.target(), target.device(), device.agreed());
      try {
        target.setReadAhead((int) options.kernelReadAhead.bytes());
      } catch (IOException e) {
        log.warn("the kernel reads only 128 KiB ahead, so maps are slow: {}", e.toString());
      }
      KernelSession session = serve(cluster, device, mounted, cacheDirectory);
      if (target.probe() == MountPoint.State.STALE) {
        target.detach();
        throw new MountFailure(MountFailure.INTERNAL, target + " does not answer after mounting");
      }
      if (!device.canResend()) {
        warn("this mount ends when its daemon dies: a restart needs Linux 6.9 or later");
      } else if (state != null) {
        state.save(mounted);
      }
      if (!options.allowsOthers && options.ownership().userId() != ThisProcess.userId()) {
        warn("the user of --uid cannot enter " + target + " without --allow-other");
      }
      log.info("mounted {} at {}, pid {}", options.path, target, ProcessHandle.current().pid());
      tell(Supervisor.READY);
      awaitUnmount(session, cluster, mounted);
    }
  }

  /** Must not touch the mounted directory: the call would wait for this very process. */
  private void takeOver(MountState earlier) throws MountFailure, IOException, InterruptedException {
    MountState.Mounted mounted = earlier.load();
    try (CacheClient cluster = options.cluster.connect(earlier.topologyFile())) {
      writing = options.staging.open(cluster, mounted.target(), options, true);
      FuseDevice device =
          FuseDevice.takeOver(Supervisor.DESCRIPTOR, mounted.features(), earlier::mayRetry);
      KernelSession session = serve(cluster, device, mounted, reopenFileCache(earlier));
      log.info("took over {}, pid {}", mounted.target(), ProcessHandle.current().pid());
      awaitUnmount(session, cluster, mounted);
    }
  }

  private void warn(String line) {
    log.warn("{}", line);
    tell(line);
  }

  /** Prints a line for the command that mounts. */
  private void tell(String line) {
    if (options.isInBackground) {
      System.out.println(line);
    }
  }

  private void checkPathExists(CacheClient cluster) throws MountFailure {
    if (options.volume().isEmpty()) {
      return;
    }
    VolumeInfo volume = cluster.volume(options.volume());
    if (volume == null) {
      throw new MountFailure(MountFailure.NOT_FOUND, cluster.noSuchVolume(options.volume()));
    }
    if (options.prefix().isEmpty()) {
      return;
    }
    ReadScope scope = ReadScope.forReader(options.briefTimeout().toMillis());
    try {
      if (cluster.folders().find(volume, options.prefix(), scope).entry() == null) {
        throw new MountFailure(
            MountFailure.NOT_FOUND,
            "/" + options.volume() + "/" + options.prefix() + ": no such directory");
      }
    } catch (ReadException e) {
      if (e.kind() == ReadException.Kind.DENIED) {
        throw new MountFailure(MountFailure.UNAVAILABLE, e);
      }
      log.warn("mounting without a listing; cached files may still be read: {}", e.getMessage());
    }
  }

  /** A mount of all volumes, which has no volume to ask about, finds out at its first commit. */
  private void checkWritable(CacheClient cluster) throws MountFailure {
    VolumeInfo volume = cluster.volume(options.volume());
    if (writing == null || volume == null) {
      return;
    }
    try {
      writing.bucket().checkStore(volume, options.prefix());
    } catch (ErrnoException e) {
      if (e.errno() != Errno.EIO) {
        throw new MountFailure(
            MountFailure.CONFIG,
            options.path + " cannot be mounted with --writable: " + e.getMessage(),
            e);
      }
      warn("the store's conditions are checked at the first commit: " + e.getMessage());
    }
  }

  private FuseDevice mountDevice(MountPoint target) throws MountFailure, IOException {
    try {
      FuseDevice device =
          state == null ? FuseDevice.open() : FuseDevice.inherit(Supervisor.DESCRIPTOR);
      device.mount(
          Mounted.SOURCE_PREFIX + options.path,
          target.toString(),
          options.ownership(),
          options.allowsOthers,
          writing != null);
      device.handshake((int) options.kernelReadAhead.bytes(), BACKGROUND_READS, writing != null);
      return device;
    } catch (SystemCallException e) {
      throw e;
    } catch (IOException e) {
      throw new MountFailure(MountFailure.NO_FUSE, e);
    }
  }

  private KernelSession serve(
      CacheClient cluster,
      FuseDevice device,
      MountState.Mounted mounted,
      @Nullable CacheDirectory cache)
      throws IOException {
    FileSystem.Options settings = settings(mounted.device());
    ReadAhead readAhead = options.readAhead(cluster);
    BackingFiles backing = null;
    if (cache != null) {
      var cacheOptions = new FileCache.Options(cache, readAhead, options.briefTimeout());
      backing = new BackingFiles(cluster, cacheOptions, device, settings.stateDirectory());
      log.info("{}", backing.describe());
      tell(backing.describe());
      new FileScrub(cache).start();
    }
    FileSystem files =
        new FileSystem(
            cluster, cluster.folders(), readAhead, settings, backing, writing, System::nanoTime);
    if (state != null) {
      state.markServing();
    }
    if (writing != null) {
      writing.journal().start();
    }
    Runtime.getRuntime().addShutdownHook(new Thread(() -> unmount(mounted), "unmount"));
    return KernelSession.start(
        files, Stream.iterate(device, FuseDevice::another).limit(CHANNELS).toList());
  }

  /**
   * A disk that has failed since the mount began must not end the mount. A directory without room
   * takes its place, because {@link BackingFiles} must go on tracking the open files.
   */
  private @Nullable CacheDirectory reopenFileCache(MountState inherited) throws IOException {
    try {
      return options.openFileCache();
    } catch (MountFailure e) {
      log.warn("going on without the file cache: {}", e.getMessage());
      return new CacheDirectory(inherited.directory(), 0);
    }
  }

  private FileSystem.Options settings(String device) throws IOException {
    return new FileSystem.Options(
        options.volume(),
        options.prefix(),
        options.timeout(),
        options.freshness,
        options.memory.bytes(),
        options.ownership(),
        device,
        state == null ? null : state.directory());
  }

  private void awaitUnmount(KernelSession session, CacheClient cluster, MountState.Mounted mounted)
      throws MountFailure, InterruptedException {
    SmallHeap.start();
    String path =
        options.volume().isEmpty() ? "/" : "/" + options.volume() + "/" + options.prefix();
    Journal journal = writing == null ? null : writing.journal();
    Supplier<String> token = options.staging.token();
    Consumer<MountReport.Builder> failedCommits =
        journal == null ? _ -> {} : report -> journal.describe(report, token);
    lastReport = () -> session.waits().report(cluster::report, path, failedCommits);
    try (var reports = PeriodicTask.onVirtualThread("reports", REPORT_PAUSE, lastReport::run)) {
      reports.start();
      if (!session.awaitEnd()) {
        throw new MountFailure(
            MountFailure.INTERNAL, "the daemon cannot read the kernel's requests");
      }
    }
    if (writing != null) {
      writing.commits().awaitClosing("/");
      publishLastLogs(writing.journal());
      writing.journal().abortUploads();
    }
    log.info("unmounted {}", mounted.target());
  }

  /** Runs on SIGTERM and Ctrl-C, so that the directory is free before the process exits. */
  private void unmount(MountState.Mounted mounted) {
    if (isEnding.getAndSet(true)) {
      return;
    }
    MountPoint point = new MountPoint(mounted.target());
    try {
      // After a lazy unmount, the directory may have another mount.
      if (point.device().equals(mounted.device())) {
        point.detach();
      }
      log.info("stopped; files that are still open in {} get errors", mounted.target());
    } catch (IOException e) {
      log.error("{} could not be unmounted", mounted.target(), e);
    }
    if (writing != null) {
      try {
        publishLastLogs(writing.journal());
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
    Runtime.getRuntime().halt(0);
  }

  /**
   * Ends the process if that takes long, because the next mount waits for the staging directory.
   */
  private void publishLastLogs(Journal journal) throws InterruptedException {
    CompletableFuture.delayedExecutor(LAST_LOGS_SECONDS, TimeUnit.SECONDS)
        .execute(() -> Runtime.getRuntime().halt(0));
    journal.publishLogs();
    lastReport.run();
  }
}
