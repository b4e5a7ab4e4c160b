package io.blockring.node.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Digest;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.TierName;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.read.fill.FakeStore;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.BlockOfferReply.Outcome;
import io.blockring.wire.v1.OfferedBlock;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a receiver says when it cannot take a block just now, and when it cannot at all. */
class TakeoverTest {
  private static final Duration SOON = Duration.ofSeconds(60);
  private static final int LENGTH = 5_000;

  @TempDir Path folder;
  private final Collection<ControlAddress> seeds = new CopyOnWriteArrayList<>();
  private final FakeStore store = new FakeStore();
  private final AtomicInteger reads = new AtomicInteger();
  private final CountDownLatch gate = new CountDownLatch(1);
  private final ExecutorService previousOwners = Executors.newVirtualThreadPerTaskExecutor();
  private HandoffNode previousOwner;
  private HandoffNode receiver;

  @BeforeEach
  void start() throws Exception {
    previousOwner = new HandoffNode(HandoffNode.Plan.of("a", 0), folder, seeds);
    receiver = new HandoffNode(HandoffNode.Plan.of("b", 10), folder, seeds);
    Eventually.within(
        SOON,
        () -> receiver.cluster.view().member("a").map(Member::isAsked).orElse(false),
        receiver.cluster::view);
  }

  @AfterEach
  void stop() throws Exception {
    gate.countDown();
    previousOwners.close();
    previousOwner.close();
    receiver.close();
  }

  @Test
  void disks_that_are_behind_are_waited_for() throws Exception {
    Takeover takeover = takeover(SOON);
    store.isBehind = true;
    Future<BlockOfferReply> answer = offer(takeover, 1);
    gate.countDown();
    assertThat(store.contains(ControlWire.key(block(1)))).isFalse();
    store.isBehind = false;
    assertThat(answer.get().getOutcomesList()).containsExactly(Outcome.MOVED);
  }

  @Test
  void only_a_store_that_takes_none_is_not_to_be_asked_again() throws Exception {
    gate.countDown();
    Takeover takeover = takeover(Duration.ofMillis(200));
    store.isBehind = true;
    assertThat(offer(takeover, 1).get().getOutcomesList()).containsExactly(Outcome.FAILED);
    store.isBehind = false;
    store.isRefusing = true;
    assertThat(offer(takeover, 1).get().getOutcomesList()).containsExactly(Outcome.REFUSED);
  }

  @Test
  void a_write_that_no_queue_had_room_for_is_tried_again() throws Exception {
    CompletableFuture<Boolean> first = new CompletableFuture<>();
    store.disk = first;
    gate.countDown();
    Future<BlockOfferReply> answer = offer(takeover(SOON), 1);
    Eventually.within(SOON, () -> store.commits.get() == 1, store.commits::get);
    store.disk = CompletableFuture.completedFuture(true);
    first.complete(false);
    assertThat(answer.get().getOutcomesList()).containsExactly(Outcome.MOVED);
    assertThat(reads).as("it has the bytes").hasValue(1);
  }

  @Test
  void an_offer_that_has_no_turn_is_sent_away_while_there_is_time_for_others() throws Exception {
    Takeover takeover = takeover(Duration.ofSeconds(3));
    List<Future<BlockOfferReply>> working = new ArrayList<>();
    for (int number = 0; number < 8; number++) {
      working.add(offer(takeover, number));
    }
    Eventually.within(SOON, () -> reads.get() == 8, reads::get);
    BlockOfferReply late = offer(takeover, 8).get(SOON.toSeconds(), TimeUnit.SECONDS);
    assertThat(late.getOutcomesList()).containsExactly(Outcome.FAILED);
    assertThat(late.getReason()).contains("8 other offers were worked on");
    gate.countDown();
    for (Future<BlockOfferReply> answer : working) {
      assertThat(answer.get().getOutcomesList()).containsExactly(Outcome.MOVED);
    }
  }

  private Future<BlockOfferReply> offer(Takeover takeover, int number) {
    return previousOwners.submit(() -> takeover.take("a", List.of(block(number))));
  }

  private static OfferedBlock block(int number) {
    long volume = HandoffNode.VOLUME.digest().high();
    return ControlWire.offered(new BlockKey(Digest.of("version", "k" + number), 0))
        .setLength(LENGTH)
        .setPlacementHash(number)
        .setVolume(volume)
        .build();
  }

  /** Its previous owner has every block, and gives them after the gate. */
  private Takeover takeover(Duration timeout) {
    return new Takeover(
        receiver.cluster,
        store,
        HandoffNode::volumes,
        (from, key, length, sink, scope) -> {
          reads.incrementAndGet();
          awaitGate();
          ByteBuffer room = sink.claim(length);
          sink.commit(room.remaining(), TierName.SSD);
          return new Answer.Complete();
        },
        new ByteBudget(16L * HandoffNode.BLOCK_BYTES, HandoffNode.BLOCK_BYTES),
        new LongAdder(),
        timeout);
  }

  private void awaitGate() {
    try {
      gate.await();
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
