package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.flow.HostShare;
import io.blockring.client.units.ByteSize;
import java.util.List;
import org.junit.jupiter.api.Test;

class MemoryPlanTest {
  private static final long MIB = 1 << 20;
  private static final long TWO_TIB = 2 << 20;

  @Test
  void the_blocks_get_their_share_of_the_host() throws StartException {
    assertThat(blocks(divide("auto", "auto", "auto", 24_000, 6_000))).containsExactly(256L, 256L);
    MemoryPlan large = divide("auto", "auto", "auto", TWO_TIB, 16_384);
    assertThat(blocks(large)).containsExactly(4096L, 4096L);
    assertThat(large.totalBytes()).isLessThan(TWO_TIB * MIB / 64);
  }

  @Test
  void a_small_container_is_lived_in_with_a_quarter_left_to_the_page_cache() throws StartException {
    assertThat(blocks(divide("auto", "auto", "auto", 1024, 256))).containsExactly(176L, 176L);
    assertThat(blocks(divide("auto", "auto", "auto", 512, 128))).containsExactly(48L, 48L);
  }

  @Test
  void what_is_given_is_taken_and_the_other_gets_the_rest() throws StartException {
    assertThat(blocks(divide("400MiB", "0", "auto", 4096, 128))).containsExactly(0L, 112L);
    assertThat(blocks(divide("400MiB", "auto", "64MiB", 4096, 128))).containsExactly(48L, 64L);
    assertThat(blocks(divide("8GiB", "4GiB", "2GiB", 100, 512))).containsExactly(4096L, 2048L);
  }

  @Test
  void more_bytes_in_flight_need_no_second_setting() throws StartException {
    assertThat(blocks(divide("auto", "auto", "2GiB", 24_000, 6_000))).containsExactly(256L, 2048L);
  }

  @Test
  void a_limit_on_a_large_host_cuts_the_heap_unless_the_operator_chose_it() throws StartException {
    MemoryPlan plan = plan("4GiB", "auto", "auto", TWO_TIB, 16_384, false).requireFit();
    assertThat(plan.heapBytes()).isEqualTo(1024 * MIB);
    assertThat(plan.totalBytes()).isEqualTo(4096 * MIB);
    assertThat(plan("1GiB", "auto", "auto", TWO_TIB, 16_384, false).requireFit().totalBytes())
        .isEqualTo(1024 * MIB);
    assertThatThrownBy(() -> divide("4GiB", "auto", "auto", TWO_TIB, 16_384))
        .hasMessageContaining("limits.memory 4GiB is too little: heap 16GiB");
  }

  @Test
  void the_index_leaves_a_small_heap_room_to_work() throws StartException {
    assertThat(divide("auto", "auto", "auto", 512, 128).indexBytes()).isEqualTo(32 * MIB);
    assertThat(divide("auto", "auto", "auto", 24_000, 6_000).indexBytes()).isEqualTo(3_000 * MIB);
    assertThat(plan("4GiB", "auto", "auto", TWO_TIB, 16_384, false).indexBytes())
        .isEqualTo(512 * MIB);
  }

  @Test
  void a_percentage_is_one_of_the_host_or_of_the_limit() throws StartException {
    assertThat(divide("50%", "10%", "auto", 2000, 128))
        .isEqualTo(divide("1000MiB", "100MiB", "auto", 1, 128));
    assertThat(blocks(divide("auto", "10%", "auto", 24_000, 328))).containsExactly(100L, 256L);
  }

  @Test
  void what_does_not_fit_is_told_with_the_arithmetic() {
    assertThatThrownBy(() -> divide("400MiB", "256MiB", "auto", 4096, 128))
        .isInstanceOf(StartException.class)
        .hasMessage(
            "limits.memory 400MiB is too little: heap 128MiB (-Xmx, in BLOCKRING_JAVA_OPTIONS) +"
                + " 160MiB for the rest of the JVM + memory.size 256MiB + limits.bytesInFlight"
                + " 16MiB = 560MiB");
    assertThatThrownBy(() -> divide("auto", "auto", "auto", 512, 384))
        .hasMessageContaining("limits.memory 384MiB is too little: heap 384MiB");
    assertThatThrownBy(() -> divide("auto", "auto", "15MiB", 4096, 128))
        .hasMessageContaining("limits.bytesInFlight 15MiB is below 16MiB");
  }

  /** Returns the kept MiB, and the MiB in flight. */
  private static List<Long> blocks(MemoryPlan plan) {
    return List.of(plan.keptBytes() / MIB, plan.inFlightBytes() / MIB);
  }

  private static MemoryPlan divide(
      String memory, String size, String inFlight, long hostMib, long heapMib)
      throws StartException {
    return plan(memory, size, inFlight, hostMib, heapMib, true).requireFit();
  }

  private static MemoryPlan plan(
      String memory,
      String size,
      String inFlight,
      long hostMib,
      long heapMib,
      boolean isHeapGiven) {
    LimitSettings limits =
        new LimitSettings(
            Amount.parse(memory), Amount.parse(inFlight), 0, 100, ByteSize.parse("1GiB"));
    return MemoryPlan.divide(
        limits,
        new NodeSettings.Memory(Amount.parse(size)),
        new HostShare(hostMib == TWO_TIB ? 128 : 2, hostMib * MIB),
        heapMib * MIB,
        isHeapGiven);
  }
}
