package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class HandoffRateTest {
  private static final Amount AUTO = Amount.parse("auto");

  @TempDir Path link;

  private void describe(String kind, String megabits) throws IOException {
    Files.createDirectories(link.resolve(kind));
    Files.writeString(link.resolve("speed"), megabits + "\n");
  }

  @Test
  void eight_disks_behind_100_gigabits_drain_49_terabytes_in_little_over_two_hours()
      throws IOException {
    describe("device", "100000");

    assertThat(Duration.ofSeconds(49_000_000_000_000L / HandoffRate.of(AUTO, 8, link)))
        .isBetween(Duration.ofMinutes(125), Duration.ofMinutes(135));
    assertThat(HandoffRate.of(AUTO, 2, link)).as("two disks are the limit").isEqualTo(2L << 30);
  }

  @Test
  void a_slow_link_keeps_half_for_readers_unless_the_setting_says_otherwise() throws IOException {
    describe("bonding", "2000");

    assertThat(HandoffRate.of(AUTO, 8, link)).isEqualTo(125_000_000);
    assertThat(HandoffRate.of(Amount.parse("80%"), 8, link)).isEqualTo(200_000_000);
    assertThat(HandoffRate.of(Amount.parse("1GB"), 8, link)).isEqualTo(1_000_000_000);
  }

  @Test
  void only_the_disks_count_when_the_link_is_virtual_or_does_not_say() throws IOException {
    describe("queues", "10000");
    assertThat(HandoffRate.of(AUTO, 8, link)).isEqualTo(8L << 30);
    describe("device", "-1");
    assertThat(HandoffRate.of(AUTO, 8, link)).isEqualTo(8L << 30);
    assertThat(HandoffRate.of(AUTO, 8, null)).isEqualTo(8L << 30);
  }
}
