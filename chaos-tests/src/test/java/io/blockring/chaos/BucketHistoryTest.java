package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.demo.SampleFile;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The judge of the model test finds planted faults, and accepts what the promises allow. */
class BucketHistoryTest {
  private static final long MILLI = 1_000_000;
  private static final Duration FRESHNESS = Duration.ofSeconds(1);
  private static final String KEY = "a/b/key";
  private static final SampleFile FILE = SampleFile.ofBytes(KEY, 100, 1);
  private static final Sight FIRST = Sight.of(FILE);
  private static final Sight SECOND = Sight.of(FILE.withVersion(2));
  private static final Sight ABSENT = Sight.absent(KEY);

  private long nowMillis;
  private final BucketHistory history =
      new BucketHistory(
          List.of(FILE, SampleFile.ofBytes("a/other", 100, 1)), () -> nowMillis * MILLI);

  @Test
  void an_old_version_is_allowed_until_the_freshness_has_passed() {
    change(1000, 1100, SECOND);
    assertThat(broken(saw(2100, 9000, FIRST))).isEmpty();
    assertThat(broken(saw(2101, 2102, FIRST))).containsExactly("promise 1");
  }

  @Test
  void a_version_is_allowed_once_its_change_has_begun() {
    change(1000, 1100, SECOND);
    assertThat(broken(saw(0, 1000, SECOND))).isEmpty();
    assertThat(broken(saw(0, 999, SECOND))).containsExactly("promise 1");
  }

  @Test
  void what_was_never_true_is_a_fault() {
    assertThat(broken(saw(0, 1, ABSENT))).containsExactly("promise 1");
    assertThat(broken(saw(0, 1, Sight.present("unknown")))).containsExactly("promise 1");
    assertThat(broken(saw(0, 1, new Sight(KEY, true, 101L, FIRST.etag()))))
        .containsExactly("promise 1");
  }

  @Test
  void an_old_absence_is_a_fault() {
    change(1000, 1000, ABSENT);
    change(2000, 2000, SECOND);
    assertThat(broken(saw(3000, 3001, ABSENT))).isEmpty();
    assertThat(broken(saw(3001, 3002, ABSENT))).containsExactly("promise 1");
  }

  @Test
  void a_folder_goes_with_its_last_key() {
    change(1000, 1000, ABSENT);
    assertThat(broken(saw(3000, 3001, Sight.absent("a/b/"), Sight.present("a/")))).isEmpty();
    assertThat(broken(saw(3000, 3001, Sight.present("a/b/"), Sight.absent("a/"))))
        .containsExactly("promise 1", "promise 1");
  }

  @Test
  void going_back_is_a_fault_even_within_the_freshness() {
    change(1000, 1000, SECOND);
    change(1100, 1100, ABSENT);
    assertThat(broken(saw(1200, 1201, FIRST), saw(1202, 1203, SECOND), saw(1204, 1205, ABSENT)))
        .isEmpty();
    assertThat(broken(saw(1200, 1201, SECOND), saw(1202, 1203, FIRST)))
        .containsExactly("promise 4");
    assertThat(broken(saw(1200, 1201, ABSENT), saw(1202, 1203, Sight.present(KEY))))
        .containsExactly("promise 4");
  }

  @Test
  void an_absence_is_taken_for_the_oldest_one_that_is_allowed() {
    change(1000, 1000, ABSENT);
    change(1100, 1100, SECOND);
    change(1200, 1200, ABSENT);
    assertThat(broken(saw(1300, 1301, ABSENT), saw(1302, 1303, SECOND), saw(1304, 1305, ABSENT)))
        .isEmpty();
    assertThat(broken(saw(1300, 1301, SECOND), saw(1302, 1303, ABSENT), saw(1304, 1305, SECOND)))
        .containsExactly("promise 4");
    assertThat(broken(saw(2150, 2151, ABSENT), saw(2152, 2153, SECOND)))
        .containsExactly("promise 4");
  }

  @Test
  void a_kernel_may_be_late_by_as_much_as_the_request_took_that_it_repeats() {
    change(1000, 1000, SECOND);
    Answer slow = saw(900, 1400, FIRST);
    List<Answer> repeated = List.of(slow, saw(2400, 2401, FIRST));
    assertThat(history.judge(repeated, FRESHNESS, true).problems()).isEmpty();
    assertThat(history.judge(repeated, FRESHNESS, false).problems()).hasSize(1);
    assertThat(history.judge(List.of(slow, saw(2401, 2402, FIRST)), FRESHNESS, true).problems())
        .hasSize(1);
  }

  private void change(long beganMillis, long endedMillis, Sight next) {
    nowMillis = beganMillis;
    history.change(next, () -> nowMillis = endedMillis);
  }

  private static Answer saw(long beganMillis, long endedMillis, Sight... sights) {
    return new Answer("a request", beganMillis * MILLI, endedMillis * MILLI, List.of(sights));
  }

  private List<String> broken(Answer... answers) {
    return history.judge(List.of(answers), FRESHNESS, false).problems().stream()
        .map(problem -> problem.substring(0, problem.indexOf(':')))
        .toList();
  }
}
