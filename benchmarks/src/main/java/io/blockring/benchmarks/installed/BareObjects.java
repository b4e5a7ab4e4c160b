package io.blockring.benchmarks.installed;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.nio.channels.ByteChannel;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Path;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;

/**
 * The probe of the row {@code aistore}: the least that three warm nodes do for a server's first
 * read. Each MiB comes from the disk, for two thirds of the blocks through a peer with TLS. The
 * probe computes its CRC, and sends it to curl with TLS. It also writes a local copy of what a peer
 * has sent.
 *
 * <p>It is a lower bound. All runs in one process, all objects are ranges of one file, and there is
 * no ring, version, signature or deadline.
 */
public final class BareObjects {
  private static final int PORT = 7080;
  private static final int STREAMS = 32;
  private static final int STEP_BYTES = 1 << 20;
  private static final long FILE_BYTES = 512L << 20;
  private static final Pattern REQUEST = Pattern.compile("/(\\d+)\\?bytes=(\\d+) ");

  /** What one connection of curl uses. */
  private record Lane(ByteChannel peer, ByteBuffer bytes) {}

  private final FileChannel file;
  private final Queue<Lane> idle = new ConcurrentLinkedQueue<>();

  private BareObjects(FileChannel file) throws IOException {
    this.file = file;
    byte[] content = new byte[STEP_BYTES];
    new SplittableRandom(1).nextBytes(content);
    ByteBuffer bytes = BareWork.aligned(STEP_BYTES).put(content);
    // The second half takes the copies.
    for (long at = 0; at < 2 * FILE_BYTES; at += STEP_BYTES) {
      file.write(bytes.clear(), at);
    }
    // The next curl may connect before the lanes of the last one are back.
    for (int lane = 0; lane < 2 * STREAMS; lane++) {
      idle.add(new Lane(BareTls.connect(this::servePeer), BareWork.aligned(STEP_BYTES)));
    }
  }

  /** Returns when the probe answers on this server. */
  static Process start(Server server) throws IOException {
    Process probe =
        server.start(
            "probe", Probe.command(BareObjects.class, "" + server.stateFolder().resolve("probe")));
    server.run(get("0", 1) + " --retry 60 --retry-delay 1 --retry-all-errors -o /dev/null");
    return probe;
  }

  /** Returns the command that GETs an object whose key ends with its number. */
  static String get(String key, long bytes) {
    return "curl -sSf --cacert /etc/blockring/ca.pem 'https://127.0.0.1:%d/%s?bytes=%d'"
        .formatted(PORT, key, bytes);
  }

  /** Takes the file to write. */
  public static void main(String[] arguments) throws Exception {
    var probe =
        new BareObjects(
            FileChannel.open(Path.of(arguments[0]), CREATE, READ, WRITE, BareWork.direct()));
    SslContext tls = BareTls.forServer();
    try (ServerSocketChannel listener = BareTls.listen(PORT)) {
      while (true) {
        BareTls.accept(listener, tls, probe::serveCurl);
      }
    }
  }

  /** Curl sends each request in one TLS record. */
  private void serveCurl(ByteChannel curl) throws IOException {
    Lane lane = idle.remove();
    try {
      while (curl.read(lane.bytes.clear()) > 0) {
        MatchResult asked =
            REQUEST.matcher(US_ASCII.decode(lane.bytes.flip())).results().findFirst().orElseThrow();
        answer(curl, lane, Long.parseLong(asked.group(1)), Integer.parseInt(asked.group(2)));
      }
    } catch (SocketException e) {
      // Curl resets a connection that it has not needed. It reports a broken answer itself.
    }
    idle.add(lane);
  }

  private void answer(ByteChannel curl, Lane lane, long number, int size) throws IOException {
    ByteBuffer bytes = lane.bytes;
    String head = "HTTP/1.1 200 OK\r\ncontent-length: " + size + "\r\n\r\n";
    BareTls.send(curl, bytes.clear().put(head.getBytes(US_ASCII)).flip());
    CRC32C crc = new CRC32C();
    for (int at = 0; at < size; at += STEP_BYTES) {
      int count = Math.min(STEP_BYTES, size - at);
      int padded = BareWork.padded(count);
      long offset = number * BareWork.padded(size) + at;
      boolean isOwn = (number + at / BareWork.BLOCK_BYTES) % BareWork.NODES == 0;
      if (isOwn) {
        read(offset, padded, bytes);
      } else {
        BareTls.send(lane.peer, bytes.clear().putLong(offset).putLong(padded).flip());
        BareTls.receive(lane.peer, bytes, padded);
      }
      crc.update(bytes);
      BareTls.send(curl, bytes.clear().limit(count));
      if (!isOwn) {
        file.write(bytes.clear().limit(padded), FILE_BYTES + offset);
      }
    }
  }

  private void servePeer(ByteChannel caller) throws IOException {
    ByteBuffer bytes = BareWork.aligned(STEP_BYTES);
    while (true) {
      long offset = BareTls.receive(caller, bytes, 2 * Long.BYTES).getLong();
      read(offset, (int) bytes.getLong(), bytes);
      BareTls.send(caller, bytes);
    }
  }

  private void read(long offset, int count, ByteBuffer bytes) throws IOException {
    BareWork.expect(count, file.read(bytes.clear().limit(count), offset));
    bytes.flip();
  }
}
