package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.metadata.Folder;
import io.blockring.client.names.VolumeId;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

class LeasesTest {
  private static final Folder FOLDER = new Folder(VolumeId.of("test", "", 1 << 20, "etag"), "run/");
  private static final long USUAL_MICROS = 2 * Leases.BRIEF_MICROS;

  @Test
  void leases_are_brief_only_while_a_write_follows_each_at_once() throws InterruptedException {
    AtomicLong nanos = new AtomicLong();
    Leases leases =
        new Leases(new EvidenceClock(nanos::get, () -> 0), new MetadataCounters(), false);
    List<Long> granted = new ArrayList<>();
    for (long millis : List.of(20, 20, 20, 20, 1_000, 20)) {
      granted.add(leases.grant(1, FOLDER, USUAL_MICROS) / Leases.BRIEF_MICROS);
      nanos.addAndGet(millis * 1_000_000);
      leases.revoke(List.of(FOLDER));
    }
    assertThat(granted).containsExactly(2L, 2L, 2L, 1L, 1L, 2L);
  }
}
