package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;
import static io.blockring.benchmarks.installed.Bench.MIB;

import io.blockring.client.CacheClient;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.ClientReader;
import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.channels.ReadableByteChannel;
import java.nio.file.Path;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.zip.CRC32C;

/** Reads objects, and compares them with the bucket's. */
record CheckedReader(DistantBucket bucket) {
  /** Runs curl for an object of 1 GiB, whose bytes it throws away. */
  static void download(Server server, String curl) throws IOException {
    String size = server.run(curl + " -o /dev/null -w '%{size_download}'");
    if (!size.equals("" + GIB)) {
      throw new IOException(curl + " got " + size + " bytes");
    }
  }

  /** Runs curl for an object of 1 GiB, and checks its bytes. */
  void check(Server server, String curl) throws IOException {
    try (var in =
        Channels.newChannel(new ProcessBuilder(server.inside(curl)).start().getInputStream())) {
      expect(checksum(in, GIB), GIB);
    }
  }

  void read(Path file, long bytes) throws IOException {
    expect(checksum(file, bytes), bytes);
  }

  void read(CacheClient client, String key, long bytes) throws ReadException, IOException {
    OpenObject object = ClientReader.open(client, "/models/" + key, ReadScope.forReader(30_000));
    ByteBuffer piece = ByteBuffer.allocateDirect((int) Math.min(MIB, bytes));
    CRC32C crc = new CRC32C();
    for (long at = 0; at < bytes; crc.update(piece.flip())) {
      at += client.read(object, at, piece.clear(), ReadScope.forReader(30_000));
    }
    expect(crc.getValue(), bytes);
  }

  /**
   * Reads files of one size as a data loader does: on 16 threads, in pieces of 64 KiB, to their
   * ends.
   */
  void readAll(Path directory, List<String> keys, long bytes)
      throws IOException, InterruptedException {
    readAll(directory, keys, bytes, 16);
  }

  void readAll(Path directory, List<String> keys, long bytes, int threads)
      throws IOException, InterruptedException {
    long expected = bucket.checksum(bytes);
    Queue<String> left = new ConcurrentLinkedQueue<>(keys);
    Together.run(
        Thread.ofPlatform(),
        threads,
        _ -> {
          ByteBuffer piece = ByteBuffer.allocateDirect(64 << 10);
          for (String key = left.poll(); key != null; key = left.poll()) {
            CRC32C crc = new CRC32C();
            try (FileChannel in = FileChannel.open(directory.resolve(key))) {
              while (in.read(piece.clear()) >= 0) {
                crc.update(piece.flip());
              }
            }
            if (crc.getValue() != expected) {
              throw new IOException("the bytes of " + key + " are not the bucket's");
            }
          }
        });
  }

  static long checksum(Path file, long bytes) throws IOException {
    try (FileChannel in = FileChannel.open(file)) {
      return checksum(in, bytes);
    }
  }

  /** Reads in order, 1 MiB at a time. */
  private static long checksum(ReadableByteChannel in, long bytes) throws IOException {
    ByteBuffer piece = ByteBuffer.allocateDirect((int) MIB);
    CRC32C crc = new CRC32C();
    for (long at = 0; at < bytes; at += piece.position()) {
      if (in.read(piece.clear().limit((int) Math.min(MIB, bytes - at))) < 0) {
        throw new EOFException("the object ended at byte " + at + " of " + bytes);
      }
      crc.update(piece.flip());
    }
    return crc.getValue();
  }

  private void expect(long checksum, long bytes) throws IOException {
    if (checksum != bucket.checksum(bytes)) {
      throw new IOException("the " + bytes + " bytes that were read are not the bucket's");
    }
  }
}
