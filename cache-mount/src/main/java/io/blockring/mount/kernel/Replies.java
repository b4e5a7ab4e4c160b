package io.blockring.mount.kernel;

import io.blockring.client.names.FolderOwner;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Encodes the bodies of replies to the kernel. {@link FuseDevice} adds the header. */
public record Replies(Ownership owner, @Nullable FolderOwner folder) {
  private static final boolean MAY_WRITE_DIRECTLY =
      Protocol.dropsPagesAfterDirectWrites(System.getProperty("os.version"));

  static final int ENTRY_BYTES = 128;
  static final int ATTRIBUTES_BYTES = 88;
  static final int DIRENT_BYTES = 24;

  private static final int CACHE_PAGE = 4096;
  private static final int LONGEST_NAME = 255;

  public Replies(Ownership owner) {
    this(owner, null);
  }

  /**
   * Encodes the reply to INIT.
   *
   * @param flags the features that both sides support
   * @param background at three quarters of so many waiting reads, the kernel reads page by page
   */
  static ByteBuffer init(FuseRequest.Init asked, long flags, int readAhead, int background) {
    return buffer(64)
        .putInt(Protocol.MAJOR)
        .putInt(Math.min(Protocol.MINOR, asked.minor()))
        .putInt(readAhead)
        .putInt((int) flags)
        .putShort((short) background)
        .putShort((short) (background * 3 / 4))
        .putInt((flags & Protocol.BIG_WRITES) == 0 ? CACHE_PAGE : Protocol.MAX_WRITE_BYTES)
        .putInt(1) // time granularity in ns
        .putShort((short) (FuseDevice.MAX_READ_BYTES / CACHE_PAGE))
        .putShort((short) 0)
        .putInt((int) (flags >>> 32))
        .putInt(1) // max_stack_depth: with 2, no overlayfs could lie on this mount
        .clear();
  }

  /** Returns the encoder for the program that has asked, in a top-level folder of this owner. */
  public Replies to(FuseRequest asked, @Nullable FolderOwner top) {
    if (top != null && owner.folders() == Ownership.Owners.SHOWN) {
      return new Replies(new Ownership(top.uid(), top.gid(), owner.fileMode()), top);
    }
    FuseRequest.Header caller = asked.header();
    return owner.isCaller()
        ? new Replies(new Ownership(caller.userId(), caller.groupId(), owner.fileMode()))
        : this;
  }

  /** Encodes the reply to LOOKUP. */
  public ByteBuffer entry(Attributes.Entry entry) {
    return put(buffer(ENTRY_BYTES), entry).flip();
  }

  /**
   * Encodes the reply to LOOKUP of a missing name. The kernel may cache the absence for this time.
   */
  public static ByteBuffer noEntry(Duration valid) {
    return buffer(ENTRY_BYTES).putLong(16, valid.toSeconds()).putInt(32, valid.toNanosPart());
  }

  /** Encodes the reply to GETATTR. */
  public ByteBuffer attributes(Attributes attributes, Duration valid) {
    ByteBuffer out = buffer(16 + ATTRIBUTES_BYTES);
    out.putLong(valid.toSeconds()).putInt(valid.toNanosPart()).putInt(0);
    return put(out, attributes).flip();
  }

  /**
   * Encodes the reply to OPEN. The file's cached pages stay valid for ever. A backing id above 0
   * means passthrough.
   */
  public static ByteBuffer opened(long handle, int backingId) {
    int flags = backingId > 0 ? Protocol.FOPEN_PASSTHROUGH : Protocol.FOPEN_KEEP_CACHE;
    return buffer(16)
        .putLong(handle)
        .putInt(flags | Protocol.FOPEN_NOFLUSH)
        .putInt(backingId)
        .clear();
  }

  /**
   * Encodes the reply to an open of a file whose bytes can change. A handle that only writes cannot
   * be mapped, so it needs no copy in the page cache. Appends keep that copy, because some kernels
   * drop the wrong pages after a direct one. So does O_DSYNC, as no FSYNC follows a direct write.
   *
   * <p>The open drops no page. A read could load it again, without the bytes of a running write.
   *
   * @param flags those of open(2)
   */
  public static ByteBuffer openedStaged(long handle, int flags, boolean mayBeDirect) {
    boolean isDirect =
        mayBeDirect
            && MAY_WRITE_DIRECTLY
            && (flags & (Libc.O_ACCMODE | Libc.O_APPEND | Libc.O_DSYNC)) == Libc.O_WRONLY;
    return opened(handle)
        .putInt(8, Protocol.FOPEN_KEEP_CACHE | (isDirect ? Protocol.FOPEN_DIRECT_IO : 0));
  }

