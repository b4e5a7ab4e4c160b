package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginRequest;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFile;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * An owner that stops for seconds, with all its connections open, costs nobody an error; only who
 * reads through that very node waits until it goes on.
 */
@OnSharedStage
@Tag("long")
class PausedPeerIT {
  private static final String INJECTED = "node-3 (half of all blocks): SIGSTOP, then SIGCONT";
  private static final int READERS = 64;
  private static final int BLOCK_BYTES = 1 << 20;
  private static final int BLOCKS = 64;
  private static final int MAX_ROUNDS = 6;

  /** Each reader reads this many blocks, and begins at another block than the reader before it. */
  private static final int BLOCKS_EACH = 16;

  @Test
  void others_answer_for_an_owner_that_is_stopped(Stage stage) throws Exception {
    LocalNode victim = stage.node(3);
    try (Scenario scenario = Scenario.on(stage, "PausedPeer", INJECTED)) {
      // Longer than it takes the others to see that it does not answer.
      scenario.lasts(8);
      Outcome outcome = scenario.play(new Fault(victim::pause, victim::resume));
      assertThat(outcome.hitErrors()).as("errors of hits").isEmpty();
      assertThat(outcome.coldErrors()).as("errors of fills").isEmpty();
      assertThat(outcome.bytesRatio()).as("bytes from the bucket").isLessThan(2);
      assertThat(outcome.longestWait(scenario.readersBeside(victim)))
          .isLessThan(Duration.ofSeconds(15));
      assertThat(outcome.longestWait()).isLessThan(Duration.ofSeconds(30));
    } finally {
      victim.resume();
    }
  }

  /**
   * Nor does the bucket notice, also when the owner goes on and finds what it was asked meanwhile.
   * How long a read waits is printed only: it says as much of the machine as of the cluster.
   *
   * <p>A node that gets no processor for 1.5 s counts as stopped too, and the other node then
   * fetches its blocks. That happens in some rounds on a busy machine. A fault would show in every
   * round.
   */
  @Test
  void readers_of_a_cold_file_go_past_an_owner_that_is_stopped(Stage stage) throws Exception {
    for (int round = 1; timesFetched(stage, "PausedPeer/cold-" + round) > 1.05; round++) {
      assertThat(round).as("rounds in which blocks were fetched again").isLessThan(MAX_ROUNDS);
    }
  }

  /** Has a cold file read while node-3 is stopped. Returns the bucket's bytes over the file's. */
  private static double timesFetched(Stage stage, String key) throws Exception {
    SampleFile file = SampleFile.ofBytes(key, (long) BLOCKS * BLOCK_BYTES, 1);
    stage.bucket().putAll("", List.of(file), _ -> {});
    LocalNode victim = stage.node(3);
    List<RangeReader> readers = new ArrayList<>(stage.s3Readers(Stage.VOLUME).subList(0, 2));
    readers.add(new JavaReads(stage.nodes(), Stage.VOLUME));
    RepeatedRequests repeated =
        RepeatedRequests.at(stage.bucket().proxy(), OriginRequest::toString);
    OriginTraffic before = stage.settledTraffic();
    Duration longest;
    victim.pause();
    try {
      longest = readAll(readers, file);
    } finally {
      victim.resume();
    }
    stage.awaitOneRing();
    long asked = stage.settledTraffic().since(before).bytes(Operation.GET);
    stage.bucket().proxy().heal();
    System.out.printf(
        "PausedPeer: %d readers of a cold file waited %d ms at most for 1 MiB; the bucket gave %.3f"
            + " times its bytes; asked for again: %s%n",
        READERS, longest.toMillis(), (double) asked / file.size(), repeated.lines());
    for (RangeReader reader : readers) {
      reader.close();
      assertThat(reader.findings().wrong()).as("wrong bytes").isEmpty();
      assertThat(reader.findings().errors()).as("errors").isEmpty();
    }
    assertThat(asked)
        .as("at most once for each node that runs")
        .isLessThanOrEqualTo(2 * file.size());
    return (double) asked / file.size();
  }

  /** All at once; returns how long the longest read of a block took. */
  private static Duration readAll(List<RangeReader> readers, SampleFile file) throws Exception {
    List<Future<Long>> longest = new ArrayList<>();
    try (ExecutorService threads = Executors.newFixedThreadPool(READERS)) {
      for (int i = 0; i < READERS; i++) {
        RangeReader reader = readers.get(i % readers.size());
        int first = i;
        longest.add(threads.submit(() -> readPart(reader, file, first)));
      }
    }
    long nanos = 0;
    for (Future<Long> one : longest) {
      nanos = Math.max(nanos, one.get());
    }
    return Duration.ofNanos(nanos);
  }

  private static long readPart(RangeReader reader, SampleFile file, int first) {
    long longest = 0;
    for (int i = 0; i < BLOCKS_EACH; i++) {
      long start = System.nanoTime();
      reader.read(file, (long) ((first + i) % BLOCKS) * BLOCK_BYTES, BLOCK_BYTES);
      longest = Math.max(longest, System.nanoTime() - start);
    }
    return longest;
  }
}
