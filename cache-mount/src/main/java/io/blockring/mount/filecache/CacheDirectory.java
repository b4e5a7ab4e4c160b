package io.blockring.mount.filecache;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.host.DirectoryLock;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.mount.kernel.ThisProcess;
import java.io.File;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The directory of the file cache, which it keeps within a size, and above a floor of free space on
 * its disk. A version has up to two files, named by its digest: {@code .part} while it is filled or
 * {@code .data} when it is complete, and {@code .sums}. The names are the only index, and the
 * modification time is the last use. Safe for many threads.
 */
public final class CacheDirectory implements AutoCloseable {
  private static final Pattern NAME = Pattern.compile("([0-9a-f]{32})\\.(part|data)");
  private static final int MAX_UNUSED = 256;
  private static final Duration LOCK_WAIT = Duration.ofSeconds(5);

  private final Path folder;
  final long limitBytes;
  private final LongSupplier spareBytes;

  /** The bytes that are on their way to the disk, and that its free space may not show yet. */
  private final AtomicLong reservedBytes = new AtomicLong();

  /** The open lock file, and what tells it from a later file of its name. */
  private record Claim(FileChannel lock, Object fileKey) {}

  private volatile Claim claim;

  // The size of each cached file, least recently used first.
  @GuardedBy("this")
  private final Map<Digest, Long> sizes = new LinkedHashMap<>(64, 0.75f, true);

  @GuardedBy("this")
  private final Set<Digest> unfinished = new HashSet<>();

  @GuardedBy("this")
  private long usedBytes;

  @GuardedBy("this")
  private boolean isScanned;

  /**
   * Creates the directory if it is missing, and locks it.
   *
   * @param limitBytes the size of all cached files together; an unfinished file counts with its
   *     full size
   * @throws IOException also when another process uses the directory, or another user has prepared
   *     it
   */
  public CacheDirectory(Path directory, long limitBytes) throws IOException {
    this(directory, limitBytes, () -> spareBytes(directory.toFile()));
  }

  /** The floor is 5% of the disk. A user may stage nine times as much, so it has no fixed limit. */
  static long spareBytes(File disk) {
    return disk.getUsableSpace() - disk.getTotalSpace() / 20;
  }

  /**
   * @param spareBytes the free space above the floor; negative below it
   */
  public CacheDirectory(Path directory, long limitBytes, LongSupplier spareBytes)
      throws IOException {
    this.spareBytes = spareBytes;
    this.folder = directory.resolve("copies");
    this.limitBytes = limitBytes;
    // The daemon of a directory that was just unmounted may still be ending.
    this.claim = claim(folder, LOCK_WAIT);
  }

  /** Creates the folder and locks it. */
  private static Claim claim(Path folder, Duration wait) throws IOException {
    Files.createDirectories(folder);
    // Another owner could plant wrong files here, or links to files that this process overwrites.
    int owner = (int) Files.getAttribute(folder, "unix:uid", LinkOption.NOFOLLOW_LINKS);
    if (Files.isSymbolicLink(folder) || owner != ThisProcess.userId()) {
      throw new IOException(
          folder + " must be a directory of user " + ThisProcess.userId() + ", and no link");
    }
    int above = (int) Files.getAttribute(folder.resolve(".."), "unix:uid");
    if (above != owner && above != 0) {
      throw new IOException("it belongs to user " + above + ", who could replace " + folder);
    }
    // Other users must not read here what the mount would refuse them.
    Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwx------"));
    FileChannel lock = DirectoryLock.take(folder, wait);
    if (lock == null) {
      throw new IOException("another mount uses it; give each mount a directory of its own");
    }
    try {
      return new Claim(lock, lockKey(folder));
    } catch (IOException e) {
      lock.close();
      throw e;
    }
  }

  private static Object lockKey(Path folder) throws IOException {
    return Files.getAttribute(
        folder.resolve(DirectoryLock.FILE), "fileKey", LinkOption.NOFOLLOW_LINKS);
  }

  /** Whether the folder is still the one that this process has checked and locked. */
  private boolean isClaimed() {
    try {
      return claim.fileKey().equals(lockKey(folder));
    } catch (IOException e) {
      return false;
    }
  }

  /** Begins anew if somebody has removed the folder. */
  @GuardedBy("this")
  private void reclaim() throws IOException {
    if (isClaimed()) {
      return;
    }
    Claim next = claim(folder, Duration.ZERO);
    claim.lock().close();
    claim = next;
    sizes.clear();
    unfinished.clear();
    usedBytes = 0;
    isScanned = false;
  }

