package io.blockring.node.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.HostShare;
import io.blockring.node.config.MemoryPlan;
import io.blockring.node.config.Settings;
import io.blockring.node.config.SettingsException;
import io.blockring.wire.v1.Finding;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HostChecksTest {
  private static final HostShare SERVER = new HostShare(128, 2L << 40);
  private static final String VOLUME = "--volumes.m.origin.url=s3://models";

  @Test
  void the_defaults_hold_no_host_back() throws SettingsException {
    assertThat(heldBack(SERVER, SERVER, 4096, VOLUME)).isEmpty();
  }

  @Test
  void a_small_host_has_nothing_to_hold_back() throws SettingsException {
    HostShare small = new HostShare(8, 32L << 30);
    assertThat(heldBack(small, small, 64, "--limits.cpu=1", "--limits.bytesInFlight=64MiB"))
        .isEmpty();
  }

  @Test
  void each_low_setting_is_named_with_the_share_of_the_host() throws SettingsException {
    assertThat(
            heldBack(
                SERVER, SERVER, 256, "--limits.cpu=8", "--limits.bytesInFlight=256MiB", VOLUME))
        .satisfiesExactly(
            cpu -> assertThat(cpu).startsWith("limits.cpu allows threads for 8 ").endsWith(" 32"),
            bytes ->
                assertThat(bytes)
                    .matches("limits.bytesInFlight allows 256.*MiB in flight.* 4.*GiB"));
  }

  @Test
  void a_limit_of_memory_is_named_for_threads_and_buffers() throws SettingsException {
    assertThat(heldBack(SERVER, SERVER, 688, "--limits.memory=2GiB"))
        .hasSize(2)
        .allMatch(message -> message.startsWith("limits.memory allows"));
  }

  @Test
  void a_small_container_on_a_large_host_is_named() throws SettingsException {
    assertThat(heldBack(new HostShare(4, 8L << 30), SERVER, 256))
        .hasSize(2)
        .allMatch(message -> message.startsWith("the limit of the node's container"));
  }

  private static List<String> heldBack(
      HostShare seen, HostShare whole, long inFlightMib, String... flags) throws SettingsException {
    MemoryPlan plan = new MemoryPlan(0, 0, 0, 0, inFlightMib << 20);
    return HostChecks.heldBack(Settings.read(List.of(flags), Map.of(), _ -> {}), plan, seen, whole)
        .stream()
        .map(Finding::getMessage)
        .toList();
  }
}
