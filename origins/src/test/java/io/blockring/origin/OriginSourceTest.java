package io.blockring.origin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.read.Answer;
import io.blockring.client.read.OriginException;
import java.time.Duration;
import org.junit.jupiter.api.Test;

class OriginSourceTest {
  @Test
  void a_revoked_key_is_an_outage_and_a_policy_is_a_refusal() {
    assertThat(OriginSource.answer(OriginException.ofCredentials("revoked", null)))
        .isEqualTo(
            new Answer.OriginTrouble(OriginException.Kind.UNAVAILABLE, "revoked", Duration.ZERO));
    assertThat(OriginSource.answer(new OriginException(OriginException.Kind.DENIED, "policy")))
        .isEqualTo(new Answer.OriginTrouble(OriginException.Kind.DENIED, "policy", Duration.ZERO));
  }
}
