package io.blockring.demo;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.TierName;
import io.blockring.demo.DemoFiles.Entry;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DemoFilesTest {

  @Test
  void a_wrong_byte_or_a_short_read_stops_the_demo(@TempDir Path data) throws Exception {
    Files.write(data.resolve("a"), new byte[] {1, 2});
    DemoOptions options = new DemoOptions();
    options.directory = data;
    try (DemoOrigin origin = DemoOrigin.of(options, data)) {
      assertThat(read(origin, new byte[] {1, 2}).bytes()).isEqualTo(2);
      assertThatThrownBy(() -> read(origin, new byte[] {1, 3}))
          .hasMessageContaining("is not as in");
      assertThatThrownBy(() -> read(origin, new byte[] {1})).hasMessage("a ended at byte 1");
    }
  }

  private static CheckedReads.Pass read(DemoOrigin origin, byte[] answer) {
    S3Reader.Read read = new S3Reader.Read(TierName.SSD, ByteBuffer.wrap(answer), 1, 1);
    return new CheckedReads(System.out, origin).read((_, _, _) -> read, origin.files().entries());
  }

  @Test
  void leaves_out_what_is_too_large_and_what_is_empty() throws IOException {
    Entry small = new Entry("a", 40);
    Entry large = new Entry("b", 70);
    Entry empty = new Entry("c", 0);
    Entry rest = new Entry("d", 60);
    assertThat(DemoFiles.cut(List.of(small, large, empty, rest), 100, "/data"))
        .containsExactly(small, rest);
  }

  @Test
  void takes_at_most_1000_files() throws IOException {
    List<Entry> many = new ArrayList<>();
    for (int i = 0; i < 1_100; i++) {
      many.add(new Entry("file-" + i, 1));
    }
    assertThat(DemoFiles.cut(many, 100_000, "/data")).hasSize(1_000);
  }

  @Test
  void nothing_to_read_is_told_with_place_and_numbers() {
    assertThatThrownBy(() -> DemoFiles.cut(List.of(new Entry("a", 101)), 100, "/data"))
        .hasMessage("/data has 1 files, none between 1 and 100 bytes to read");
  }
}