  /** Encodes the reply to OPENDIR, or to an OPEN that drops the file's pages. */
  public static ByteBuffer opened(long handle) {
    return buffer(16).putLong(handle).clear();
  }

  /** Encodes the reply to GETLK, with the lock that is in the way, if any. */
  public static ByteBuffer lock(@Nullable FileLock lock) {
    ByteBuffer out = buffer(24);
    if (lock == null) {
      return out.putInt(16, 2); // F_UNLCK
    }
    out.putLong(lock.first()).putLong(lock.last());
    return out.putInt(lock.type() == FileLock.Type.SHARED ? 0 : 1).putInt(lock.process()).flip();
  }

  /** Encodes the reply to WRITE, or to a GETXATTR that asks only how long the value is. */
  public static ByteBuffer length(int bytes) {
    return buffer(8).putInt(0, bytes);
  }

  /**
   * Encodes the reply to STATFS. A bucket has no size, but {@code df} hides a file system of 0
   * blocks, and monitoring agents raise an alarm for a full one. So the answer is 1 PiB, all of it
   * free.
   */
  public static ByteBuffer fileSystem() {
    long blocks = (1L << 50) / CACHE_PAGE;
    ByteBuffer out = buffer(80);
    out.putLong(blocks).putLong(blocks).putLong(blocks); // total, free, available
    out.putLong(blocks).putLong(blocks); // inodes: total, free
    return out.putInt(CACHE_PAGE).putInt(LONGEST_NAME).putInt(CACHE_PAGE).clear();
  }

  /** Collects a reply to READDIR or READDIRPLUS. */
  public final class Names {
    private final ByteBuffer out;
    private final boolean isWithEntries;

    public Names(FuseRequest.ReadDirectory asked) {
      this.out = buffer(asked.size());
      this.isWithEntries = asked.isWithEntries();
    }

    /** Whether a name still fits. */
    public boolean hasRoomFor(String name) {
      return out.remaining() >= bytes(name.getBytes(StandardCharsets.UTF_8).length);
    }

    /**
     * Adds a name.
     *
     * @param cookie where a later request goes on after this name
     * @param entry its id is 0 unless the kernel should know the inode by this answer
     */
    public void add(String name, long cookie, Attributes.Entry entry) {
      byte[] text = name.getBytes(StandardCharsets.UTF_8);
      int end = out.position() + bytes(text.length);
      if (isWithEntries) {
        put(out, entry);
      }
      out.putLong(entry.attributes().inode()).putLong(cookie).putInt(text.length);
      out.putInt(entry.attributes().type().code).put(text);
      out.position(end);
    }

    public ByteBuffer bytes() {
      return out.duplicate().flip();
    }

    private int bytes(int nameBytes) {
      return (isWithEntries ? ENTRY_BYTES : 0) + (DIRENT_BYTES + nameBytes + 7) / 8 * 8;
    }
  }

  private ByteBuffer put(ByteBuffer out, Attributes.Entry entry) {
    out.putLong(entry.id()).putLong(0);
    out.putLong(entry.nameValid().toSeconds()).putLong(entry.attributesValid().toSeconds());
    out.putInt(entry.nameValid().toNanosPart()).putInt(entry.attributesValid().toNanosPart());
    return put(out, entry.attributes());
  }

  private ByteBuffer put(ByteBuffer out, Attributes attributes) {
    Instant modified = attributes.modified();
    Instant changed = attributes.changed();
    out.putLong(attributes.inode()).putLong(attributes.size());
    out.putLong((attributes.size() + 511) / 512);
    out.putLong(changed.getEpochSecond())
        .putLong(modified.getEpochSecond())
        .putLong(changed.getEpochSecond());
    out.putInt(changed.getNano()).putInt(modified.getNano()).putInt(changed.getNano());
    out.putInt(owner.mode(attributes.type(), folder));
    out.putInt(attributes.type().links).putInt(owner.userId()).putInt(owner.groupId());
    return out.putInt(0).putInt(preferredBytes(attributes.size())).putInt(0);
  }

  /**
   * Returns {@code st_blksize}, which is the size of Python's buffer. With one page, NumPy needs
   * five requests for a small sample. A large buffer would delay a log, and widen the random reads
   * of a large file.
   */
  private int preferredBytes(long size) {
    boolean isReadOnly = (owner.fileMode() & 0222) == 0;
    return isReadOnly && size > CACHE_PAGE && size <= 1 << 20 ? 128 << 10 : CACHE_PAGE;
  }

  private static ByteBuffer buffer(int bytes) {
    return ByteBuffer.allocate(bytes).order(ByteOrder.nativeOrder());
  }
}
