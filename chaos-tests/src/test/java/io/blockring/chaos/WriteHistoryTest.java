package io.blockring.chaos;

import static io.blockring.chaos.WriteHistory.Kind.LOST_WRITE;
import static io.blockring.chaos.WriteHistory.Kind.NEVER_TRUE;
import static io.blockring.chaos.WriteHistory.Kind.REFUSED_BUT_WRITTEN;
import static io.blockring.chaos.WriteHistory.Kind.STALE_AFTER_ACKNOWLEDGED_WRITE;
import static io.blockring.chaos.WriteHistory.Kind.STALE_AFTER_UNKNOWN_OUTCOME;
import static io.blockring.chaos.WriteHistory.Kind.WENT_BACK;
import static io.blockring.chaos.WriteHistory.Kind.WRONG_BYTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.chaos.WriteHistory.Anomaly;
import io.blockring.chaos.WriteHistory.Commit;
import io.blockring.chaos.WriteHistory.Kind;
import io.blockring.chaos.WriteHistory.Outcome;
import io.blockring.chaos.WriteHistory.Read;
import io.blockring.chaos.WriteHistory.Write;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The judge of the history checker finds each kind of anomaly, and allows every honest race. */
class WriteHistoryTest {
  private static final long MILLI = 1_000_000;
  private static final String KEY = "a/b/key";
  private static final Sight FIRST = new Sight(KEY, true, 1L, "first");
  private static final Sight SECOND = new Sight(KEY, true, 2L, "second");
  private static final Sight ABSENT = Sight.absent(KEY);
  private static final Sight OTHER = new Sight("a/other", true, 3L, "other");

  private final List<Commit> log = new ArrayList<>();
  private final List<Write> writes = new ArrayList<>();

  @Test
  void the_older_state_is_allowed_only_for_a_read_that_began_before_the_acknowledgement() {
    acknowledged(0, 10, 20, FIRST);
    acknowledged(100, 110, 120, SECOND);

    assertThat(kinds(read(120, 9000, FIRST))).isEmpty();
    assertThat(kinds(read(121, 122, FIRST))).containsExactly(STALE_AFTER_ACKNOWLEDGED_WRITE);
    assertThat(kinds(read(21, 22, ABSENT))).containsExactly(STALE_AFTER_ACKNOWLEDGED_WRITE);
  }

  @Test
  void a_size_alone_gives_an_older_version_away() {
    acknowledged(0, 10, 20, FIRST);
    acknowledged(100, 110, 120, SECOND);

    assertThat(kinds(read(130, 131, new Sight(KEY, true, 2L, null)))).isEmpty();
    assertThat(kinds(read(130, 131, new Sight(KEY, true, 1L, null))))
        .containsExactly(STALE_AFTER_ACKNOWLEDGED_WRITE);
  }

  @Test
  void a_deleted_key_must_not_show() {
    acknowledged(0, 10, 20, FIRST);
    acknowledged(100, 110, 120, ABSENT);

    assertThat(kinds(read(130, 131, ABSENT))).isEmpty();
    assertThat(kinds(read(130, 131, Sight.present(KEY))))
        .containsExactly(STALE_AFTER_ACKNOWLEDGED_WRITE);
  }

  @Test
  void the_order_of_the_commits_counts_and_not_that_of_the_acknowledgements() {
    acknowledged(0, 10, 90, FIRST);
    acknowledged(0, 20, 30, SECOND);

    assertThat(kinds(read(100, 101, SECOND))).isEmpty();
    assertThat(kinds(read(100, 101, FIRST))).containsExactly(STALE_AFTER_ACKNOWLEDGED_WRITE);
  }

  @Test
  void a_state_cannot_show_before_its_commit() {
    acknowledged(0, 10, 20, FIRST);

    assertThat(kinds(read(0, 10, FIRST))).isEmpty();
    assertThat(kinds(read(0, 9, FIRST))).containsExactly(NEVER_TRUE);
    assertThat(kinds(read(30, 31, new Sight(KEY, true, 2L, "first")))).containsExactly(NEVER_TRUE);
    assertThat(kinds(read(30, 31, Sight.present("nowhere/")))).containsExactly(NEVER_TRUE);
  }

  @Test
  void a_place_must_not_go_back_even_before_the_acknowledgement() {
    acknowledged(0, 10, 20, FIRST);
    acknowledged(100, 110, 900, SECOND);
    Read newer = read(200, 210, SECOND);

    assertThat(kinds(read(211, 212, FIRST), newer)).containsExactly(WENT_BACK);
    assertThat(kinds(newer, read(210, 212, FIRST))).isEmpty();
    assertThat(kinds(newer, new Read("node-3", "data", answer(211, 212, FIRST), null))).isEmpty();
  }

