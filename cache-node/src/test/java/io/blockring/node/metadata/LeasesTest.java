package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.metadata.Folder;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.wire.v1.OwnLease;
import io.blockring.wire.v1.RevocationRequest;
import io.blockring.wire.v1.Revoked;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** What a write waits for. Each wait moves the clock to its end. */
class LeasesTest {
  private static final VolumeId VOLUME = VolumeId.of("s3://data", "", 1 << 20, "auto");
  private static final Folder FOLDER = new Folder(VOLUME, "d/");

  private long micros = 77;
  private Runnable duringWait = () -> {};
  private final EvidenceClock clock =
      new EvidenceClock(() -> micros * 1_000, () -> 0) {
        @Override
        void sleepUntil(long end) {
          micros += Math.max(0, end - uptimeMicros());
        }

        @Override
        boolean await(CountDownLatch event, long end) {
          duringWait.run();
          sleepUntil(event.getCount() == 0 ? 0 : end);
          return event.getCount() == 0;
        }
      };
  private final MetadataCounters counters = new MetadataCounters();
  private Leases leases = new Leases(clock, counters, false);

  /** Returns how long the write of a holder has waited. */
  private long write(long holder, String key) throws InterruptedException {
    OwnLease.Builder own = OwnLease.newBuilder().setHolder(holder);
    own.getKeyBuilder().setVolumeId(VOLUME.toString()).setKey(key);
    long before = micros;
    leases.revoke(List.of(FOLDER), List.of(new ObjectName(VOLUME, key)), own.build());
    return micros - before;
  }

  /** The interrupt ends the wait for further revocations. */
  private void confirm(long ticket) {
    Thread.currentThread().interrupt();
    Revoked next =
        leases.await(RevocationRequest.newBuilder().setHolder(1).setTicket(ticket).build());
    assertThat(Thread.interrupted()).isTrue();
    assertThat(next.getFoldersList()).isEmpty();
  }

  @Test
  void a_write_waits_for_the_longest_lease_of_a_silent_holder() throws Exception {
    micros += 5;
    assertThat(leases.grant(1, FOLDER, 100, false)).isEqualTo(100);
    leases.grant(1, FOLDER, 10, false);
    leases.grant(2, FOLDER.parent(), 900, false);
    leases.expire();

    assertThat(write(0, "d/k")).isEqualTo(100);
    assertThat(write(0, "d/k")).isZero();
    assertThat(counters.leasesWaitedOut.sum()).isOne();
    assertThat(leases.grant(1, FOLDER, 100, false)).isEqualTo(100);
  }

  @Test
  void only_the_ticket_of_a_revocation_gives_its_lease_back() throws Exception {
    duringWait =
        () -> {
          Revoked revoked = leases.await(RevocationRequest.newBuilder().setHolder(1).build());
          assertThat(revoked.getFoldersList()).extracting("folder").containsExactly("d/");
          confirm(revoked.getTicket() + 1);
          assertThat(leases.grant(1, FOLDER, 100, false)).isZero();
          confirm(revoked.getTicket());
        };
    for (int round = 0; round < 2; round++) {
      assertThat(leases.grant(1, FOLDER, 100, false)).isEqualTo(100);
      assertThat(write(0, "d/k")).isZero();
    }
  }

  @Test
  void a_write_spares_leases_for_markers_and_its_own_on_the_folder_of_its_key() throws Exception {
    leases.grant(1, FOLDER, 100, false);
    leases.grant(2, FOLDER, 300, true);
    assertThat(List.of(write(1, "d/k"), write(1, "d/below/k"), write(1, "d/")))
        .containsExactly(0L, 100L, 200L);
  }

  @Test
  void a_restarted_owner_lets_its_old_leases_end() throws Exception {
    leases = new Leases(clock, counters, true);
    assertThat(List.of(write(0, "d/k"), write(0, "d/k"))).containsExactly(Leases.MAX_MICROS, 0L);
  }

  @Test
  void long_names_fill_the_table_sooner_and_ended_leases_make_room() {
    Folder heavy = new Folder(VOLUME, "x".repeat(99 * 200) + "/");
    for (int holder = 1; holder <= Leases.MAX_LEASES / 100; holder++) {
      assertThat(leases.grant(holder, heavy, holder, false)).isPositive();
    }
    assertThat(leases.grant(1, FOLDER, 9, false)).isZero();
    micros++;
    leases.expire();
    assertThat(List.of(leases.grant(-1, heavy, 9, false), leases.grant(1, FOLDER, 9, false)))
        .containsExactly(9L, 0L);
  }

  @Test
  void the_real_clock_waits_until_the_end_and_never_goes_back() throws Exception {
    EvidenceClock real = new EvidenceClock(System::nanoTime, () -> micros);
    real.sleepUntil(20_000);
    assertThat(real.uptimeMicros()).isGreaterThanOrEqualTo(20_000);
    assertThat(real.await(new CountDownLatch(1), 40_000)).isFalse();
    assertThat(real.uptimeMicros()).isGreaterThanOrEqualTo(40_000);
    assertThat(real.await(new CountDownLatch(0), 0)).isTrue();
    assertThat(real.now()).isEqualTo(77_000);
    micros = 0;
    assertThat(real.now()).isGreaterThan(77_000);
  }
}
