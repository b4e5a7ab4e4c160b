package io.blockring.mount.kernel;

import io.blockring.client.host.Mounted;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** An open {@code /dev/fuse}. The descriptor stays open until the process ends. */
public final class FuseDevice implements KernelChannel, Passthrough {
  /** The bytes of the largest read. INIT can say this only in pages, which may have 64 KiB. */
  public static final int MAX_READ_BYTES = 1 << 20;

  private static final String PATH = "/dev/fuse";
  private static final int OUT_HEADER_BYTES = 16;
  private static final int HUGE_PAGE_BYTES = 2 << 20;

  /**
   * The buffer is larger than the kernel's minimum, so that a long list of forgotten inodes fits.
   */
  private static final int REQUEST_BYTES = 64 * 1024;

  private final int fd;
  private ByteBuffer request;
  private final ResendLimit resends;
  private long agreed;

  /** Keeps a request that kills every daemon from coming back for ever. */
  public interface ResendLimit {
    /** Called for each request that comes again; false answers the request with EIO. */
    boolean mayRetry(long requestId) throws IOException;
  }

  private FuseDevice(int fd, long agreed, ResendLimit resends) {
    this.fd = fd;
    this.agreed = agreed;
    this.resends = resends;
    this.request = requestBuffer(agreed);
  }

  private static ByteBuffer requestBuffer(long agreed) {
    int forWrites = (agreed & Protocol.BIG_WRITES) == 0 ? 0 : Protocol.MAX_WRITE_BYTES;
    return ByteBuffer.allocateDirect(REQUEST_BYTES + forWrites).order(ByteOrder.nativeOrder());
  }

  /** Links the system calls, which takes time that other work of a start can overlap. */
  public static void prepare() {
    Libc.function("mount");
  }

  /**
   * Allocates a buffer for the answers to reads, in huge pages if the kernel has some. The
   * collector frees it.
   *
   * @param bytes a multiple of 2 MiB
   */
  public static ByteBuffer newAnswerBuffer(int bytes) {
    MemorySegment memory = Arena.ofAuto().allocate(bytes, HUGE_PAGE_BYTES);
    try {
      Libc.call("madvise", memory.address(), bytes, Libc.MADV_HUGEPAGE);
      // Java has zeroed it, in small pages.
      Libc.call("madvise", memory.address(), bytes, Libc.MADV_DONTNEED);
    } catch (SystemCallException e) {
      // This kernel has no huge pages.
    }
    return memory.asByteBuffer();
  }

  /** Opens a device that is not mounted yet. */
  public static FuseDevice open() throws SystemCallException {
    return inherit(Libc.call("open " + PATH, PATH, Libc.O_RDWR | Libc.O_CLOEXEC));
  }

  /** Wraps a descriptor that is open, but not mounted yet. */
  public static FuseDevice inherit(int fd) {
    return new FuseDevice(fd, 0, _ -> true);
  }

  /**
   * Takes over the device of a dead daemon. The requests that the daemon had not answered come
   * again.
   *
   * @param agreed that daemon's {@link #agreed}
   */
  public static FuseDevice takeOver(int fd, long agreed, ResendLimit resends) throws IOException {
    FuseDevice device = new FuseDevice(fd, agreed, resends);
    try {
      device.reply(0, -Protocol.NOTIFY_RESEND);
    } catch (SystemCallException e) {
      // Newer kernels say EINVAL when the mount has ended meanwhile; the first read finds that too.
      if (e.errno() != Errno.EINVAL) {
        throw e;
      }
    }
    return device;
  }

  /**
   * Returns a channel for one more thread; call it after {@link #handshake}. It shares the
   * descriptor, because the requests on a clone would fail when this process dies.
   */
  public FuseDevice another() {
    return new FuseDevice(fd, agreed, resends);
  }

  /** The flags of INIT that both sides support. */
  public long agreed() {
    return agreed;
  }

  /** Whether another daemon can {@link #takeOver}. */
  public boolean canResend() {
    return (agreed & Protocol.HAS_RESEND) != 0;
  }

  /**
   * Mounts on a directory. The kernel itself answers until the {@link #handshake}.
   *
   * @param source what the table of mounts shows
   */
  public void mount(
      String source, String target, Ownership owner, boolean allowsOthers, boolean isWritable)
      throws IOException {
    var flags = (isWritable ? 0 : Libc.MS_RDONLY) | Libc.MS_NOSUID | Libc.MS_NODEV;
    String options =
        "fd=%s,rootmode=40000,max_read=%s,user_id=%s,group_id=%s"
                .formatted(fd, MAX_READ_BYTES, ThisProcess.userId(), ThisProcess.groupId())
            + (owner.isCaller() ? "" : ",default_permissions")
            + (allowsOthers ? ",allow_other" : "");
    Libc.call("mount " + target, source, target, Mounted.TYPE, flags, options);
  }

