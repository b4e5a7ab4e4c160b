package io.blockring.mount.staging;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Random;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which files are logs, and which may replace the object of another writer. */
class ChangesTest {

  private final Changes changes = new Changes(0);

  @BeforeEach
  void create() {
    changes.created(false, true);
  }

  @Test
  void a_file_may_replace_another_exactly_when_it_has_no_hole() throws Exception {
    Random random = new Random(58);
    BitSet written = new BitSet();
    int size = 0;
    for (int step = 0; step < 3_000; step++) {
      int at = random.nextInt(8);
      int length = random.nextInt(4);
      if (length == 0) {
        changes.resized(at);
        written.clear(at, 99);
        size = at;
      } else {
        changes.write(at, ByteBuffer.allocate(length), false, size);
        written.set(at, at + length);
        size = Math.max(size, at + length);
      }
      assertThat(changes.mayReplace(size))
          .as("step %d", step)
          .isEqualTo(written.cardinality() == size);
    }
  }

  @Test
  void the_next_daemon_takes_a_file_with_a_skipped_byte_for_one_with_holes() throws Exception {
    write(0, "a", 0);
    write(1, "b", 1);
    assertThat(new Changes("" + changes).mayReplace(2)).isTrue();
    write(3, "d", 2);
    write(2, "c", 4);
    assertThat(new Changes("" + changes).mayReplace(4)).isFalse();
  }

  @Test
  void text_is_a_log_from_its_first_line_until_its_first_other_byte() throws Exception {
    assertThat(write(0, "a é\b\t", 0)).isFalse();
    assertThat(changes.isLog()).isFalse();
    assertThat(write(5, "\r", 5)).isTrue();
    assertThat(write(5, "\r", 6)).as("a write that is sent again").isFalse();
    assertThat(changes.isLog()).isTrue();
    assertThat(write(6, "\37", 6)).isTrue();
    assertThat(changes.isLog()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    "5, 5, true",
    "3, 5, false",
    "6, 5, false",
    "67108862, 67108862, true",
    "67108863, 67108863, false"
  })
  void a_log_only_grows_and_stays_below_64_mib(long offset, long size, boolean isLog) {
    write(offset, "\n", size);
    assertThat(changes.isLog()).isEqualTo(isLog);
  }

  @Test
  void text_that_is_opened_again_stays_a_log_only_beside_its_first_writer() throws Exception {
    write(0, "\n", 0);
    changes.reopened(true);
    assertThat(changes.isLog()).isTrue();
    changes.reopened(false);
    assertThat(changes.isLog()).isFalse();
  }

  @Test
  void a_commit_of_a_part_makes_the_rest_an_append_only_if_it_was_appended() throws Exception {
    write(0, "\n", 0);
    changes.savedUpTo(1);
    assertThat(changes.isAppend()).isFalse();
    changes.write(1, ByteBuffer.allocate(4), true, 1);
    changes.savedUpTo(2);
    assertThat(changes.isAppend()).isTrue();
    changes.mergeWith(10);
    changes.saved(3);
    assertThat(changes.savedEnd()).isEqualTo(3);
    assertThat(changes.objectSize(5)).isEqualTo(13);
  }

  private boolean write(long offset, String text, long size) {
    return changes.write(offset, ISO_8859_1.encode(text), false, size);
  }
}
