package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.wire.v1.Vote;
import org.junit.jupiter.api.Test;

class WitnessTest {
  private long micros;
  private final EvidenceClock clock = new EvidenceClock(() -> micros * 1_000, () -> 0);

  @Test
  void it_votes_for_another_roster_only_when_its_last_vote_has_ended() {
    Witness witness = new Witness(clock, false);
    assertThat(witness.vote("a", "old")).isEqualTo(Vote.GRANTED);
    micros += Witness.TERM - 1;
    assertThat(witness.vote("b", "new")).isEqualTo(Vote.REFUSED);
    micros++;
    assertThat(witness.vote("b", "new")).isEqualTo(Vote.GRANTED);
    assertThat(witness.vote("a", "old")).isEqualTo(Vote.REFUSED);
  }

  @Test
  void a_new_member_that_has_promised_nothing_also_waits_for_one_term() {
    Witness witness = new Witness(clock, false);
    witness.noteNewRoster();
    micros = Witness.TERM - 1;
    assertThat(witness.vote("a", "new")).isEqualTo(Vote.REFUSED);
    micros++;
    assertThat(witness.vote("a", "new")).isEqualTo(Vote.GRANTED);
  }

  @Test
  void a_fence_outlasts_the_last_grant_and_a_second_fence_needs_no_wait() {
    Witness witness = new Witness(clock, false);
    micros = Witness.FENCE;
    witness.vote("a", "roster");
    micros += 10;
    assertThat(witness.fence("a")).isEqualTo(Witness.TERM - 10);
    micros += Witness.TERM;
    witness.expire();
    assertThat(witness.vote("a", "roster")).isEqualTo(Vote.FENCED);
    assertThat(witness.vote("b", "roster")).isEqualTo(Vote.GRANTED);
    assertThat(witness.fence("a")).isZero();
    micros += Witness.FENCE;
    assertThat(witness.vote("a", "roster")).isEqualTo(Vote.GRANTED);
  }

  @Test
  void after_a_restart_it_keeps_the_promises_that_it_has_forgotten() {
    Witness witness = new Witness(clock, true);
    assertThat(witness.fence("a")).isEqualTo(Witness.TERM);
    micros = Witness.FENCE - 1;
    assertThat(witness.vote("b", "roster")).isEqualTo(Vote.REFUSED);
    micros++;
    assertThat(witness.vote("b", "roster")).isEqualTo(Vote.GRANTED);
  }
}
