package io.blockring.benchmarks.installed;

import io.blockring.client.api.Blockring;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * A job that reads whole files with single calls of the Java API, until it is stopped. It runs on a
 * release's jars.
 */
public final class BulkReader {
  static final String CONNECTED = "connected";
  static final String READ = "read a file";
  static final String FAILED = "failed: ";

  private BulkReader() {}

  /**
   * Arguments: the nodes, the CRC32C that each file has, and the paths. Each path gets a thread.
   */
  public static void main(String[] arguments) throws Exception {
    Path etc = Path.of("/etc/blockring");
    try (Blockring cache =
        Blockring.connect(
            arguments[0],
            etc.resolve("reader.pem"),
            etc.resolve("reader-key.pem"),
            etc.resolve("ca.pem"))) {
      IO.readln(CONNECTED + "\n");
      Together.run(
          Thread.ofPlatform(),
          arguments.length - 2,
          thread -> read(cache, arguments[2 + thread], Long.parseLong(arguments[1])));
    }
  }

  private static void read(Blockring cache, String path, long checksum) {
    ByteBuffer whole = ByteBuffer.allocateDirect(BusyRow.FILE_BYTES);
    while (true) {
      try {
        cache.open(path).read(whole.clear(), 0);
        CRC32C crc = new CRC32C();
        crc.update(whole.flip());
        System.out.println(crc.getValue() == checksum ? READ : FAILED + "wrong bytes in " + path);
      } catch (IOException e) {
        System.out.println(FAILED + e);
      }
    }
  }
}
