package io.blockring.store;

import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.names.VolumeId;
import io.blockring.store.StoreSettings.DiskSettings;
import io.blockring.store.disk.Directory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One configured disk, whether it works or not. When the disk fails or vanishes, the bay closes its
 * files, so that it can be unmounted or replaced. The bay opens it again once it works. Safe for
 * many threads.
 */
final class DiskBay implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(DiskBay.class);

  /** This is longer than it takes to open the largest index. */
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  private final DiskSettings settings;
  private volatile StoreSettings storeSettings;
  private final StoreCounters counters;
  private final String name;
  private final LongSupplier nanoTime;
  private final Runnable changed;
  private final PeriodicTask attendant;

  /** The open disk, or null while it is down. It is set under this bay's monitor. */
  private volatile @Nullable Disk disk;

  private volatile String trouble = "";

  // Only the attendant uses the fields below, and before its start the opening thread.

  /** A disk that was given up, but whose files are still in use. */
  private @Nullable Disk leaving;

  private DiskWatch.@Nullable FailedRead lastFailedRead;

  /** The file system that the disk was on; null before the first one. */
  private @Nullable Object device;

  /**
   * @param name the prefix of the names of the disk's threads
   * @param nanoTime a monotonic clock
   * @param changed runs when the disk has been opened or given up
   */
  DiskBay(
      DiskSettings settings,
      StoreSettings storeSettings,
      StoreCounters counters,
      String name,
      LongSupplier nanoTime,
      Runnable changed) {
    this.settings = settings;
    this.storeSettings = storeSettings;
    this.counters = counters;
    this.name = name;
    this.nanoTime = nanoTime;
    this.changed = changed;
    this.attendant =
        PeriodicTask.onPlatformThread(name + "-attend", storeSettings.retryAfter(), this::attend);
  }

  /** Opens the disk, and returns it. */
  Disk open() throws IOException {
    Disk opened = Disk.open(settings, storeSettings, counters, name, nanoTime);
    device = device();
    synchronized (this) {
      opened.table.keep(storeSettings.volumes());
      disk = opened;
      trouble = "";
    }
    changed.run();
    return opened;
  }

  /** Notes that the first opening failed. After {@link #start} the bay keeps trying. */
  void failedToOpen(IOException cause) {
    LOG.error(
        "{} cannot be opened, its blocks are misses until it can: {}",
        settings.path(),
        cause.toString());
    trouble = String.valueOf(cause.getMessage());
  }

  /** Applies new settings of the volumes, now and whenever the disk comes back. */
  synchronized void keep(Map<VolumeId, VolumeKeeping> volumes) {
    Disk open = disk;
    if (open != null) {
      open.table.keep(volumes);
    }
    storeSettings = storeSettings.withVolumes(volumes);
  }

  /** Looks after the disk from now on. */
  void start() {
    attendant.start();
  }

  @Nullable Disk disk() {
    return disk;
  }

  /**
   * Tests an open disk and gives it up if it fails, or tries to reopen a disk that is down. May
   * hang as long as the disk does.
   */
  void attend() {
    Disk open = disk;
    if (open == null) {
      comeBack();
      return;
    }
    String why = open.watch.check();
    if (why != null) {
      giveUp(open, why);
    }
  }

  synchronized StoreStatistics statistics() {
    Disk open = disk;
    return open == null
        ? StoreStatistics.ofDiskThatIsDown(settings.path().toString(), trouble)
        : open.statistics();
  }

  @Override
  public void close() {
    attendant.stop();
    boolean isAttendantGone = attendant.awaitEnd(CLOSE_TIMEOUT);
    Disk open = disk;
    if (open != null) {
      open.close();
    }
    Disk old = leaving;
    if (isAttendantGone && old != null && !old.hasLeft()) {
      LOG.warn("{}: closed while calls to it hang; its files stay open", settings.path());
    }
  }

  private void giveUp(Disk lost, String why) {
    LOG.error("{} is down, its blocks are misses until it is back: {}", settings.path(), why);
    lastFailedRead = lost.watch.lastFailedRead();
    lost.abandon();
    leaving = lost;
    synchronized (this) {
      trouble = why;
      disk = null;
    }
    changed.run();
  }

  private void comeBack() {
    Disk old = leaving;
    if (old != null && !old.hasLeft()) {
      return;
    }
    leaving = null;
    try {
      if (device != null) {
        requireSomethingThere();
        DiskWatch.tryReads(settings.path(), lastFailedRead, storeSettings, nanoTime);
      }
      open();
      LOG.info("{} is back", settings.path());
    } catch (Directory.DirectoryInUseException e) {
      LOG.warn("{}", e.getMessage());
    } catch (IOException | IllegalArgumentException e) {
      trouble = e.getMessage() + (e instanceof NoSuchFileException ? " is gone" : "");
    }
  }

  /**
   * An unmounted disk leaves an empty directory on another file system, which must not be filled.
   * So the path must hold a store, or be on the same file system as before.
   */
  private void requireSomethingThere() throws IOException {
    Path format = settings.path().resolve(DiskFormat.FILE);
    if (!Files.exists(format) && !Objects.equals(device, device())) {
      throw new IOException(
          settings.path() + " is on another file system now, without a store: is it mounted?");
    }
  }

  private Object device() throws IOException {
    return Files.getAttribute(settings.path(), "unix:dev");
  }
}
