package io.blockring.client.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** The small values that travel with a read. */
class ReadValuesTest {
  private final ReadScope scope = ReadScope.forReader(600_000);
  private final ReadScope expired = ReadScope.forReader(-1);

  @Test
  void a_derived_scope_keeps_its_trace_and_holder() {
    Permits.Holder holder = new Permits.Holder("key", "host");
    ReadScope ahead = scope.heldBy(holder).ahead().until(7);
    assertThat(ahead.traceId()).isEqualTo(scope.traceId()).matches("[0-9a-f]{16}");
    assertThat(ahead.holder()).isEqualTo(holder);
    assertThat(ahead.deadlineNanos()).isEqualTo(7);
    assertThat(ahead.trafficClass()).isEqualTo(TrafficClass.READ_AHEAD);
    assertThat(scope.as(TrafficClass.MIRROR).ahead().trafficClass()).isEqualTo(TrafficClass.MIRROR);
    assertThat(scope.remainingMillis()).isBetween(300_000L, 600_000L);
    assertThat(expired.remainingMillis()).isZero();
  }

  @Test
  void labels_are_read_back_and_readers_come_first() {
    assertThat(TierName.values()).allMatch(tier -> TierName.of(tier.label()) == tier);
    assertThat(TrafficClass.values())
        .allMatch(one -> TrafficClass.of(one.label()) == one)
        .allMatch(one -> one.before(TrafficClass.READ) == TrafficClass.READ)
        .filteredOn(TrafficClass::isForReader)
        .containsExactly(TrafficClass.READ, TrafficClass.READ_AHEAD);
  }

  @Test
  void only_a_read_that_outlived_its_deadline_while_bytes_came_is_resumed() {
    ReadException late = new ReadException(ReadException.Kind.UNAVAILABLE, "late");
    assertThat(late.isResumable(expired, 1)).isTrue();
    assertThat(late.isResumable(expired, 0)).isFalse();
    assertThat(late.isResumable(scope, 1)).isFalse();
    assertThat(new ReadException(ReadException.Kind.CHANGED, "").isResumable(expired, 1)).isFalse();
  }

  @Test
  void a_note_is_added_once_and_keeps_the_culprit() {
    OriginException denied =
        OriginException.ofCredentials("expired", null).withNote("proxy").withNote("proxy");
    assertThat(denied).hasMessage("expired (proxy)");
    assertThat(denied.kind()).isEqualTo(OriginException.Kind.DENIED);
    assertThat(denied.isOfCredentials() && denied.isOfOrigin()).isTrue();
    OriginException own =
        OriginException.ofCaller(OriginException.Kind.THROTTLED, "", Duration.ofDays(1), null);
    assertThat(own.isOfCredentials() || own.isOfOrigin()).isFalse();
    assertThat(own.retryAfter()).hasDays(1);
  }

  @Test
  void an_object_shows_a_version_id_only_if_the_bucket_gave_one() {
    assertThat(object(Identity.parse("v:7"), 0).versionId()).isEqualTo("7");
    assertThat(object(Identity.parse("e:7"), 0).versionId()).isEmpty();
    assertThat(object(null, 0).version()).isNull();
    assertThat(object(null, 0).contentType()).isEqualTo("text/plain");
  }

  @Test
  void only_a_young_object_without_an_identity_is_waited_for() {
    assertThat(object(Identity.parse("e:7"), 0).pauseForIdentity(scope)).isFalse();
    assertThat(object(null, 21_000).pauseForIdentity(scope)).isFalse();
    assertThat(object(null, 0).pauseForIdentity(ReadScope.forReader(1_900))).isFalse();
    LockSupport.unpark(Thread.currentThread()); // This ends the pause at once.
    assertThat(object(null, -19_000).pauseForIdentity(scope)).isTrue();
    Thread.currentThread().interrupt();
    assertThat(object(null, 0).pauseForIdentity(scope)).isFalse();
    assertThat(Thread.interrupted()).isTrue();
  }

  private static OpenObject object(@Nullable Identity identity, long ageMillis) {
    return OpenObject.of(
        new VolumeInfo("v", Content.VOLUME, 4096, 1, Duration.ZERO),
        new ObjectName(Content.VOLUME, "k"),
        new ObjectMetadata(identity, 1, System.currentTimeMillis() - ageMillis, "", "text/plain"));
  }
}
