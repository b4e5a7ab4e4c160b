package io.blockring.mount.kernel;

import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** What the kernel asks, decoded. Offsets and sizes are bytes. */
public sealed interface FuseRequest {

  Header header();

  /** Whether this request changes something, or opens a file for that. */
  default boolean isChange() {
    return this instanceof Change || (this instanceof Open open && open.isForWriting());
  }

  /**
   * What every request begins with.
   *
   * @param unique names the request in its answer
   * @param inode the id of the inode that it is about; 1 is the root
   * @param processId the id of the thread that asks; 0 when the kernel asks for itself
   */
  record Header(int opcode, long unique, long inode, int processId, int userId, int groupId) {

    /** Names one request for the life of the mount, also when a new daemon gets it again. */
    public long id() {
      return unique & ~Protocol.UNIQUE_RESEND;
    }

    /** Whether an earlier daemon has got this request too, and may have carried it out. */
    public boolean isResent() {
      return unique != id();
    }
  }

  /** Which protocol the kernel speaks. */
  record Init(Header header, int major, int minor, long flags) implements FuseRequest {}

  /**
   * Asks for a name in a directory.
   *
   * @param name null when the name is not UTF-8, which every key is
   */
  record Lookup(Header header, @Nullable String name) implements FuseRequest {}

  /** The kernel drops references that look-ups gave it. This request gets no reply. */
  record Forget(Header header, List<Forgotten> inodes) implements FuseRequest {}

  /** How many look-ups of one inode are taken back. */
  record Forgotten(long inode, long lookups) {}

  record GetAttributes(Header header) implements FuseRequest {}

  /**
   * Asks for an extended attribute.
   *
   * @param size bytes that the value may have; 0 asks for its length
   */
  record GetXattr(Header header, @Nullable String name, int size) implements FuseRequest {}

  /**
   * Opens a file.
   *
   * @param hidesTruncation whether the flags lack any {@code O_TRUNC}, as in a mount that version
   *     0.3 has begun
   */
  record Open(Header header, int flags, boolean hidesTruncation) implements FuseRequest {

    public boolean isTruncating() {
      return (flags & Libc.O_TRUNC) != 0;
    }

    public boolean isAppend() {
      return (flags & Libc.O_APPEND) != 0;
    }

    public boolean isDirect() {
      return (flags & Libc.O_DIRECT) != 0;
    }

    public boolean isForReading() {
      return (flags & Libc.O_ACCMODE) != Libc.O_WRONLY;
    }

    public boolean isForWriting() {
      return (flags & Libc.O_ACCMODE) != Libc.O_RDONLY || isTruncating();
    }
  }

  /**
   * Asks for bytes.
   *
   * @param isDirect whether they pass the kernel's pages by. Those of a memory map never do
   */
  record Read(Header header, long handle, long offset, int size, boolean isDirect)
      implements FuseRequest {}

  record Release(Header header, long handle) implements FuseRequest {}

  /** Asks for the permissions of access(2), or for that of chdir(2). */
  record Access(Header header, int wanted) implements FuseRequest {}

  record ReadLink(Header header) implements FuseRequest {}

  /** Tests, takes or ends a lock of flock(2) or fcntl(2). */
  record Locking(Header header, FileLock lock, boolean isTest, boolean mayWait)
      implements FuseRequest {}

  record OpenDirectory(Header header) implements FuseRequest {}

  /**
   * Asks for the names in a directory.
   *
   * @param offset the cookie of the last entry that was taken; 0 at the start
   * @param size bytes that the answer may have
   * @param isWithEntries whether each name comes with its inode (READDIRPLUS)
   */
  record ReadDirectory(Header header, long handle, long offset, int size, boolean isWithEntries)
      implements FuseRequest {}

  record ReleaseDirectory(Header header, long handle) implements FuseRequest {}

  record StatFs(Header header) implements FuseRequest {}

  /**
   * The program that waits for another request got a signal.
   *
   * @param target the {@code unique} of that request
   */
  record Interrupt(Header header, long target) implements FuseRequest {}

  /** A request that only a writable mount carries out. Its names are null unless they are UTF-8. */
  sealed interface Change extends FuseRequest {}

  /** Creates a file and opens it. */
  record Create(Header header, @Nullable String name, int flags) implements Change {
    public boolean isExclusive() {
      return (flags & Libc.O_EXCL) != 0;
    }

    public boolean isTruncating() {
      return (flags & Libc.O_TRUNC) != 0;
    }
  }

  /**
   * Writes bytes.
   *
   * @param bytes lie in the channel's buffer, and last until the channel takes its next request
   */
  record Write(Header header, long handle, long offset, ByteBuffer bytes, boolean isAppend, Way way)
      implements Change {
    /** How the bytes have come from their program. */
    public enum Way {
      /** The kernel's pages have got them too. */
      CACHED,
      /** They have passed the kernel's pages by. */
      DIRECT,
      /** They are whole pages, in which a memory map has changed some bytes. */
      MAPPED
    }

    /** Returns this request with bytes that outlast the channel's next request. */
    public Write copy() {
      ByteBuffer own = ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate());
      return new Write(header, handle, offset, own.flip(), isAppend, way);
    }
  }

  /** Changes attributes. Each is -1 to leave it. Times do not matter here. */
  record SetAttributes(Header header, long size, int mode, int uid, int gid) implements Change {}

  /**
   * Makes room for a file's bytes.
   *
   * @param size the least size that the file has afterwards
   */
  record Allocate(Header header, long size) implements Change {}

  /** A program closes one descriptor of a handle. {@link Release} follows the last one. */
  record Flush(Header header, long handle, long lockOwner) implements Change {}

  record Sync(Header header, long handle) implements Change {}

  /** Makes a folder. The kernel has applied the umask to its mode. */
  record MakeDirectory(Header header, @Nullable String name, int mode) implements Change {}

  /** Makes a symbolic link. Its target may be any bytes. */
  record MakeLink(Header header, @Nullable String name, ByteBuffer target) implements Change {}

  /** Asks for a second name of the source inode, in the directory of the header. */
  record MakeHardLink(Header header, long source, @Nullable String name) implements Change {}

  record Unlink(Header header, @Nullable String name) implements Change {}

  record RemoveDirectory(Header header, @Nullable String name) implements Change {}

  record Rename(
      Header header,
      @Nullable String name,
      long newDirectory,
      @Nullable String newName,
      boolean mayReplace)
      implements Change {}

  record SetXattr(Header header, @Nullable String name, String value) implements Change {}

  /** A request that always gets the same error, such as one that would make a pipe. */
  record Unsupported(Header header, int errno) implements FuseRequest {}
}
