package io.blockring.benchmarks.installed;

import io.blockring.mount.kernel.Attributes;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseDevice;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.Replies;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The probe of {@code dlio.sh}: the least that a mount and three warm nodes do for a later epoch.
 * Each read of the kernel is one call to a thread that reads the disk. Two thirds of the calls use
 * TLS, the others a local socket, and the mount computes the CRC of each answer.
 *
 * <p>It is a lower bound. All runs in one process, the kernel keeps each name for an hour, and
 * there is no ring, version, permission or deadline.
 */
public final class BareSamples {
  private static final int THREADS = 4;

  /** A file, or a folder with the ids of its names. */
  private record Inode(Attributes attributes, FileChannel bytes, Map<String, Integer> names) {}

  /** The first has the id 1. */
  private final List<Inode> inodes = new ArrayList<>();

  private BareSamples() {}

  /** Mounts a folder's files on a server with TLS. */
  static Server.Mount mount(Server server, Path source) throws IOException, InterruptedException {
    return server.mount("probe", Probe.command(BareSamples.class, "" + source, "DIRECTORY"));
  }

  /** Arguments: the folder with the files, and the directory to mount. */
  public static void main(String[] arguments) throws Exception {
    BareSamples probe = new BareSamples();
    probe.add(Path.of(arguments[0]));
    FuseDevice device = FuseDevice.open();
    BareMount.mount(device, Path.of(arguments[1]), false);
    for (int thread = 0; thread < THREADS; thread++) {
      BareWork.start(_ -> probe.serveKernel(device.another()));
    }
    Thread.currentThread().join();
  }

  private int add(Path path) throws IOException, ReflectiveOperationException {
    int id = inodes.size() + 1;
    if (!Files.isDirectory(path)) {
      var attributes = new Attributes(id, Attributes.Type.FILE, Files.size(path), 0);
      inodes.add(new Inode(attributes, FileChannel.open(path, BareWork.direct()), Map.of()));
      return id;
    }
    Map<String, Integer> names = new LinkedHashMap<>();
    var attributes = new Attributes(id, Attributes.Type.DIRECTORY, 0, 0);
    inodes.add(new Inode(attributes, FileChannel.open(path), names));
    try (Stream<Path> children = Files.list(path)) {
      for (Path child : children.toList()) {
        names.put("" + child.getFileName(), add(child));
      }
    }
    return id;
  }

  private Inode inode(long id) {
    return inodes.get((int) id - 1);
  }

  private Attributes.Entry entry(int id) {
    return new Attributes.Entry(id, inode(id).attributes, BareMount.VALID, BareMount.VALID);
  }

  private void serveKernel(FuseDevice device) throws IOException {
    ByteChannel own = ownNode();
    ByteChannel other = BareTls.connect(this::serveMount);
    ByteBuffer bytes = FuseDevice.newAnswerBuffer(2 * BareMount.READ_BYTES);
    CRC32C crc = new CRC32C();
    for (FuseRequest asked = device.receive(); asked != null; asked = device.receive()) {
      long unique = asked.header().unique();
      long id = asked.header().inode();
      switch (asked) {
        case FuseRequest.Read read -> {
          ByteChannel node =
              (id + read.offset() / BareWork.BLOCK_BYTES) % BareWork.NODES == 0 ? own : other;
          node.write(bytes.clear().putLong(id).putLong(read.offset()).putLong(read.size()).flip());
          int count = (int) Math.min(read.size(), inode(id).attributes.size() - read.offset());
          crc.update(BareTls.receive(node, bytes, count));
          device.reply(unique, 0, bytes.flip());
        }
        case FuseRequest.Open _ -> device.reply(unique, 0, Replies.opened(unique, 0));
        case FuseRequest.Lookup lookup -> {
          Integer child = inode(id).names.get(lookup.name());
          device.reply(
              unique,
              0,
              child == null
                  ? Replies.noEntry(BareMount.VALID)
                  : BareMount.REPLIES.entry(entry(child)));
        }
        case FuseRequest.GetAttributes _ ->
            device.reply(
                unique, 0, BareMount.REPLIES.attributes(inode(id).attributes, BareMount.VALID));
        case FuseRequest.ReadDirectory read -> device.reply(unique, 0, list(read));
        case FuseRequest.Forget _ -> {}
        default -> device.reply(unique, Errno.ENOSYS);
      }
    }
  }

  private ByteBuffer list(FuseRequest.ReadDirectory asked) {
    Replies.Names reply = BareMount.REPLIES.new Names(asked);
    var names = List.copyOf(inode(asked.header().inode()).names.entrySet());
    for (int i = (int) asked.offset();
        i < names.size() && reply.hasRoomFor(names.get(i).getKey());
        i++) {
      reply.add(names.get(i).getKey(), i + 1L, entry(names.get(i).getValue()));
    }
    return reply.bytes();
  }

  private ByteChannel ownNode() throws IOException {
    try (var listener = ServerSocketChannel.open(StandardProtocolFamily.UNIX).bind(null)) {
      SocketChannel mount = SocketChannel.open(listener.getLocalAddress());
      SocketChannel node =
          listener.accept().setOption(StandardSocketOptions.SO_SNDBUF, BareMount.READ_BYTES);
      Files.delete(Path.of("" + listener.getLocalAddress()));
      BareWork.start(_ -> serveMount(node));
      return mount;
    }
  }

  private void serveMount(ByteChannel mount) throws IOException {
    ByteBuffer bytes = FuseDevice.newAnswerBuffer(2 * BareMount.READ_BYTES);
    while (true) {
      FileChannel file = inode(BareTls.receive(mount, bytes, 3 * Long.BYTES).getLong()).bytes;
      long offset = bytes.getLong();
      int count = (int) bytes.getLong();
      file.read(bytes.clear().limit(count), offset);
      BareTls.send(mount, bytes.flip());
    }
  }
}
