package io.blockring.mount.staging;

import static java.nio.file.StandardOpenOption.WRITE;

import com.google.common.util.concurrent.ExecutionError;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.UncheckedExecutionException;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.flow.HostShare;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.host.DirectoryLock;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import java.io.IOException;
import java.io.StringReader;
import java.io.StringWriter;
import java.lang.ScopedValue.CallableOp;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.RejectedExecutionException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory with three files for each staged file: {@code ID.data} has its bytes, {@code
 * ID.sums} their checksums, and {@code ID.state} what the next daemon must know. One process uses
 * it at a time. Safe for many threads.
 */
public final class StagingDirectory implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(StagingDirectory.class);

  /** Writes leave this much of the disk free, so that a state can still be saved. */
  private static final long FLOOR_BYTES = 16L << 20;

  /** The daemon of a mount that was just unmounted may need a moment to end. */
  private static final Duration LOCK_WAIT = Duration.ofSeconds(10);

  private static final int THREADS = HostShare.scale(8, HostShare.current().processors());
  private static final int BLOCK_BYTES = 4096;
  private static final int MAX_WAITING = 8192;
  private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");
  private static final String RENAME = "rename-";
  private static final Pattern FILE =
      Pattern.compile("([0-9a-f]{12})\\.(data|sums|direct|state|next)");

  /** The id of the running kernel. What was written under another id may have met a power loss. */
  final String boot;

  /** Names this directory's journal to the nodes, across restarts. Users cannot read it. */
  final String id;

  @GuardedBy("this")
  private int working;

  @GuardedBy("this")
  private long countedUntilNanos;

  @GuardedBy("this")
  private long workedNanos;

  final Shares shares = new Shares();

  private final Path path;
  private final FileChannel lock;
  private final WorkerPool disk =
      WorkerPool.onPlatformThreads("staging-", THREADS, MAX_WAITING)
          .endingIdleThreadsAfter(Duration.ofMinutes(1));

  /**
   * Creates the directory if it is missing, and locks it.
   *
   * @throws IOException also when another mount uses the directory
   */
  public StagingDirectory(Path path) throws IOException {
    this.boot = Files.isReadable(BOOT_ID) ? Files.readAllLines(BOOT_ID).getFirst() : "";
    this.path = SecretFile.createDirectories(path);
    FileChannel taken = DirectoryLock.take(path, LOCK_WAIT);
    if (taken == null) {
      throw new IOException("another mount uses it");
    }
    this.lock = taken;
    this.id = idIn(lock);
  }

  /** Uses the lock's own channel, because the close of another one would end the lock. */
  private static String idIn(FileChannel lock) {
    byte[] id = new byte[16];
    new SecureRandom().nextBytes(id);
    try {
      if (lock.read(ByteBuffer.wrap(id), 0) < id.length) {
        lock.write(ByteBuffer.wrap(id), 0);
        lock.force(true);
      }
    } catch (IOException e) {
      log.warn("the journal's id is not kept, so its alert may outlast it: {}", e.toString());
    }
    return HexFormat.of().formatHex(id);
  }

  Path sums(String name) {
    return path.resolve(name + ".sums");
  }

  Path directWrites(String name) {
    return path.resolve(name + ".direct");
  }

  Path data(String name) {
    return path.resolve(name + ".data");
  }

  /** Returns the empty file that stands for a running rename. */
  Path rename(long request) {
    return path.resolve(RENAME + request);
  }

  boolean hasRenames() throws ErrnoException {
    return onDisk(() -> {
      try (var found = Files.newDirectoryStream(path, RENAME + "*")) {
        return found.iterator().hasNext();
      }
    });
  }

  /**
   * Returns the saved states by their names, and deletes what has no state.
   *
   * @param isTakeover whether the kernel's requests are still those that the directory names
   */
  Map<String, Properties> load(boolean isTakeover) throws IOException {
    Map<String, Properties> states = new HashMap<>();
    try (Stream<Path> files = Files.list(path)) {
      for (Path file : files.toList()) {
        if (!isTakeover && String.valueOf(file.getFileName()).matches(RENAME + "\\d+")) {
          Files.delete(file);
        }
        Matcher name = FILE.matcher(String.valueOf(file.getFileName()));
        if (!name.matches()) {
          continue;
        }
        // A state that was never synced may be empty after a power loss.
        if (name.group(2).equals("next") || state(name.group(1)).toFile().length() == 0) {
          Files.deleteIfExists(file);
        } else if (name.group(2).equals("state")) {
          Properties state = new Properties();
          try {
            state.load(new StringReader(Files.readString(file)));
          } catch (CharacterCodingException | IllegalArgumentException e) {
            state.clear(); // The caller refuses it by its name, as any other damaged state.
          }
          states.put(name.group(1), state);
        }
      }
    }
    return states;
  }

  private Path state(String name) {
    return path.resolve(name + ".state");
  }

  /**
   * Replaces a state in one step.
   *
   * @param isDurable whether it must also survive a power loss
   * @param mayOverwrite whether one write in place will do, which waits for no device
   */
  void save(String name, Properties state, boolean isDurable, boolean mayOverwrite)
      throws ErrnoException {
    onDisk(() -> {
      byte[] block = encode(state);
      if (mayOverwrite && overwrite(state(name), block)) {
        return true;
      }
      Path next = path.resolve(name + ".next");
      try {
        Files.write(next, block);
      } catch (IOException e) {
        Files.deleteIfExists(next);
        if (!overwrite(state(name), block)) { // A full disk has no room for a second state.
          throw e;
        }
        return isDurable && force(state(name));
      }
      if (isDurable) {
        force(next);
      }
      Files.move(next, state(name), StandardCopyOption.ATOMIC_MOVE);
      return isDurable && force(path);
    });
  }

  private static boolean overwrite(Path state, byte[] block) throws IOException {
    long length = state.toFile().length();
    boolean fits = length > 0 && Math.max(length, block.length) <= BLOCK_BYTES;
    if (fits) {
      Files.write(state, block, WRITE);
    }
    return fits;
  }

  /** Pads a state to a block of the disk, so that the next one in its place has the same length. */
  private static byte[] encode(Properties state) throws IOException {
    StringWriter text = new StringWriter();
    state.store(text, null);
    int room = BLOCK_BYTES - text.toString().getBytes(StandardCharsets.UTF_8).length;
    return (text + "\n".repeat(Math.max(0, room))).getBytes(StandardCharsets.UTF_8);
  }

  /** Writes a file or a directory through to the disk. */
  static boolean force(Path file) throws IOException {
    try (FileChannel channel = FileChannel.open(file)) {
      channel.force(true);
      return true;
    }
  }

  void deleteAll(String name) {
    delete(state(name), data(name), sums(name), directWrites(name));
  }

  void delete(Path... files) {
    try {
      onDisk(() -> {
        for (Path file : files) {
          Files.deleteIfExists(file);
        }
        return files;
      });
    } catch (ErrnoException e) {
      log.warn("{} stays: {}", files[0], e.getMessage());
    }
  }

  /** Returns how many bytes are left of a user's share of the disk. */
  public long room(int user) throws ErrnoException {
    long free = onDisk(() -> path.toFile().getUsableSpace()) - FLOOR_BYTES;
    long share = (free * Shares.TIMES_FREE - shares.of(user).bytes()) / (Shares.TIMES_FREE + 1);
    return Math.max(0, share);
  }

  /** Refuses bytes that would fill the disk, or exceed their user's share of it. */
  void requireRoom(int user, long bytes) throws ErrnoException {
    long room = room(user);
    if (bytes >= room) {
      long held = shares.of(user).bytes();
      throw new ErrnoException(
          Errno.ENOSPC,
          "--staging-dir %s is too full. User %s holds %d bytes, needs %d more, and has room for %d"
              .formatted(path, Integer.toUnsignedString(user), held, bytes, room));
    }
  }

  /** Does work of the disk on a platform thread. The caller is not interrupted out of it. */
  <T> T onDisk(CallableOp<T, IOException> work) throws ErrnoException {
    addWorking(1);
    try {
      if (!Thread.currentThread().isVirtual()) {
        return work.call();
      }
      return Futures.getUnchecked(Futures.submit(work::call, disk));
    } catch (IOException
        | UncheckedExecutionException
        | ExecutionError
        | RejectedExecutionException e) {
      // Java tells the cause of an I/O error only by its text.
      String cause = String.valueOf(e.getMessage());
      boolean isFull = cause.contains("No space left") || cause.contains("quota exceeded");
      int errno = isFull ? Errno.ENOSPC : cause.contains("too large") ? Errno.EFBIG : Errno.EIO;
      throw new ErrnoException(errno, "--staging-dir " + path + ": " + cause);
    } finally {
      addWorking(-1);
    }
  }

  private synchronized void addWorking(int count) {
    long now = System.nanoTime();
    workedNanos += working > 0 ? now - countedUntilNanos : 0;
    countedUntilNanos = now;
    working += count;
  }

  /** Returns how long the disk has had work since the last call. Work that hangs counts too. */
  synchronized long takeWorkedMicros() {
    addWorking(0);
    long micros = workedNanos / 1_000;
    workedNanos = 0;
    return micros;
  }

  @Override
  public void close() throws IOException {
    disk.shutdown();
    lock.close();
  }
}
