package io.blockring.store.disk;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * One open file, for positional access by many threads. Buffers are direct. Interrupting a thread
 * in here neither stops it nor closes the file. Closing it while others use it is the caller's
 * mistake: the descriptor's number may belong to another file then.
 */
public final class DiskFile implements AutoCloseable {
  /** What direct reads must be aligned to, on every disk and file system in use. */
  private static final int DIRECT_UNIT_BYTES = 4096;

  private static final int HUGE_PAGE_BYTES = 2 << 20;

  private static final int READ_AHEAD_BYTES = 128 * 1024;

  private static final Path DESCRIPTORS = Path.of("/proc/self/fd");
  private static final int OWNER_ONLY = 0600;
  private static final int MAX_IDLE = 16;

  private record Idle(DiskFile file, int fd) {}

  /** The last descriptors for direct access. One for each file would be too many open files. */
  private static final List<Idle> IDLE = new ArrayList<>();

  private final Path path;
  private final int fd;

  /** Cleared once this file system turns out to lack {@code RWF_NOWAIT}. */
  private volatile boolean canReadWithoutWaiting = true;

  /**
   * Whether the kernel counts this file's pages. It cannot before Linux 6.5, or behind the seccomp
   * filters of older container runtimes. On overlayfs the count is always 0.
   */
  private volatile boolean isCountRight;

  /** Set once the kernel has refused to count, so that not every read asks again. */
  private volatile boolean isCountRefused;

  private volatile FileChannel channel;
  private boolean isClosed;

  /** Wraps the result of the system call {@code open}, which may be an error. */
  private DiskFile(Path path, int fd) throws IOException {
    this.path = path;
    this.fd = (int) check(fd, "open", path);
    try {
      this.channel = FileChannel.open(path, StandardOpenOption.READ);
    } catch (IOException e) {
      Kernel.close(fd);
      throw e;
    }
  }

  /** Opens a file for reading and writing; makes it, readable by its owner only, if need be. */
  public static DiskFile open(Path path) throws IOException {
    int flags = Kernel.O_RDWR | Kernel.O_CREAT | Kernel.O_CLOEXEC;
    return new DiskFile(path, Kernel.open(path.toString(), flags, OWNER_ONLY));
  }

  /**
   * Opens a file for reads that come from the device and leave the page cache alone. A file system
   * without direct reads gets ordinary ones. Each read must be aligned to 4 KiB.
   */
  public static DiskFile openDirect(Path path) throws IOException {
    int flags = Kernel.O_RDONLY | Kernel.O_DIRECT | Kernel.O_CLOEXEC;
    int fd = Kernel.open(path.toString(), flags, 0);
    if (fd == -KernelException.EINVAL) {
      fd = Kernel.open(path.toString(), Kernel.O_RDONLY | Kernel.O_CLOEXEC, 0);
    }
    return new DiskFile(path, fd);
  }

  /**
   * Allocates a buffer for a block, in huge pages if the kernel has some. The kernel then pins two
   * pages for a direct read of 4 MiB, and not a thousand. The collector frees it.
   */
  public static ByteBuffer newBlockBuffer(int bytes) {
    MemorySegment memory =
        Kernel.allocate(bytes, bytes < HUGE_PAGE_BYTES ? DIRECT_UNIT_BYTES : HUGE_PAGE_BYTES);
    Kernel.advise(memory.asSlice(0, bytes - bytes % HUGE_PAGE_BYTES), Kernel.HUGEPAGE);
    return memory.asByteBuffer();
  }

  /** Returns the size of all buffers of {@link #newBlockBuffer}, which the JVM does not count. */
  public static long blockBufferBytes() {
    return Kernel.ALLOCATED.sum();
  }

  public Path path() {
    return path;
  }

  public long size() throws IOException {
    return channel().size();
  }

  /**
   * Returns a channel for sendfile. It stays open until this file is closed; should an interrupted
   * thread have closed it, this opens another.
   */
  public FileChannel channel() {
    FileChannel open = channel;
    if (open.isOpen()) {
      return open;
    }
    synchronized (this) {
      if (!channel.isOpen() && !isClosed) {
        try {
          channel = FileChannel.open(path, StandardOpenOption.READ);
          disableReadAhead(path);
        } catch (IOException e) {
          throw new UncheckedIOException(e);
        }
      }
      return channel;
    }
  }

