package io.blockring.benchmarks.installed;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.zip.CRC32C;

/**
 * The probe of the row {@code ssd}. One thread reads a file's blocks past the page cache, computes
 * a CRC for each cell, and sends each chunk while the processor's cache has it. It does not read
 * ahead, so only its CPU counts.
 */
public final class BareFile {
  private static final int PORT = 8081;
  private static final int CELL_BYTES = 4 << 10;
  private static final int CHUNK_BYTES = 256 << 10;
  static final String GET = "curl -sSf 127.0.0.1:" + PORT;

  private final ByteBuffer block = BareWork.aligned(BareWork.BLOCK_BYTES);
  private final int[] checksums = new int[CHUNK_BYTES / CELL_BYTES];

  private BareFile() {}

  /** Returns when the probe answers on this server. */
  static Process start(Server server, Path file) throws IOException {
    // A node has its buffers in huge pages too.
    String huge = "env GLIBC_TUNABLES=glibc.malloc.hugetlb=1 ";
    Process probe = server.start("probe", huge + Probe.command(BareFile.class, "" + file));
    server.run(GET + " --retry 60 --retry-delay 1 --retry-all-errors | cmp - " + file);
    return probe;
  }

  /** Takes a file of whole blocks, which answers every request. */
  public static void main(String[] arguments) throws Exception {
    BareFile probe = new BareFile();
    try (var file =
            FileChannel.open(Path.of(arguments[0]), StandardOpenOption.READ, BareWork.direct());
        var listener = ServerSocketChannel.open().bind(new InetSocketAddress("localhost", PORT))) {
      while (true) {
        try (SocketChannel reader = listener.accept()) {
          probe.answer(reader.setOption(StandardSocketOptions.SO_SNDBUF, CHUNK_BYTES), file);
        }
      }
    }
  }

  private void answer(SocketChannel reader, FileChannel file) throws IOException {
    reader.read(block.clear());
    long size = file.size();
    String head = "HTTP/1.1 200 OK\r\nContent-Length: " + size + "\r\n\r\n";
    reader.write(StandardCharsets.US_ASCII.encode(head));
    for (long offset = 0; offset < size; offset += block.capacity()) {
      BareWork.expect(block.capacity(), file.read(block.clear(), offset));
      for (int at = 0; at < block.capacity(); at += CHUNK_BYTES) {
        sum(block.slice(at, CHUNK_BYTES));
        ByteBuffer chunk = block.slice(at, CHUNK_BYTES);
        while (chunk.hasRemaining()) {
          reader.write(chunk); // A profiler's signal can end a write early.
        }
      }
    }
  }

  private void sum(ByteBuffer chunk) {
    CRC32C crc = new CRC32C();
    for (int cell = 0; cell < checksums.length; cell++) {
      crc.reset();
      crc.update(chunk.limit((cell + 1) * CELL_BYTES));
      checksums[cell] = (int) crc.getValue();
    }
  }
}