  @Test
  void an_absence_is_taken_for_the_oldest_one_that_is_allowed() {
    acknowledged(0, 10, 900, FIRST);
    acknowledged(0, 20, 900, ABSENT);

    assertThat(kinds(read(30, 31, ABSENT), read(32, 33, FIRST), read(34, 35, ABSENT))).isEmpty();
    assertThat(kinds(read(30, 31, FIRST), read(32, 33, ABSENT), read(34, 35, FIRST)))
        .containsExactly(WENT_BACK);
  }

  @Test
  void a_folder_comes_with_its_first_key_and_goes_with_its_last() {
    acknowledged(0, 10, 20, FIRST);
    acknowledged(0, 11, 20, OTHER);
    acknowledged(100, 110, 120, ABSENT);

    assertThat(kinds(read(30, 31, Sight.absent("a/b/")), read(130, 131, Sight.absent("a/"))))
        .containsExactly(STALE_AFTER_ACKNOWLEDGED_WRITE, STALE_AFTER_ACKNOWLEDGED_WRITE);
    assertThat(kinds(read(130, 131, Sight.present("a/"), Sight.absent("a/b/")))).isEmpty();
    assertThat(kinds(read(130, 131, Sight.present("a/b/"))))
        .containsExactly(STALE_AFTER_ACKNOWLEDGED_WRITE);
  }

  @Test
  void a_late_commit_with_an_unknown_outcome_must_show_after_the_grace() {
    acknowledged(0, 10, 20, FIRST);
    told(Outcome.UNKNOWN, 100, 200, SECOND);
    assertThat(kinds(read(9000, 9001, FIRST))).isEmpty();

    log.add(new Commit(SECOND, 5000 * MILLI));
    assertThat(kinds(read(7000, 7001, FIRST))).isEmpty();
    assertThat(kinds(read(7001, 7002, FIRST))).containsExactly(STALE_AFTER_UNKNOWN_OUTCOME);
  }

  @Test
  void a_commit_need_not_show_while_its_writer_waits() {
    acknowledged(0, 10, 60_000, FIRST);

    assertThat(kinds(read(50_000, 50_001, ABSENT))).isEmpty();
  }

  @Test
  void an_acknowledgement_needs_a_commit_during_the_write() {
    acknowledged(0, 10, 20, ABSENT);
    told(Outcome.ACKNOWLEDGED, 30, 40, ABSENT);
    told(Outcome.ACKNOWLEDGED, 30, 40, FIRST);
    acknowledged(50, 70, 60, SECOND);

    assertThat(kinds()).containsExactly(LOST_WRITE, LOST_WRITE, LOST_WRITE);
  }

  @Test
  void a_refused_write_must_not_reach_the_bucket() {
    told(Outcome.REFUSED, 0, 10, FIRST);
    told(Outcome.REFUSED, 0, 10, ABSENT);
    acknowledged(20, 30, 40, ABSENT);
    assertThat(kinds()).isEmpty();

    log.add(new Commit(FIRST, 50 * MILLI));
    assertThat(kinds()).containsExactly(REFUSED_BUT_WRITTEN);
  }

  @Test
  void wrong_bytes_are_an_anomaly_and_a_failed_read_is_none() {
    assertThat(kinds(read(0, 1), new Read("node-2", "data", answer(0, 1), "a mix")))
        .containsExactly(WRONG_BYTES);
  }

  @Test
  void an_anomaly_names_the_read_and_the_writes_around_it() {
    acknowledged(0, 10, 20, FIRST);
    acknowledged(100, 110, 120, SECOND);

    assertThat(judge(read(130, 140, FIRST)).getFirst().text())
        .isEqualTo(
            """
            request at node-2 (130 to 140) in /data shows a/b/key present with 1 bytes as first
              The bucket's log of a/b/key:
                0. at first absent
                1. 10 present with 1 bytes as first, by request at node-1 (0 to 20) ACKNOWLEDGED
                2. 110 present with 2 bytes as second, by request at node-1 (100 to 120) ACKNOWLEDGED\
            """);
  }

  private void acknowledged(long beganMillis, long commitMillis, long endedMillis, Sight state) {
    log.add(new Commit(state, commitMillis * MILLI));
    told(Outcome.ACKNOWLEDGED, beganMillis, endedMillis, state);
  }

  private void told(Outcome outcome, long beganMillis, long endedMillis, Sight state) {
    writes.add(new Write("node-1", answer(beganMillis, endedMillis, state), outcome, ""));
  }

  private static Read read(long beganMillis, long endedMillis, Sight... sights) {
    return new Read("node-2", "data", answer(beganMillis, endedMillis, sights), null);
  }

  private static Answer answer(long beganMillis, long endedMillis, Sight... sights) {
    return new Answer("request", beganMillis * MILLI, endedMillis * MILLI, List.of(sights));
  }

  private List<Anomaly> judge(Read... reads) {
    return WriteHistory.judge(log, writes, List.of(reads), nanos -> "" + nanos / MILLI);
  }

  private List<Kind> kinds(Read... reads) {
    return judge(reads).stream().map(Anomaly::kind).toList();
  }
}