  /**
   * Reads until the buffer is full or the file ends.
   *
   * @return bytes read, fewer than {@code remaining()} only at the file's end
   */
  public int read(ByteBuffer target, long position) throws IOException {
    int total = 0;
    while (target.hasRemaining()) {
      long n = Kernel.pread(fd, MemorySegment.ofBuffer(target), position + total);
      if (n == -KernelException.EINTR) {
        continue;
      }
      if (check(n, "read", path) == 0) {
        break;
      }
      target.position(target.position() + (int) n);
      total += (int) n;
    }
    tryCount(position);
    return total;
  }

  /**
   * Reads a range into a buffer, and returns the part of it that has the range. That part is
   * shorter only at the file's end.
   *
   * @param isDirect whether to read whole pages from the device, past the page cache. The page
   *     cache is used if the buffer is not aligned to 4 KiB, or the file system refuses
   */
  public ByteBuffer read(ByteBuffer room, long position, int bytes, boolean isDirect)
      throws IOException {
    int before = (int) (position % DIRECT_UNIT_BYTES);
    if (isDirect) {
      ByteBuffer pages =
          room.slice(0, Math.ceilDiv(before + bytes, DIRECT_UNIT_BYTES) * DIRECT_UNIT_BYTES);
      if (moveDirect(pages, position - before, false) >= before + bytes) {
        return room.slice(before, bytes);
      }
    }
    ByteBuffer range = room.slice(0, bytes);
    read(range, position);
    return range.flip();
  }

  /** Like {@link #write}, but straight to the device, if the source is aligned to 4 KiB. */
  public void writeDirect(ByteBuffer source, long position) throws IOException {
    int count = moveDirect(source, position, true);
    write(source, position + count);
  }

  private int moveDirect(ByteBuffer buffer, long position, boolean isWrite) throws IOException {
    int idle = takeIdle();
    int flags = Kernel.O_RDWR | Kernel.O_DIRECT | Kernel.O_CLOEXEC;
    int direct = idle >= 0 ? idle : Kernel.open(DESCRIPTORS + "/" + fd, flags, 0);
    if (direct < 0) {
      return 0;
    }
    MemorySegment bytes = MemorySegment.ofBuffer(buffer);
    long result =
        isWrite ? Kernel.pwrite(direct, bytes, position) : Kernel.pread(direct, bytes, position);
    keepIdle(direct);
    boolean isRefused = result == -KernelException.EINVAL || result == -KernelException.EINTR;
    int count = isRefused ? 0 : (int) check(result, isWrite ? "write" : "read", path);
    buffer.position(buffer.position() + count);
    return count;
  }

  /** Returns a descriptor for direct access that no other thread has, or -1. */
  private int takeIdle() {
    synchronized (IDLE) {
      for (int i = IDLE.size() - 1; i >= 0; i--) {
        if (IDLE.get(i).file == this) {
          return IDLE.remove(i).fd;
        }
      }
      return -1;
    }
  }

  private void keepIdle(int direct) {
    Idle oldest;
    synchronized (IDLE) {
      IDLE.add(new Idle(this, direct));
      oldest = IDLE.size() > MAX_IDLE ? IDLE.removeFirst() : null;
    }
    if (oldest != null) {
      Kernel.close(oldest.fd);
    }
  }

  /** Finds out whether the kernel counts pages, by one that was read or written a moment ago. */
  private void tryCount(long position) {
    if (isCountRight || isCountRefused) {
      return;
    }
    long counted = Kernel.cachedPages(fd, position, 1);
    if (counted > 0) {
      isCountRight = true;
    } else if (counted == -KernelException.ENOSYS || counted == -KernelException.EPERM) {
      isCountRefused = true;
    }
  }

  /**
   * Asks the kernel to begin reading a range into the page cache, all of it at once, and does not
   * wait for it: on a device with a high latency the reader then waits only once.
   */
  public void readAhead(long position, long length) {
    // The kernel ignores what exceeds one request to the device, so we ask in parts.
    for (long at = position; at < position + length; at += READ_AHEAD_BYTES) {
      Kernel.advise(fd, at, Math.min(READ_AHEAD_BYTES, position + length - at), Kernel.WILLNEED);
    }
  }

