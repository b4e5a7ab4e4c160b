package io.blockring.mount.serve;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.tree.Children;
import io.blockring.mount.tree.Inode;
import io.blockring.mount.tree.Stamp;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Gives folders a modification time, which a bucket does not have. Programs poll that time to learn
 * when to read a folder again, so only a folder that was read needs a time that changes.
 *
 * <p>When the listing that a program saw expires, a small folder that was read recently is listed
 * again and compared. Any other folder gets a trial time, which makes the program list it. If that
 * listing is equal, the earlier time returns.
 *
 * <p>A new daemon does not know what programs saw, so it gives all folders its own start time. The
 * change time is always the mount's start, because tar compares it. Safe for many threads.
 */
final class FolderTimes {
  private static final int MAX_FOLDERS = 50_000;
  private static final int GROUPS = 1 << 14;
  private static final Duration IMMUTABLE = Duration.ofDays(36_500);
  private static final long RECENT_NANOS = Duration.ofMinutes(10).toNanos();

  /** The kernel needs a folder's attributes for each path that leads through the folder. */
  private static final Duration SHORTEST = Duration.ofSeconds(1);

  private static final Duration LONGEST_CHECK = Duration.ofSeconds(2);

  /**
   * @param valid how long the kernel may cache the attributes
   */
  record Shown(Attributes attributes, Duration valid) {}

  /** The last complete listing of a folder. */
  private static final class Listed {
    long digest;
    long epochMillis;
    long latestEpochMillis;
    boolean isOnTrial;
    boolean isOneCall;
    long readNanos;
    long expiresNanos;

    Listed(long digest, long epochMillis) {
      this.digest = digest;
      this.epochMillis = epochMillis;
      this.latestEpochMillis = epochMillis;
    }

    /** Moves on to a time that this folder has never had. */
    void beginTrial() {
      if (!isOnTrial) {
        isOnTrial = true;
        latestEpochMillis = Math.max(System.currentTimeMillis(), latestEpochMillis + 1);
      }
    }
  }

  private final Lookups lookups;
  private final LongSupplier nanoTime;
  private final Instant mounted;
  private final long startedEpochMillis = System.currentTimeMillis();

  // The folder that was read last is last.
  @GuardedBy("this")
  private final SequencedMap<String, Listed> listings = new LinkedHashMap<>();

  /** The times of all other folders. Forgetting a folder moves the time of its whole group. */
  @GuardedBy("this")
  private final long[] epochMillisByGroup = new long[GROUPS];

  /**
   * @param marker an empty file whose time is the mount's start; null when no daemon follows
   * @throws UncheckedIOException when that file cannot be made
   */
  FolderTimes(Lookups lookups, LongSupplier nanoTime, @Nullable Path marker) {
    this.lookups = lookups;
    this.nanoTime = nanoTime;
    this.mounted = Instant.ofEpochMilli(marker == null ? startedEpochMillis : timeOf(marker));
    Arrays.fill(epochMillisByGroup, startedEpochMillis);
  }

  /** Adds the next names of a folder to the digest of its content. */
  static void digest(CRC32C digest, List<Children.Child> children) {
    for (Children.Child child : children) {
      Stamp stamp = child.stamp();
      String version =
          stamp == null ? "" : stamp.etag() + stamp.size() + "," + stamp.modifiedEpochSeconds();
      digest.update((child.name() + "/" + version + "/").getBytes(UTF_8));
    }
  }

  /**
   * Notes that a program has read a whole folder.
   *
   * @param valid how much longer the oldest part of the listing is fresh
   * @param isOneCall whether the listing came in one part
   */
  synchronized void read(
      Inode.Directory directory, long digest, Duration valid, boolean isOneCall) {
    String folder = directory.path();
    Listed listed = listings.get(folder);
    if (listed == null) {
      listed = new Listed(digest, epochMillisByGroup[group(folder)]);
    }
    listings.putLast(folder, listed);
    listed.isOneCall = isOneCall;
    listed.readNanos = nanoTime.getAsLong();
    compare(listed, digest, kept(directory, valid));
    if (listings.size() > MAX_FOLDERS) {
      var eldest = listings.pollFirstEntry();
      epochMillisByGroup[group(eldest.getKey())] =
          Math.max(System.currentTimeMillis(), eldest.getValue().latestEpochMillis + 1);
    }
  }

