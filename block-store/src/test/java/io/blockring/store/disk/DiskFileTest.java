package io.blockring.store.disk;

import static io.blockring.store.disk.PageCache.dropPages;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.File;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermission;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskFileTest {
  private static final int BYTES = 1 << 20;

  @TempDir Path directory;

  private static ByteBuffer filled(int length, byte value) {
    ByteBuffer buffer = ByteBuffer.allocateDirect(length);
    while (buffer.hasRemaining()) {
      buffer.put(value);
    }
    return buffer.flip();
  }

  private DiskFile open() throws IOException {
    return DiskFile.open(directory.resolve("file"));
  }

  @Test
  void reads_what_was_written_and_stops_at_the_end() throws IOException {
    try (DiskFile file = open()) {
      file.write(filled(1000, (byte) 7), 500);
      ByteBuffer read = ByteBuffer.allocateDirect(2000);
      assertThat(file.read(read, 1000)).isEqualTo(500);
      assertThat(read.flip()).isEqualTo(filled(500, (byte) 7));
      assertThat(file.read(read.clear(), 9999)).isZero();
    }
  }

  @Test
  void detached_range_reads_as_zeros_and_the_rest_is_untouched() throws IOException {
    try (DiskFile file = open()) {
      file.write(filled(3 * BYTES, (byte) 7), 0);
      file.detach(BYTES, BYTES);
      ByteBuffer read = ByteBuffer.allocateDirect(BYTES);
      file.read(read, BYTES);
      assertThat(read.flip()).isEqualTo(filled(BYTES, (byte) 0));
      file.read(read.clear(), 2 * BYTES);
      assertThat(read.flip()).isEqualTo(filled(BYTES, (byte) 7));
      assertThat(file.size()).isEqualTo(3 * BYTES);
    }
  }

  @Test
  void a_range_is_detached_also_where_the_file_system_cannot_zero_it() throws IOException {
    Path tmpfs = Path.of("/dev/shm");
    assumeTrue(Files.isWritable(tmpfs));
    Path path = Files.createTempFile(tmpfs, "blockring", "");
    try (DiskFile file = DiskFile.open(path)) {
      file.write(filled(BYTES, (byte) 7), 0);

      file.detach(0, BYTES);

      ByteBuffer read = ByteBuffer.allocateDirect(BYTES);
      file.read(read, 0);
      assertThat(read.flip()).isEqualTo(filled(BYTES, (byte) 0));
    } finally {
      Files.delete(path);
    }
  }

  @Test
  void counting_and_mincore_agree_on_what_is_in_the_page_cache() throws IOException {
    try (DiskFile file = open()) {
      file.write(filled(BYTES, (byte) 1), 0);
      assertThat(file.isInPageCache(0, BYTES)).isTrue();
      assertThat(file.isCounted(0, BYTES)).isTrue();
      assertThat(file.isInPageCache(0, 2 * BYTES)).as("beyond the end").isFalse();
      assertThat(file.isCounted(0, 2 * BYTES)).isFalse();
    }
  }

  @Test
  void what_was_asked_for_ahead_is_there_once_it_was_read() throws IOException {
    try (DiskFile file = open()) {
      file.write(filled(BYTES, (byte) 1), 0);
      file.sync();
      dropPages(file);
      file.readAhead(0, BYTES);
      assertThat(file.read(ByteBuffer.allocateDirect(BYTES), 0)).isEqualTo(BYTES);
      assertThat(file.isInPageCache(0, BYTES)).isTrue();
      assertThat(file.isInPageCache(5000, BYTES - 5000)).isTrue();
    }
  }

  @Test
  void without_read_ahead_neither_a_read_nor_the_channel_brings_in_other_pages()
      throws IOException {
    try (DiskFile file = open()) {
      DiskFile.disableReadAhead(directory);
      file.write(filled(BYTES, (byte) 1), 0);
      file.sync();
      dropPages(file);
      int page = Kernel.PAGE_BYTES;
      assumeFalse(
          file.isCounted(page, 1) || file.isCounted(2L * page, 1), "the pages stay in memory here");
      file.read(ByteBuffer.allocateDirect(page), 0);
      assertThat(file.isCounted(page, 1)).isFalse();
      file.channel().read(ByteBuffer.allocateDirect(2 * page), 0);
      assertThat(file.isCounted(2L * page, 1)).isFalse();
    }
  }

  @Test
  void small_range_is_read_at_once_or_not_at_all() throws IOException {
    try (DiskFile file = open()) {
      file.write(filled(BYTES, (byte) 1), 0);
      ByteBuffer read = ByteBuffer.allocateDirect(4096);
      assertThat(file.readNonBlocking(read.clear(), 8192)).isTrue();
      assertThat(read).isEqualTo(filled(4096, (byte) 1));
      assertThat(file.readNonBlocking(read.clear(), BYTES - 1000)).isFalse();
      assertThat(read.position()).isZero();
    }
  }

  @Test
  void file_that_cannot_be_opened_is_named_with_the_reason() {
    Path missing = directory.resolve("missing/file");
    assertThatThrownBy(() -> DiskFile.open(missing))
        .isInstanceOf(KernelException.class)
        .hasMessageContaining(missing.toString())
        .hasMessageContaining("ENOENT");
  }

  @Test
  void new_file_is_readable_by_its_owner_only() throws IOException {
    open().close();
    assertThat(Files.getPosixFilePermissions(directory.resolve("file")))
        .containsExactlyInAnyOrder(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);
  }

  /** To begin at a huge page, a buffer takes 2 MiB that no budget counts. */
  @Test
  void buffers_for_small_blocks_are_aligned_only_for_direct_reads() {
    assertThat(Stream.generate(() -> DiskFile.newBlockBuffer(256 << 10)).limit(8))
        .allMatch(buffer -> buffer.alignmentOffset(0, 4096) == 0)
        .anyMatch(buffer -> buffer.alignmentOffset(0, 2 << 20) != 0);
  }

  @Test
  void direct_access_leaves_no_descriptor_behind() throws IOException {
    try (DiskFile file = open()) {
      file.writeDirect(DiskFile.newBlockBuffer(BYTES), 0);
      assertThat(file.read(DiskFile.newBlockBuffer(BYTES), 0, BYTES, true).limit())
          .isEqualTo(BYTES);
    }
    for (File descriptor : new File("/proc/self/fd").listFiles()) {
      assertThat(descriptor.getCanonicalPath()).doesNotStartWith(directory.toRealPath().toString());
    }
  }
}
