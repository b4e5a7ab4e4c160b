package io.blockring.mount.kernel;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decodes messages of {@code linux/fuse.h}, protocol 7. Only a WRITE's bytes refer to the buffer.
 */
final class RequestReader {
  /** The size of {@code fuse_in_header}. */
  static final int HEADER_BYTES = 40;

  static final int LOOKUP = 1;
  static final int FORGET = 2;
  static final int GETATTR = 3;
  static final int READLINK = 5;
  static final int OPEN = 14;
  static final int READ = 15;
  static final int STATFS = 17;
  static final int RELEASE = 18;
  static final int GETXATTR = 22;
  static final int INIT = 26;
  static final int OPENDIR = 27;
  static final int READDIR = 28;
  static final int RELEASEDIR = 29;
  static final int ACCESS = 34;
  static final int INTERRUPT = 36;
  static final int IOCTL = 39;
  static final int BATCH_FORGET = 42;
  static final int READDIRPLUS = 44;

  // The kernel sends the next requests only for a writable mount, except FLUSH and FSYNC.
  static final int SETATTR = 4;
  static final int SYMLINK = 6;
  static final int MKNOD = 8;
  static final int MKDIR = 9;
  static final int UNLINK = 10;
  static final int RMDIR = 11;
  static final int RENAME = 12;
  static final int LINK = 13;
  static final int WRITE = 16;
  static final int FSYNC = 20;
  static final int SETXATTR = 21;
  static final int FLUSH = 25;
  static final int GETLK = 31;
  static final int SETLK = 32;
  static final int SETLKW = 33;
  static final int CREATE = 35;
  static final int FALLOCATE = 43;
  static final int RENAME2 = 45;

  private static final int FATTR_MODE = 1;
  private static final int FATTR_UID = 1 << 1;
  private static final int FATTR_GID = 1 << 2;
  private static final int FATTR_SIZE = 1 << 3;
  private static final int FALLOC_KEEP_SIZE = 1;
  private static final int RENAME_NOREPLACE = 1;
  private static final int LK_FLOCK = 1;
  private static final int WRITE_CACHE = 1;

  /** The kernel names the owner of locks only in the reads and writes of direct I/O. */
  private static final int HAS_LOCK_OWNER = 1 << 1;

  private RequestReader() {}

  /**
   * Decodes the message that fills the buffer.
   *
   * @throws IllegalArgumentException when it is shorter than it must be
   */
  static FuseRequest read(ByteBuffer message) {
    ByteBuffer in = message.slice().order(ByteOrder.nativeOrder());
    if (in.limit() < HEADER_BYTES || in.getInt(0) != in.limit()) {
      throw new IllegalArgumentException(
          "a FUSE message of " + in.limit() + " bytes is shorter than it says");
    }
    FuseRequest.Header header =
        new FuseRequest.Header(
            in.getInt(4),
            in.getLong(8),
            in.getLong(16),
            in.getInt(32),
            in.getInt(24),
            in.getInt(28));
    ByteBuffer body = from(in, HEADER_BYTES).order(ByteOrder.nativeOrder());
    try {
      return body(header, body);
    } catch (IndexOutOfBoundsException e) {
      throw new IllegalArgumentException(
          "FUSE request " + header.opcode() + " has a body of only " + body.limit() + " bytes", e);
    }
  }

  private static FuseRequest body(FuseRequest.Header header, ByteBuffer body) {
    int opcode = header.opcode();
    return switch (opcode) {
      case INIT -> init(header, body);
      case LOOKUP -> new FuseRequest.Lookup(header, name(body));
      case FORGET ->
          new FuseRequest.Forget(
              header, List.of(new FuseRequest.Forgotten(header.inode(), body.getLong(0))));
      case BATCH_FORGET -> new FuseRequest.Forget(header, forgotten(body));
      case GETATTR -> new FuseRequest.GetAttributes(header);
      case GETXATTR -> new FuseRequest.GetXattr(header, name(from(body, 8)), body.getInt(0));
      case OPEN -> new FuseRequest.Open(header, body.getInt(0), false);
      case READ ->
          new FuseRequest.Read(
              header,
              body.getLong(0),
              body.getLong(8),
              body.getInt(16),
              (body.getInt(20) & HAS_LOCK_OWNER) != 0);
      case RELEASE -> new FuseRequest.Release(header, body.getLong(0));
      case READLINK -> new FuseRequest.ReadLink(header);
      case OPENDIR -> new FuseRequest.OpenDirectory(header);
      case READDIR, READDIRPLUS ->
          new FuseRequest.ReadDirectory(
              header, body.getLong(0), body.getLong(8), body.getInt(16), opcode == READDIRPLUS);
      case RELEASEDIR -> new FuseRequest.ReleaseDirectory(header, body.getLong(0));
      case ACCESS -> new FuseRequest.Access(header, body.getInt(0));
      case STATFS -> new FuseRequest.StatFs(header);
      case INTERRUPT -> new FuseRequest.Interrupt(header, body.getLong(0));
      default -> change(header, body);
    };
  }