  /** Creates an empty file, with which a caller can try what this file system supports. */
  public Path probeFile() throws IOException {
    return Files.write(folder.resolve("probe"), new byte[0]);
  }

  /** Returns the complete file of a version; null when there is none. */
  @Nullable Path complete(Version version) {
    Path data = path(version.digest(), "data");
    return data.toFile().length() == version.size() ? data : null;
  }

  /** Notes a use, and tells whether the version has a file, complete or not. */
  synchronized boolean touch(Digest digest) {
    if (!isClaimed()) {
      return false;
    }
    sizes.computeIfPresent(digest, (_, bytes) -> bytes);
    long now = System.currentTimeMillis();
    return path(digest, "data").toFile().setLastModified(now)
        || path(digest, "part").toFile().setLastModified(now);
  }

  /**
   * Opens a version's file, or makes room for a new one.
   *
   * @param isOpen names the files that must not be evicted
   * @throws IOException also when there is no room; nothing was evicted then
   */
  synchronized ChecksummedFile open(Version version, Predicate<Digest> isOpen) throws IOException {
    reclaim();
    Digest digest = version.digest();
    Path complete = complete(version);
    if (complete != null) {
      return new ChecksummedFile(version, complete, path(digest, "sums"));
    }
    Path part = path(digest, "part");
    if (part.toFile().length() != version.size()) {
      scanOnce();
      delete(digest);
      long bytes = ChecksummedFile.bytesWithSums(version.size());
      makeRoom(bytes, room(), isOpen);
      add(digest, bytes);
      unfinished.add(digest);
      try (RandomAccessFile sparse = new RandomAccessFile(part.toFile(), "rw")) {
        sparse.setLength(version.size());
      }
    }
    return new ChecksummedFile(version, part, path(digest, "sums"));
  }

  /** Marks a file as complete. All of its bytes must have been forced to the disk. */
  synchronized void commit(Digest digest) throws IOException {
    Files.move(path(digest, "part"), path(digest, "data"), StandardCopyOption.ATOMIC_MOVE);
    unfinished.remove(digest);
  }

  /** Only unlinks: a program that still has the file open keeps its bytes. */
  synchronized void delete(Digest digest) throws IOException {
    for (String kind : List.of("sums", "part", "data")) {
      Files.deleteIfExists(path(digest, kind));
    }
    unfinished.remove(digest);
    usedBytes -= Objects.requireNonNullElse(sizes.remove(digest), 0L);
  }

  /** Deletes a version's complete file; false when it has none. */
  synchronized boolean deleteIfComplete(Digest digest) throws IOException {
    boolean isComplete = Files.exists(path(digest, "data"));
    if (isComplete) {
      delete(digest);
    }
    return isComplete;
  }

  /** Returns the percentage of a version that is here; 100 only when the file is complete. */
  int percent(Version version) {
    return complete(version) != null
        ? 100
        : Math.min(99, ChecksummedFile.percentWritten(version, path(version.digest(), "sums")));
  }

  /**
   * Sets room above the floor aside for a write, until {@link #release}. Files are sparse, and
   * other programs use the disk too, so the room that {@link #open} saw may be gone.
   *
   * @throws IOException when there is no room
   */
  void reserve(long bytes, Predicate<Digest> isOpen) throws IOException {
    if (reservedBytes.addAndGet(bytes) <= spareBytes.getAsLong()) {
      return;
    }
    release(bytes);
    synchronized (this) {
      reclaim();
      scanOnce();
      long needed = reservedBytes.addAndGet(bytes);
      try {
        int before;
        do { // An unfinished file frees less than its size.
          before = unfinished.size();
          makeRoom(needed, spareBytes.getAsLong(), isOpen);
        } while (unfinished.size() < before);
      } catch (IOException e) {
        release(bytes);
        throw e;
      }
    }
  }

  void release(long bytes) {
    reservedBytes.addAndGet(-bytes);
  }

  /** Evicts files when others have filled the disk beyond the floor, or the limit was lowered. */
  synchronized void giveWay(Predicate<Digest> isOpen) throws IOException {
    // An unfinished file frees less than its size, so one round may not suffice.
    for (int before = -1; room() < 0 && unfinished.size() != before && isClaimed(); ) {
      scanOnce();
      before = unfinished.size();
      var closed = sizes.entrySet().stream().filter(file -> !isOpen.test(file.getKey()));
      makeRoom(Math.min(closed.mapToLong(Map.Entry::getValue).sum(), -room()), 0, isOpen);
    }
  }

