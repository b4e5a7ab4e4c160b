package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class CellChecksumsTest {
  @Test
  void any_range_has_the_checksum_of_its_bytes() {
    Random random = new Random(54);
    byte[] block = new byte[100_001];
    random.nextBytes(block);
    CellChecksums cells = new CellChecksums(block.length);
    for (int round = 0; round < 500; round++) {
      int offset = random.nextBoolean() ? 4096 * random.nextInt(24) : random.nextInt(block.length);
      int length = random.nextInt(block.length - offset + 1);
      CRC32C expected = new CRC32C();
      expected.update(block, offset, length);
      assertThat(cells.ofRange(offset, ByteBuffer.wrap(block, offset, length)))
          .as("bytes %d+%d", offset, length)
          .isEqualTo((int) expected.getValue());
    }
  }

  @Test
  void a_cell_is_computed_once() {
    CellChecksums cells = new CellChecksums(8192);
    ByteBuffer block = ByteBuffer.allocate(8192);
    int first = cells.ofRange(0, block);
    assertThat(cells.ofRange(0, block.put(5000, (byte) 1))).isEqualTo(first);
  }
}
