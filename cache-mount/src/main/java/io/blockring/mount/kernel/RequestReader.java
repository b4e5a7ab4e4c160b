package io.blockring.mount.kernel;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decodes messages of {@code linux/fuse.h}, protocol 7. Nothing decoded refers to the buffer. */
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
  static final int INTERRUPT = 36;
  static final int DESTROY = 38;
  static final int IOCTL = 39;
  static final int BATCH_FORGET = 42;
  static final int READDIRPLUS = 44;

  /**
   * SETATTR, SYMLINK, MKNOD, MKDIR, UNLINK, RMDIR, RENAME, LINK, WRITE, SETXATTR, REMOVEXATTR,
   * CREATE, FALLOCATE, RENAME2, COPY_FILE_RANGE, TMPFILE.
   */
  private static final List<Integer> CHANGES =
      List.of(4, 6, 8, 9, 10, 11, 12, 13, 16, 21, 24, 35, 43, 45, 47, 51);

  private RequestReader() {}

  /**
   * Decodes the message that fills the buffer.
   *
   * @throws IllegalArgumentException when it is shorter than it must be
   */
  static FuseRequest read(ByteBuffer message) {
    ByteBuffer in = message.duplicate().order(ByteOrder.nativeOrder());
    if (in.remaining() < HEADER_BYTES || in.getInt(in.position()) != in.remaining()) {
      throw new IllegalArgumentException(
          "a FUSE message of " + in.remaining() + " bytes is shorter than it says");
    }
    int at = in.position();
    FuseRequest.Header header =
        new FuseRequest.Header(
            in.getInt(at + 4), in.getLong(at + 8), in.getLong(at + 16), in.getInt(at + 32));
    in.position(at + HEADER_BYTES);
    ByteBuffer body = in.slice().order(ByteOrder.nativeOrder());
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
      case GETXATTR ->
          new FuseRequest.GetXattr(header, name(body.slice(8, body.limit() - 8)), body.getInt(0));
      case OPEN -> new FuseRequest.Open(header, body.getInt(0));
      case READ -> new FuseRequest.Read(header, body.getLong(0), body.getLong(8), body.getInt(16));
      case RELEASE -> new FuseRequest.Release(header, body.getLong(0));
      case OPENDIR -> new FuseRequest.OpenDirectory(header);
      case READDIR, READDIRPLUS ->
          new FuseRequest.ReadDirectory(
              header, body.getLong(0), body.getLong(8), body.getInt(16), opcode == READDIRPLUS);
      case RELEASEDIR -> new FuseRequest.ReleaseDirectory(header, body.getLong(0));
      case STATFS -> new FuseRequest.StatFs(header);
      case INTERRUPT -> new FuseRequest.Interrupt(header, body.getLong(0));
      case DESTROY -> new FuseRequest.Destroy(header);
      default -> new FuseRequest.Unsupported(header, refusal(opcode));
    };
  }

  private static int refusal(int opcode) {
    return switch (opcode) {
      case IOCTL -> Errno.ENOTTY;
      case READLINK -> Errno.EINVAL; // A mount has no symbolic links.
      // After one ENOSYS, the kernel handles such requests itself.
      default -> CHANGES.contains(opcode) ? Errno.EROFS : Errno.ENOSYS;
    };
  }

  private static FuseRequest.Init init(FuseRequest.Header header, ByteBuffer body) {
    long flags = Integer.toUnsignedLong(body.getInt(12));
    if ((flags & Protocol.INIT_EXT) != 0 && body.limit() >= 20) {
      flags |= Integer.toUnsignedLong(body.getInt(16)) << 32;
    }
    return new FuseRequest.Init(header, body.getInt(0), body.getInt(4), body.getInt(8), flags);
  }

  private static List<FuseRequest.Forgotten> forgotten(ByteBuffer body) {
    int count = body.getInt(0);
    List<FuseRequest.Forgotten> inodes = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      inodes.add(new FuseRequest.Forgotten(body.getLong(8 + 16 * i), body.getLong(16 + 16 * i)));
    }
    return inodes;
  }

  private static @Nullable String name(ByteBuffer body) {
    int end = 0;
    while (body.get(end) != 0) {
      end++;
    }
    try {
      return StandardCharsets.UTF_8.newDecoder().decode(body.slice(0, end)).toString();
    } catch (CharacterCodingException e) {
      return null;
    }
  }
}