  @GuardedBy("this")
  private long room() {
    return Math.min(limitBytes - usedBytes, spareBytes.getAsLong());
  }

  /** Returns the files that got only a look, and the oldest ones that are {@link #isUnused}. */
  synchronized Set<Digest> unused() throws IOException {
    reclaim();
    scanOnce();
    Set<Digest> unused = new HashSet<>(unfinished);
    unused.removeIf(CacheDirectory::isPack);
    sizes.keySet().stream().limit(MAX_UNUSED).filter(this::isUnused).forEach(unused::add);
    return unused;
  }

  /** Whether a file is gone, or nobody has used it for an hour. */
  boolean isUnused(Digest digest) {
    long since = System.currentTimeMillis() - Duration.ofHours(1).toMillis();
    return path(digest, "part").toFile().lastModified() < since
        && path(digest, "data").toFile().lastModified() < since;
  }

  synchronized void deletePacks() throws IOException {
    for (Digest pack : unfinished.stream().filter(CacheDirectory::isPack).toList()) {
      delete(pack);
    }
  }

  private static boolean isPack(Digest name) {
    return name.high() == 0;
  }

  /** Unfinished files go first, because most of them got only a look. */
  @GuardedBy("this")
  private void makeRoom(long bytes, long free, Predicate<Digest> isOpen) throws IOException {
    long room = free;
    List<Digest> victims = new ArrayList<>();
    for (boolean isUnfinished : List.of(true, false)) {
      for (var entries = sizes.entrySet().iterator(); room < bytes && entries.hasNext(); ) {
        Map.Entry<Digest, Long> cached = entries.next();
        boolean goesFirst = unfinished.contains(cached.getKey()) && !isPack(cached.getKey());
        if (goesFirst == isUnfinished && !isOpen.test(cached.getKey())) {
          victims.add(cached.getKey());
          room += cached.getValue();
        }
      }
    }
    if (room < bytes) {
      throw new IOException(
          "it needs %d bytes, but %s has room for %d beside files in use (limit %d, free above the floor of the disk %d)"
              .formatted(bytes, folder, Math.max(0, room), limitBytes, spareBytes.getAsLong()));
    }
    for (Digest victim : victims) {
      delete(victim);
    }
  }

  /** Only a new file needs the sizes of the others, so a restart does not wait for the scan. */
  @GuardedBy("this")
  private void scanOnce() throws IOException {
    if (isScanned) {
      return;
    }
    for (Found cached : list()) {
      add(cached.digest(), ChecksummedFile.bytesWithSums(cached.file().size()));
      if (!cached.isComplete()) {
        unfinished.add(cached.digest());
      }
    }
    isScanned = true;
  }

  /** Returns the versions that have a complete file, the most recently used first. */
  List<Digest> completeFiles() throws IOException {
    return list().reversed().stream().filter(Found::isComplete).map(Found::digest).toList();
  }

  private record Found(Digest digest, boolean isComplete, BasicFileAttributes file) {}

  /** Returns the cached files, the least recently used first. */
  private List<Found> list() throws IOException {
    List<Found> found = new ArrayList<>();
    try (var files = Files.newDirectoryStream(folder)) {
      for (Path file : files) {
        Matcher name = NAME.matcher(file.getFileName().toString());
        if (name.matches()) {
          try {
            BasicFileAttributes attributes = Files.readAttributes(file, BasicFileAttributes.class);
            found.add(
                new Found(Digest.parse(name.group(1)), name.group(2).equals("data"), attributes));
          } catch (NoSuchFileException e) {
            // The file was evicted or completed meanwhile.
          }
        }
      }
    }
    found.sort(Comparator.comparing(cached -> cached.file().lastModifiedTime()));
    return found;
  }

  @GuardedBy("this")
  private void add(Digest digest, long bytes) {
    sizes.merge(digest, bytes, Long::sum);
    usedBytes += bytes;
  }

  Path tableOfPacks() {
    return folder.resolve("packs");
  }

  Path path(Digest digest, String kind) {
    return folder.resolve(digest + "." + kind);
  }

  @Override
  public void close() throws IOException {
    claim.lock().close();
  }
}