  /**
   * Answers INIT, the first request of a mount, which settles the protocol's version and features.
   *
   * @param background how many reads ahead may be under way
   */
  public void handshake(int readAhead, int background, boolean isWritable) throws IOException {
    FuseRequest first = receive();
    if (!(first instanceof FuseRequest.Init init)) {
      throw new IOException("the kernel's first request is " + first + ", not INIT");
    }
    if (init.major() != Protocol.MAJOR || init.minor() < Protocol.OLDEST_MINOR) {
      throw new IOException(
          "the kernel speaks FUSE %s.%s, needs %s.%s (Linux 5.4)"
              .formatted(init.major(), init.minor(), Protocol.MAJOR, Protocol.OLDEST_MINOR));
    }
    long flags = init.flags() & (Protocol.WANTED | (isWritable ? Protocol.WANTED_FOR_WRITES : 0));
    agreed = flags | (init.flags() & Protocol.HAS_RESEND);
    request = requestBuffer(agreed);
    reply(init.header().unique(), 0, Replies.init(init, flags, readAhead, background));
  }

  @Override
  public @Nullable FuseRequest receive() throws IOException {
    while (true) {
      try {
        Libc.read(fd, request);
        FuseRequest next = RequestReader.read(request);
        FuseRequest.Header header = next.header();
        if (next instanceof FuseRequest.Open open && (agreed & Protocol.ATOMIC_O_TRUNC) == 0) {
          next = new FuseRequest.Open(header, open.flags(), true);
        }
        if (!header.isResent()
            || next instanceof FuseRequest.Interrupt
            // No program hears of the refusal of these two, so a staged file would lose bytes.
            || next instanceof FuseRequest.Write
            || next instanceof FuseRequest.Release
            // A wait for a lock may outlast many daemons.
            || next instanceof FuseRequest.Locking
            || resends.mayRetry(header.id())) {
          return next;
        }
        reply(header.unique(), Errno.EIO);
      } catch (SystemCallException e) {
        switch (e.errno()) {
          case Errno.ENODEV -> {
            return null;
          }
          // ENOENT: the request was taken back while it was read.
          case Errno.EINTR, Errno.EAGAIN, Errno.ENOENT -> {}
          default -> throw e;
        }
      }
    }
  }

  @Override
  public boolean reply(long unique, int errno, ByteBuffer... pieces) throws IOException {
    int length = OUT_HEADER_BYTES;
    for (ByteBuffer piece : pieces) {
      length += piece.remaining();
    }
    ByteBuffer[] all = new ByteBuffer[pieces.length + 1];
    all[0] = ByteBuffer.allocate(OUT_HEADER_BYTES).order(ByteOrder.nativeOrder());
    all[0].putInt(length).putInt(-errno).putLong(unique).flip();
    System.arraycopy(pieces, 0, all, 1, pieces.length);
    try {
      Libc.writev(fd, all);
      return true;
    } catch (SystemCallException e) {
      if (e.errno() == Errno.ENOENT || e.errno() == Errno.ENODEV) {
        return false;
      }
      throw e;
    }
  }

  @Override
  public int openBacking(Path file) throws IOException {
    int backing = Libc.call("open " + file, file.toString(), Libc.O_RDONLY | Libc.O_CLOEXEC);
    try {
      return Libc.call("ioctl", fd, Protocol.IOC_BACKING_OPEN, new int[] {backing, 0, 0, 0});
    } finally {
      Libc.call("close", backing);
    }
  }

  @Override
  public void closeBacking(int id) throws IOException {
    try {
      Libc.call("ioctl", fd, Protocol.IOC_BACKING_CLOSE, new int[] {id});
    } catch (SystemCallException e) {
      if (e.errno() != Errno.ENOENT) {
        throw e;
      }
    }
  }

  @Override
  public void dropPages(long inode) throws IOException {
    // Offset 0 and length 0 name the whole file.
    ByteBuffer range = ByteBuffer.allocate(24).order(ByteOrder.nativeOrder()).putLong(0, inode);
    reply(0, -Protocol.NOTIFY_INVAL_INODE, range);
  }
}
