package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.Await;
import io.blockring.demo.LocalNode;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Bits that turn over between an owner and its reader are found by the reader, which asks again or
 * elsewhere: no wrong byte, no error.
 */
@OnSharedStage
@Tag("long")
class FlippedWireBitsIT {
  private static final String NAME = "FlippedWireBits";
  private static final String INJECTED =
      "node-3 (half of all blocks): a bit in 500 kB of its block port's replies turns over";
  private static final int EVERY_BYTES = 500_000;

  @Test
  void a_bit_that_turns_over_on_the_wire_reaches_nobody(Stage stage) throws Exception {
    Toxiproxy toxiproxy = Scenario.toxiproxyOf(stage, NAME, INJECTED);
    LocalNode victim = stage.node(3);
    String blocks = victim.host().bound() + ":" + victim.ports().blocks();
    try (Scenario scenario = Scenario.on(stage, NAME, INJECTED);
        BitFlipper flipper =
            BitFlipper.before(
                new InetSocketAddress(victim.host().bound(), victim.ports().blocks()),
                EVERY_BYTES,
                scenario.choices())) {
      Outcome outcome =
          scenario.play(
              new Fault(
                  () -> toxiproxy.redirect(Links.blocks(victim), flipper.address()),
                  () -> {
                    // A busy machine sends few bytes, and a flip may hit a reply that nobody reads.
                    Await.until(
                        "a cell does not match its checksum",
                        Duration.ofMinutes(2),
                        () ->
                            mismatches(stage) > 0
                                ? null
                                : flipper.flips() + " bits have turned over");
                    toxiproxy.redirect(Links.blocks(victim), blocks);
                  }));
      System.out.println(NAME + ": bits turned over: " + flipper.flips());
      assertThat(flipper.flips()).isPositive();
      assertThat(outcome.hitErrors()).as("errors of hits").isEmpty();
      assertThat(outcome.coldErrors()).as("errors of fills").isEmpty();
      assertThat(outcome.longestWait()).isLessThan(Duration.ofSeconds(30));
    } finally {
      toxiproxy.redirect(Links.blocks(victim), blocks);
    }
  }

  private static double mismatches(Stage stage) throws IOException, InterruptedException {
    double all = 0;
    for (int node = 1; node <= stage.nodes().size(); node++) {
      all += stage.metric(node, "blockring_peer_checksum_mismatches_total");
    }
    return all;
  }
}