  /**
   * Notes that this mount changes a folder's names, so that its programs need not wait to see it.
   */
  synchronized void change(Inode.Directory directory) {
    Listed listed = listings.get(directory.path());
    if (listed != null) {
      listed.beginTrial();
    }
  }

  /** Returns a folder's attributes as they are. They are not valid if its listing has expired. */
  synchronized Shown last(Inode.Directory directory) {
    String folder = directory.path();
    Listed listed = listings.get(folder);
    if (listed != null && !listed.isOnTrial) {
      long leftNanos = Math.max(0, listed.expiresNanos - nanoTime.getAsLong());
      return shown(directory, listed.epochMillis, Duration.ofNanos(leftNanos));
    }
    // A program may read the folder at any moment, and the kernel keeps the attributes regardless.
    VolumeInfo volume = lookups.cluster.volume(directory.volume());
    return shown(
        directory,
        listed == null ? epochMillisByGroup[group(folder)] : listed.latestEpochMillis,
        kept(directory, volume == null ? Duration.ZERO : volume.freshness()));
  }

  /** Whether a folder has to be listed again. Any other one that has expired gets a trial time. */
  synchronized boolean needsListing(Inode.Directory directory) {
    Listed listed = listings.get(directory.path());
    long now = nanoTime.getAsLong();
    if (listed != null && !listed.isOnTrial && now - listed.expiresNanos >= 0) {
      VolumeInfo volume = lookups.cluster.volume(directory.volume());
      if (volume != null
          && volume.freshness().compareTo(IMMUTABLE) < 0
          && listed.isOneCall
          && now - listed.readNanos < RECENT_NANOS) {
        return true;
      }
      listed.beginTrial();
    }
    return false;
  }

  /** Brings a folder's time up to date. It waits 2 s at most for a listing, and never fails. */
  void refresh(Inode.Directory directory, ReadScope scope) {
    if (!needsListing(directory)) {
      return;
    }
    VolumeInfo volume = lookups.cluster.volume(directory.volume());
    Folders.Listing listing =
        volume == null ? null : lookups.tryToList(volume, directory.prefix(), "", brief(scope));
    CRC32C digest = new CRC32C();
    if (listing != null) {
      digest(digest, new Children(directory.prefix()).of(listing.page().entries()));
    }
    synchronized (this) {
      Listed listed = listings.get(directory.path());
      if (listed != null && listing != null && listing.page().isLast()) {
        compare(listed, digest.getValue(), kept(directory, listing.valid()));
      } else if (listed != null) {
        listed.beginTrial();
      }
    }
  }

  /** Returns how far the time has moved; 0 for a folder that nobody has read. */
  long movedMillis(Inode.Directory directory, ReadScope scope) {
    refresh(directory, scope);
    return last(directory).attributes().modified().toEpochMilli() - startedEpochMillis;
  }

  /** Returns the scope of a check whose caller has an answer to fall back on. */
  static ReadScope brief(ReadScope scope) {
    long left = scope.deadlineNanos() - System.nanoTime();
    return scope.until(System.nanoTime() + Math.min(LONGEST_CHECK.toNanos(), left));
  }

  private void compare(Listed listed, long digest, Duration kept) {
    if (digest != listed.digest) {
      listed.beginTrial();
      listed.digest = digest;
      listed.epochMillis = listed.latestEpochMillis;
    }
    listed.isOnTrial = false;
    listed.expiresNanos = nanoTime.getAsLong() + kept.toNanos();
  }

  private Duration kept(Inode.Directory directory, Duration valid) {
    Duration kept = lookups.forKernel(directory, valid);
    return kept.compareTo(SHORTEST) < 0 ? SHORTEST : kept;
  }

  private Shown shown(Inode.Directory directory, long epochMillis, Duration valid) {
    return new Shown(directory.attributes(Instant.ofEpochMilli(epochMillis), mounted), valid);
  }

  private static int group(String folder) {
    return Math.floorMod(folder.hashCode(), GROUPS);
  }

  private static long timeOf(Path marker) {
    try {
      return Files.getLastModifiedTime(Files.exists(marker) ? marker : Files.createFile(marker))
          .toMillis();
    } catch (IOException e) {
      throw new UncheckedIOException(marker + " cannot keep the time of the mount", e);
    }
  }
}
