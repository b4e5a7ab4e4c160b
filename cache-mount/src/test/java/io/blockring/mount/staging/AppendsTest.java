package io.blockring.mount.staging;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.Host.Mode;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each append arrives once, and does not send a large object again. */
class AppendsTest extends TwoHosts {
  private static final int LARGE = 5 << 20;

  private static int append(Host host, String text) throws ErrnoException {
    return host.open(1, KEY, Mode.APPEND).write(text).close();
  }

  @ParameterizedTest
  @ValueSource(ints = {LARGE - 1, LARGE, LARGE + 1})
  void an_append_sends_at_most_its_bytes_and_5_mib(int size) throws Exception {
    append(there, "x".repeat(size));
    bucket.sentBytes.set(0);

    assertThat(append(here, "ab")).isZero();
    assertThat(bucket.sentBytes).hasValue(size < LARGE ? size + 2L : 2L);
    assertThat(bucket.text(KEY).substring(size - 1)).isEqualTo("xab");
  }

  @ParameterizedTest
  @CsvSource({"1, true, ''", "1, true, c", LARGE + ", true, c", LARGE + ", false, c"})
  void an_append_without_an_answer_arrives_once_below_that_of_another_host(
      int size, boolean copiesParts, String later) throws Exception {
    bucket.copiesParts = copiesParts;
    append(there, "x".repeat(size));
    bucket.fault = Fault.ANSWER_LOST;
    append(here, "a");
    bucket.fault = Fault.NONE;
    assertThat(append(there, "b")).isZero();
    here.restart(false);

    assertThat(append(here, later)).isZero();
    assertThat(bucket.text(KEY).substring(size - 1)).isEqualTo("xab" + later);
  }

  @Test
  void a_log_above_64_mib_is_published_while_it_is_open() throws Exception {
    Host.Handle log = here.open(1, KEY, Mode.APPEND);
    for (int i = 0; i < 13; i++) {
      log.write("\0".repeat(LARGE));
    }
    here.journal.publishLogs();

    assertThat(bucket.text(KEY).length()).isEqualTo(13 * LARGE);
  }

  @Test
  void a_log_that_was_emptied_is_still_published() throws Exception {
    here.open(1, KEY, Mode.TRUNCATE);
    here.open(1, KEY, Mode.APPEND).write("\0");
    here.journal.publishLogs();

    assertThat(bucket.text(KEY)).isEqualTo("\0");
  }

  @ParameterizedTest
  @CsvSource({"APPEND, " + KEY, "IN_PLACE, " + KEY, "TRUNCATE, ''"})
  void a_file_keeps_its_properties_unless_it_is_written_anew(Mode mode, String kept)
      throws Exception {
    append(there, "a");
    here.open(1, KEY, mode).write("b").close();

    assertThat(bucket.lastCommit.getPropertiesOf()).isEqualTo(kept);
  }
}