  /**
   * From now on, reads and sendfile of the open files at or below a path bring only their own pages
   * into the page cache. Java hides a channel's descriptor, so this goes through all of the
   * process.
   */
  public static void disableReadAhead(Path path) throws IOException {
    Path real = path.toRealPath();
    for (String fd : Objects.requireNonNullElse(DESCRIPTORS.toFile().list(), new String[0])) {
      try {
        if (Files.readSymbolicLink(DESCRIPTORS.resolve(fd)).startsWith(real)) {
          Kernel.advise(Integer.parseInt(fd), 0, 0, Kernel.RANDOM);
        }
      } catch (IOException e) {
        // It was closed meanwhile.
      }
    }
  }

  /** Writes all of the buffer, in as few calls as the kernel allows. */
  public void write(ByteBuffer source, long position) throws IOException {
    long at = position;
    while (source.hasRemaining()) {
      long n = Kernel.pwrite(fd, MemorySegment.ofBuffer(source), at);
      if (n == -KernelException.EINTR) {
        continue;
      }
      check(n, "write", path);
      source.position(source.position() + (int) n);
      at += n;
    }
    tryCount(position);
  }

  /** Cuts the file off, or extends it by a hole. */
  public void setSize(long size) throws IOException {
    check(Kernel.ftruncate(fd, size), "ftruncate", path);
  }

  /** Flushes bytes and what is needed to find them again; not times. */
  public void sync() throws IOException {
    check(Kernel.fdatasync(fd), "fdatasync", path);
  }

  /**
   * Prepares a range to be written anew: it reads as zeros, is allocated, and its former pages have
   * left the page cache. Sockets that still send those pages keep them unchanged.
   */
  public void detach(long position, long length) throws IOException {
    int result = Kernel.fallocate(fd, Kernel.ZERO_RANGE | Kernel.KEEP_SIZE, position, length);
    if (result == -KernelException.EOPNOTSUPP) {
      punch(position, length);
    } else {
      check(result, "zero-range", path);
    }
  }

  /** Like {@link #detach}, but gives the range's space back to the file system. */
  public void punch(long position, long length) throws IOException {
    int mode = Kernel.PUNCH_HOLE | Kernel.KEEP_SIZE;
    check(Kernel.fallocate(fd, mode, position, length), "punch-hole", path);
  }

  /** Whether a range can be read without the device now. */
  public boolean isInPageCache(long position, long length) {
    return (!isCountRight || isCounted(position, length)) && Kernel.isInCore(fd, position, length);
  }

  /**
   * Fills the buffer if all of it is in the page cache. The buffer's position stays.
   *
   * <p>The pages are counted first, because even a read that does not wait ({@code RWF_NOWAIT})
   * begins to read missing pages.
   *
   * @return false when it is not; the content is then undefined
   */
  public boolean readNonBlocking(ByteBuffer target, long position) throws IOException {
    int wanted = target.remaining();
    long got = -1;
    if (canReadWithoutWaiting && isCounted(position, wanted)) {
      got = Kernel.preadWithoutWaiting(fd, MemorySegment.ofBuffer(target), position);
      if (got == -KernelException.EOPNOTSUPP || got == -KernelException.ENOSYS) {
        canReadWithoutWaiting = false;
      }
      tryCount(position);
    }
    if (!canReadWithoutWaiting && isInPageCache(position, wanted)) {
      got = read(target.slice(), position);
    }
    return got == wanted;
  }

  /**
   * Whether all pages of a range are there, perhaps still waiting for the device. Cheaper than
   * {@link #isInPageCache} from Linux 6.5 on.
   */
  public boolean isCounted(long position, long length) {
    long counted = isCountRight ? Kernel.cachedPages(fd, position, length) : -1;
    return counted < 0 ? Kernel.isInCore(fd, position, length) : counted >= pages(position, length);
  }

  private static long pages(long position, long length) {
    return (position + length - 1) / Kernel.PAGE_BYTES - position / Kernel.PAGE_BYTES + 1;
  }

  @Override
  public void close() throws IOException {
    synchronized (this) {
      if (isClosed) {
        return;
      }
      isClosed = true;
      for (int idle; (idle = takeIdle()) >= 0; ) {
        Kernel.close(idle);
      }
      channel.close();
    }
    check(Kernel.close(fd), "close", path);
  }

  private static long check(long result, String call, Path path) throws KernelException {
    if (result < 0) {
      throw new KernelException(call, path.toString(), (int) -result);
    }
    return result;
  }
}