  private static FuseRequest change(FuseRequest.Header header, ByteBuffer body) {
    return switch (header.opcode()) {
      case CREATE -> new FuseRequest.Create(header, name(from(body, 16)), body.getInt(0));
      case WRITE ->
          new FuseRequest.Write(
              header,
              body.getLong(0),
              body.getLong(8),
              body.slice(40, body.getInt(16)),
              (body.getInt(32) & Libc.O_APPEND) != 0,
              way(body.getInt(20)));
      case SETATTR ->
          new FuseRequest.SetAttributes(
              header,
              (body.getInt(0) & FATTR_SIZE) == 0 ? -1 : body.getLong(16),
              (body.getInt(0) & FATTR_MODE) == 0 ? -1 : body.getInt(68),
              (body.getInt(0) & FATTR_UID) == 0 ? -1 : body.getInt(76),
              (body.getInt(0) & FATTR_GID) == 0 ? -1 : body.getInt(80));
      case FALLOCATE ->
          switch (body.getInt(24)) {
            case 0 -> new FuseRequest.Allocate(header, body.getLong(8) + body.getLong(16));
            case FALLOC_KEEP_SIZE -> new FuseRequest.Allocate(header, 0);
            default -> new FuseRequest.Unsupported(header, Errno.EOPNOTSUPP);
          };
      case FLUSH -> new FuseRequest.Flush(header, body.getLong(0), body.getLong(16));
      case GETLK, SETLK, SETLKW ->
          new FuseRequest.Locking(
              header, lock(body), header.opcode() == GETLK, header.opcode() == SETLKW);
      case MKDIR -> new FuseRequest.MakeDirectory(header, name(from(body, 8)), body.getInt(0));
      case FSYNC -> new FuseRequest.Sync(header, body.getLong(0));
      case SYMLINK -> {
        ByteBuffer rest = from(body, length(body) + 1);
        byte[] target = new byte[length(rest)];
        rest.get(target);
        yield new FuseRequest.MakeLink(header, name(body), ByteBuffer.wrap(target));
      }
      case UNLINK -> new FuseRequest.Unlink(header, name(body));
      case RMDIR -> new FuseRequest.RemoveDirectory(header, name(body));
      case RENAME -> rename(header, body.getLong(0), 0, from(body, 8));
      case RENAME2 -> rename(header, body.getLong(0), body.getInt(8), from(body, 16));
      case SETXATTR -> {
        ByteBuffer rest = from(body, 8);
        ByteBuffer value = rest.slice(length(rest) + 1, body.getInt(0));
        yield new FuseRequest.SetXattr(
            header, name(rest), StandardCharsets.UTF_8.decode(value).toString());
      }
      case IOCTL -> new FuseRequest.Unsupported(header, Errno.ENOTTY);
      case LINK -> new FuseRequest.MakeHardLink(header, body.getLong(0), name(from(body, 8)));
      case MKNOD -> new FuseRequest.Unsupported(header, Errno.EPERM);
      // After one ENOSYS, the kernel handles such requests itself.
      default -> new FuseRequest.Unsupported(header, Errno.ENOSYS);
    };
  }

  private static FuseRequest.Write.Way way(int flags) {
    if ((flags & WRITE_CACHE) != 0) {
      return FuseRequest.Write.Way.MAPPED;
    }
    return (flags & HAS_LOCK_OWNER) != 0
        ? FuseRequest.Write.Way.DIRECT
        : FuseRequest.Write.Way.CACHED;
  }

  private static FileLock lock(ByteBuffer body) {
    FileLock.Type type =
        switch (body.getInt(32)) {
          case 0 -> FileLock.Type.SHARED;
          case 1 -> FileLock.Type.EXCLUSIVE;
          default -> FileLock.Type.NONE;
        };
    return new FileLock(
        body.getLong(0),
        body.getLong(8),
        body.getLong(16),
        body.getLong(24),
        type,
        body.getInt(36),
        (body.getInt(40) & LK_FLOCK) != 0);
  }

  private static FuseRequest rename(
      FuseRequest.Header header, long newDirectory, int flags, ByteBuffer names) {
    if ((flags & ~RENAME_NOREPLACE) != 0) {
      return new FuseRequest.Unsupported(header, Errno.EINVAL);
    }
    String newName = name(from(names, length(names) + 1));
    return new FuseRequest.Rename(header, name(names), newDirectory, newName, flags == 0);
  }

  private static ByteBuffer from(ByteBuffer body, int offset) {
    return body.slice(offset, body.limit() - offset);
  }

  private static FuseRequest.Init init(FuseRequest.Header header, ByteBuffer body) {
    long flags = Integer.toUnsignedLong(body.getInt(12));
    if ((flags & Protocol.INIT_EXT) != 0 && body.limit() >= 20) {
      flags |= Integer.toUnsignedLong(body.getInt(16)) << 32;
    }
    return new FuseRequest.Init(header, body.getInt(0), body.getInt(4), flags);
  }

  private static List<FuseRequest.Forgotten> forgotten(ByteBuffer body) {
    int count = body.getInt(0);
    List<FuseRequest.Forgotten> inodes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      inodes.add(new FuseRequest.Forgotten(body.getLong(8 + 16 * i), body.getLong(16 + 16 * i)));
    }
    return inodes;
  }

  /** Returns the bytes before the first NUL. */
  private static int length(ByteBuffer body) {
    int end = 0;
    while (body.get(end) != 0) {
      end++;
    }
    return end;
  }

  private static @Nullable String name(ByteBuffer body) {
    byte[] bytes = new byte[length(body)];
    body.get(0, bytes);
    String name = new String(bytes, StandardCharsets.UTF_8);
    return Arrays.equals(bytes, name.getBytes(StandardCharsets.UTF_8)) ? name : null;
  }
}
