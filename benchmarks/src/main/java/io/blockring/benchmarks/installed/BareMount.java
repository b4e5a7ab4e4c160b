package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;

import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseDevice;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.MountPoint;
import io.blockring.mount.kernel.Ownership;
import io.blockring.mount.kernel.Replies;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.util.zip.CRC32C;

/**
 * The probe's mount. Every name is a file of 1 GiB, which one program reads in order. One thread
 * takes each read's bytes from a socket, computes their CRC, and gives them to the kernel.
 *
 * @param opened begins to send a file through the socket, and returns at once
 */
record BareMount(FuseDevice device, SocketChannel socket, Runnable opened) {
  static final int READ_BYTES = 1 << 20;
  private static final int READ_AHEAD_BYTES = 4 << 20;
  static final Duration VALID = Duration.ofHours(1);
  static final Replies REPLIES = new Replies(new Ownership(0, 0, 0b100_100_100));

  static void mount(FuseDevice device, Path directory, boolean isWritable) throws IOException {
    device.mount("probe", "" + directory, REPLIES.owner(), false, isWritable);
    device.handshake(READ_AHEAD_BYTES, 64, isWritable);
    new MountPoint(directory).setReadAhead(READ_AHEAD_BYTES);
  }

  /**
   * Returns when the directory is unmounted. Fails if the kernel asks for a byte twice, as it does
   * after another program has dropped the page cache. The socket has each byte only once.
   */
  void serve() throws IOException {
    ByteBuffer bytes = FuseDevice.newAnswerBuffer(2 * READ_BYTES);
    CRC32C crc = new CRC32C();
    long next = 0;
    for (FuseRequest asked = device.receive(); asked != null; asked = device.receive()) {
      long unique = asked.header().unique();
      switch (asked) {
        case FuseRequest.Lookup _ ->
            device.reply(
                unique,
                0,
                REPLIES.entry(new Attributes.Entry(unique, attributes(unique), VALID, VALID)));
        case FuseRequest.GetAttributes _ ->
            device.reply(unique, 0, REPLIES.attributes(attributes(asked.header().inode()), VALID));
        case FuseRequest.Open _ -> {
          next = 0;
          opened.run();
          device.reply(unique, 0, Replies.opened(unique, 0));
        }
        case FuseRequest.Read read -> {
          if (read.offset() != next) {
            throw new IOException("the kernel asked for byte " + read.offset() + ", not " + next);
          }
          next += read.size();
          bytes.clear().limit(read.size());
          while (bytes.hasRemaining()) {
            socket.read(bytes);
          }
          crc.update(bytes.flip());
          device.reply(unique, 0, bytes.flip());
        }
        case FuseRequest.Forget _ -> {}
        default -> device.reply(unique, Errno.ENOSYS);
      }
    }
  }

  static Attributes attributes(long inode) {
    return new Attributes(
        inode, inode == 1 ? Attributes.Type.DIRECTORY : Attributes.Type.FILE, GIB, 0);
  }
}
