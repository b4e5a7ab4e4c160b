package io.blockring.node.cluster.handoff;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.cluster.membership.Member;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.store.BlockLease;
import io.blockring.store.BlockStore.KeepAction;
import io.blockring.store.BlockStore.Reservation;
import io.blockring.store.BlockWalk;
import io.blockring.store.BlockWalk.KeptBlock;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.HandoffProgress;
import io.blockring.wire.v1.HandoffProgress.Phase;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Blocks move between nodes with real stores and ports, and none of them is lost. */
class HandoffTest {
  private static final Duration SOON = Duration.ofSeconds(90);
  private static final int LARGE = 1_300_000;
  private static final int SMALL = 9_000;

  @TempDir Path folder;
  private final Collection<ControlAddress> seeds = new CopyOnWriteArrayList<>();
  private final List<HandoffNode> nodes = new ArrayList<>();

  /** A block of its own version. */
  private record Block(Version version) {
    static Block of(int number) {
      return of(number % 4 == 3 ? HandoffNode.PACKING : HandoffNode.VOLUME, number);
    }

    static Block of(VolumeId volume, int number) {
      int size = number % 4 == 1 ? SMALL + number : LARGE + number;
      return new Block(
          new Version(
              new ObjectName(volume, "k" + number),
              new Identity(Identity.Kind.ETAG, "\"e\""),
              size,
              HandoffNode.BLOCK_BYTES));
    }

    ByteBuffer bytes() {
      ByteBuffer bytes = ByteBuffer.allocateDirect((int) version.size());
      boolean isPacking = version.name().volume().equals(HandoffNode.PACKING);
      for (int i = 0; bytes.remaining() >= Long.BYTES; i++) {
        bytes.putLong(isPacking ? i / 90 : version.digest().low() * (i + 1));
      }
      return bytes.clear();
    }

    long hash() {
      return version.placement().hash(0);
    }

    void putInto(HandoffNode node) throws Exception {
      try (Reservation room =
          Objects.requireNonNull(
              node.store.reserve(
                  version.block(0), version.name().volume(), hash(), (int) version.size()))) {
        assertThat(room.commit(bytes()).get(60, TimeUnit.SECONDS)).isTrue();
      }
    }

    boolean isAt(HandoffNode node) {
      return node.store.contains(version.block(0));
    }

    boolean isCopyAt(HandoffNode node) {
      return node.store.isCopy(version.block(0));
    }

    void assertRightAt(HandoffNode node) throws IOException {
      ByteBuffer read = ByteBuffer.allocateDirect((int) version.size());
      try (BlockLease lease = Objects.requireNonNull(node.store.lease(version.block(0)))) {
        lease.readVerified(0, read);
      }
      assertThat(read.flip()).isEqualTo(bytes());
    }
  }

  @AfterEach
  void stop() throws Exception {
    for (HandoffNode node : nodes) {
      node.close();
    }
  }

  private HandoffNode start(HandoffNode.Plan plan) throws Exception {
    HandoffNode node = new HandoffNode(plan, folder, seeds);
    nodes.add(node);
    eventually(() -> nodes.stream().allMatch(this::seesAll) && isOneRing());
    return node;
  }

  private boolean seesAll(HandoffNode node) {
    return node.cluster.view().members().stream().filter(Member::isAlive).count() == nodes.size();
  }

  private boolean isOneRing() {
    return nodes.stream().map(n -> n.cluster.view().ring().fingerprint()).distinct().count() == 1;
  }

  private List<Block> fillOwners(int count) throws Exception {
    List<Block> blocks = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      Block block = Block.of(i);
      block.putInto(owner(block));
      blocks.add(block);
    }
    return blocks;
  }

  private HandoffNode owner(Block block) {
    String id = nodes.getFirst().cluster.view().owner(block.hash()).orElseThrow().id();
    return nodes.stream().filter(node -> node.id().equals(id)).findFirst().orElseThrow();
  }

  private void eventually(BooleanSupplier condition) throws InterruptedException {
    Eventually.within(
        SOON,
        () -> {
          nodes.forEach(node -> node.clock.skipToNextRing(node.cluster));
          return condition.getAsBoolean();
        },
        () -> nodes.stream().map(n -> n.handoff.progress()).toList());
  }

  private void awaitAllAtTheirOwners(List<Block> blocks) throws Exception {
    eventually(() -> blocks.stream().allMatch(block -> block.isAt(owner(block))));
    for (Block block : blocks) {
      block.assertRightAt(owner(block));
    }
  }

  private void awaitNothingHeld() throws InterruptedException {
    eventually(() -> nodes.stream().allMatch(node -> node.cluster.heldSlots().isEmpty()));
  }

  private static boolean isSafeToStop(HandoffNode node) {
    return node.handoff.progress().getPhase() == Phase.SAFE_TO_STOP;
  }

  @Test
  void a_node_that_joins_is_given_what_it_owns() throws Exception {
    start(HandoffNode.Plan.of("a", 10));
    start(HandoffNode.Plan.of("b", 10));
    List<Block> blocks = fillOwners(24);
    HandoffNode joined = start(HandoffNode.Plan.of("c", 10));
    awaitAllAtTheirOwners(blocks);
    awaitNothingHeld();
    long owned =
        blocks.stream()
            .filter(block -> owner(block) == joined)
            .mapToLong(block -> block.version().size())
            .sum();
    assertThat(joined.handoff.takenBytes.sum()).as("each block once").isEqualTo(owned);
    assertThat(blocks).as("the others keep their copies").allMatch(this::isAtAOrB);
  }

  @Test
  void a_ring_change_reads_only_the_headers_of_the_blocks_that_move() throws Exception {
    HandoffNode first = start(HandoffNode.Plan.of("a", 90));
    // With two replicas, every block would have a new second owner.
    first.volumes = HandoffNode.volumes().stream().filter(one -> one.replicas() == 1).toList();
    List<Block> blocks = new ArrayList<>();
    for (int i = 0; i < 400; i++) {
      blocks.add(Block.of(4 * i + 1));
      blocks.getLast().putInto(first);
    }
    HandoffNode joined = start(HandoffNode.Plan.of("b", 10));
    awaitAllAtTheirOwners(blocks);
    awaitNothingHeld();

    int moved = (int) blocks.stream().filter(block -> owner(block) == joined).count();
    assertThat(moved).isBetween(10, 80);
    // A walk that meets a receiver with an older ring is repeated.
    assertThat(first.walkedBlocks.get()).isBetween(moved, moved * first.walks.get());
  }

  @Test
  void a_block_that_was_handed_over_is_a_copy_until_the_ring_gives_it_back() throws Exception {
    HandoffNode first = start(HandoffNode.Plan.of("a", 10));
    List<Block> blocks = fillOwners(12);
    HandoffNode joined = start(HandoffNode.Plan.of("b", 10));
    awaitAllAtTheirOwners(blocks);
    awaitNothingHeld();
    assertThat(blocks)
        .anyMatch(block -> block.isCopyAt(first))
        .allMatch(block -> block.isCopyAt(first) == (owner(block) == joined))
        .noneMatch(block -> block.isCopyAt(joined));

    nodes.removeLast().close();
    first.cluster.remove("b");
    eventually(() -> blocks.stream().noneMatch(block -> block.isCopyAt(first)));
    awaitAllAtTheirOwners(blocks);
  }

  @Test
  void a_drain_neither_moves_nor_counts_local_copies() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode other = start(HandoffNode.Plan.of("b", 10));
    awaitNothingHeld();
    Block copy =
        IntStream.range(0, 100)
            .mapToObj(Block::of)
            .filter(block -> owner(block) == other)
            .findFirst()
            .orElseThrow();
    copy.putInto(leaving);
    leaving.store.setCopy(copy.version().block(0), true);
    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving));
    assertThat(copy.isAt(other)).isFalse();
    assertThat(leaving.handoff.progress().getExpectedBytes()).isZero();
  }

  @Test
  void a_block_stays_owned_while_one_of_its_new_owners_refuses_it() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    Block block = Block.of(HandoffNode.TWICE, 1);
    block.putInto(leaving);
    start(new HandoffNode.Plan("b", 10, 1L << 32, 0));
    HandoffNode willing = start(HandoffNode.Plan.of("c", 10));
    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving));
    assertThat(block.isAt(willing)).isTrue();
    assertThat(block.isCopyAt(leaving)).isFalse();
  }

  private boolean isAtAOrB(Block block) {
    return block.isAt(nodes.get(0)) || block.isAt(nodes.get(1));
  }

  @Test
  void a_drained_node_gives_everything_away_pins_first_and_says_that_it_may_stop()
      throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    start(HandoffNode.Plan.of("b", 10));
    start(HandoffNode.Plan.of("c", 10));
    List<Block> blocks = fillOwners(24);
    List<Block> its = blocks.stream().filter(block -> owner(block) == leaving).toList();
    List<Block> pinned = its.subList(0, 4);
    pinned.forEach(block -> pin(block, leaving));
    nodes.get(1).cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving));
    awaitAllAtTheirOwners(blocks);
    assertThat(nodes.stream().skip(1).mapToLong(n -> n.store.statistics().pinnedBytes()).sum())
        .isPositive();
    BlockWalk kept = leaving.store.walk((_, _, _) -> true);
    for (KeptBlock one = kept.next(); one != null; one = kept.next()) {
      assertThat(one.isPinned()).as("the pin has moved").isFalse();
    }
    HandoffProgress progress = leaving.handoff.progress();
    long bytes = its.stream().mapToLong(block -> block.version().size()).sum();
    assertThat(progress.getMovedBytes()).isEqualTo(bytes);
    assertThat(progress.getDoneBytes()).isEqualTo(progress.getExpectedBytes()).isEqualTo(bytes);
    assertThat(progress.getLeftBlocks()).isZero();
    assertThat(leaving.cluster.heldSlots().isEmpty()).isTrue();
  }

  @Test
  void blocks_of_a_removed_volume_are_not_left_behind() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode staying = start(HandoffNode.Plan.of("b", 10));
    VolumeId removed = VolumeId.of("s3://b/removed", "", HandoffNode.BLOCK_BYTES, "etag");
    Block orphan = Block.of(removed, 1);
    orphan.putInto(leaving);

    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving));

    assertThat(leaving.handoff.progress().getLeftBlocks()).isZero();
    assertThat(orphan.isAt(staying)).isFalse();
  }

  @Test
  void what_a_dead_receiver_did_not_take_is_given_to_the_next_candidate() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode dying = start(HandoffNode.Plan.of("b", 10));
    HandoffNode other = start(HandoffNode.Plan.of("c", 10));
    List<Block> blocks = fillOwners(24);
    List<Block> its = blocks.stream().filter(block -> owner(block) == leaving).toList();
    AtomicBoolean isAsked = new AtomicBoolean();
    dying.service.taking =
        (from, offered) -> {
          isAsked.set(true);
          throw new IllegalStateException("it died");
        };
    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(isAsked::get);
    assertThat(isSafeToStop(leaving)).isFalse();
    dying.close();
    nodes.remove(dying);
    leaving.cluster.edit(
        "b", one -> one.setIsolated(true).setIsolatedBecause("as good as away, without the wait"));
    eventually(() -> isSafeToStop(leaving));
    for (Block block : its) {
      block.assertRightAt(other);
    }
  }

  @Test
  void what_a_stand_in_took_goes_on_to_its_owner_with_its_pin() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode away = start(HandoffNode.Plan.of("b", 10));
    HandoffNode standIn = start(HandoffNode.Plan.of("c", 10));
    awaitNothingHeld();
    List<Block> blocks = fillOwners(48);
    List<Block> its = blocks.stream().filter(block -> owner(block) == leaving).toList();
    its.forEach(block -> pin(block, leaving));
    leaving.cluster.edit("b", one -> one.setIsolated(true));
    eventually(() -> nodes.stream().allMatch(node -> !node.cluster.view().asked().contains("b")));
    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving) && isOneRing());
    assertThat(its).allMatch(block -> block.isAt(standIn));

    standIn.cluster.edit("b", one -> one.setIsolated(false));

    eventually(() -> its.stream().anyMatch(block -> owner(block) == away));
    eventually(
        () -> its.stream().allMatch(block -> pinHolders(block).equals(Set.of(owner(block)))));
    awaitNothingHeld();
  }

  @Test
  void a_drain_pins_a_block_at_each_of_its_owners() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    start(HandoffNode.Plan.of("b", 10));
    start(HandoffNode.Plan.of("c", 10));
    Map<Block, List<HandoffNode>> kept = fillReplicas(16);
    kept.forEach((block, owners) -> owners.forEach(owner -> pin(block, owner)));

    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving) && isOneRing());

    for (Block block : kept.keySet()) {
      assertThat(pinHolders(block)).containsExactlyInAnyOrderElementsOf(owners(block));
    }
  }

  @Test
  void an_undrained_node_gets_its_pins_back_from_the_owner_that_keeps_its_own() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode staying = start(HandoffNode.Plan.of("b", 10));
    Set<Block> blocks = fillReplicas(8).keySet();
    blocks.forEach(block -> nodes.forEach(node -> pin(block, node)));
    Ring withBoth = staying.cluster.view().ring();
    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving) && isOneRing());
    assertThat(blocks).allMatch(block -> pinHolders(block).equals(Set.of(staying)));
    // The other owner offers its blocks only if it has noticed that it was alone.
    eventually(() -> staying.handoff.hasNewOwner(withBoth, 0, 2));

    leaving.cluster.edit("a", one -> one.setDraining(false));

    eventually(() -> blocks.stream().allMatch(block -> pinHolders(block).size() == 2));
  }

  @Test
  void a_pin_that_ends_while_its_block_waits_for_its_turn_does_not_move() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode staying = start(HandoffNode.Plan.of("b", 10));
    List<Block> its = fillWhenIdle(80, leaving);
    its.forEach(block -> pin(block, leaving));
    leaving.cluster.edit("a", one -> one.setDraining(true).setDrainRateBytes(1));
    eventually(() -> leaving.handoff.progress().getMovedBytes() > 0);

    for (Block block : its) {
      VolumeId volume = block.version().name().volume();
      nodes.forEach(node -> node.store.keep(KeepAction.UNPIN, block.version().block(0), volume));
    }
    leaving.cluster.edit("a", one -> one.setDrainRateBytes(0));

    eventually(() -> isSafeToStop(leaving));
    assertThat(its).allMatch(block -> block.isAt(staying) && pinHolders(block).isEmpty());
  }

  @Test
  void a_drain_offers_again_what_it_has_left_behind() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode full = start(HandoffNode.Plan.of("b", 10));
    List<Block> blocks = fillOwners(8);
    var taking = full.service.taking;
    full.service.taking =
        (_, offered) ->
            BlockOfferReply.newBuilder()
                .addAllOutcomes(
                    Collections.nCopies(offered.size(), BlockOfferReply.Outcome.REFUSED))
                .build();
    leaving.cluster.edit("a", one -> one.setDraining(true));
    assertThat(awaitSafeToStop(leaving).getLeftBlocks()).isPositive();

    full.service.taking = taking;

    awaitAllAtTheirOwners(blocks);
    assertThat(awaitSafeToStop(leaving).getLeftBlocks()).isZero();
  }

  @Test
  void a_pinned_block_without_room_does_not_move_and_holds_up_no_other() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode full = start(HandoffNode.Plan.of("b", 10));
    List<Block> its = fillWhenIdle(120, leaving);
    List<Block> pinned = its.subList(4, its.size());
    pinned.forEach(block -> pin(block, leaving));
    for (int i = 1_000; full.store.roomFor(Set.of(HandoffNode.VOLUME), true) > 0; i += 4) {
      Block.of(i).putInto(full);
      pin(Block.of(i), full);
    }

    leaving.cluster.edit("a", one -> one.setDraining(true));

    HandoffProgress progress = awaitSafeToStop(leaving);
    assertThat(progress.getLeftBlocks()).isEqualTo(pinned.size());
    assertThat(progress.getTrouble()).contains("no room for pins");
    assertThat(its).allMatch(block -> block.isAt(full) != pinned.contains(block));
  }

  /** Returns the progress of that moment, because a drain with blocks left walks again. */
  private HandoffProgress awaitSafeToStop(HandoffNode node) throws InterruptedException {
    AtomicReference<HandoffProgress> last = new AtomicReference<>();
    eventually(
        () -> last.updateAndGet(_ -> node.handoff.progress()).getPhase() == Phase.SAFE_TO_STOP);
    return Objects.requireNonNull(last.get());
  }

  private static void pin(Block block, HandoffNode node) {
    node.store.keep(KeepAction.PIN, block.version().block(0), block.version().name().volume());
  }

  private Set<HandoffNode> pinHolders(Block block) {
    Set<HandoffNode> holders = new HashSet<>();
    for (HandoffNode node : nodes) {
      BlockWalk walk = node.store.walk((_, _, _) -> true);
      for (KeptBlock one = walk.next(); one != null; one = walk.next()) {
        if (one.isPinned() && one.key().equals(block.version().block(0))) {
          holders.add(node);
        }
      }
    }
    return holders;
  }

  @Test
  void what_has_no_room_at_its_owner_is_left_behind_and_reported() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    List<Block> blocks = fillOwners(12);
    HandoffNode full = start(new HandoffNode.Plan("b", 10, 1L << 32, 1));
    leaving.cluster.edit("a", one -> one.setDraining(true));
    HandoffProgress progress = awaitSafeToStop(leaving);
    assertThat(progress.getLeftBlocks()).isPositive();
    assertThat(progress.getTrouble()).contains("the store takes none now");
    assertThat(progress.getDoneBytes() + progress.getLeftBytes())
        .isEqualTo(progress.getExpectedBytes());
    assertThat(full.handoff.takenBytes.sum()).isPositive();
    assertThat(leaving.cluster.heldSlots().isEmpty()).as("others still peek here").isFalse();
    assertThat(blocks).allMatch(block -> block.isAt(leaving));
  }

  @Test
  void a_previous_owner_that_is_stopped_halfway_goes_on_after_its_return() throws Exception {
    HandoffNode.Plan slow = new HandoffNode.Plan("a", 10, 8 << 20, Integer.MAX_VALUE);
    HandoffNode leaving = start(slow);
    start(HandoffNode.Plan.of("b", 10));
    List<Block> blocks = fillOwners(60);
    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> leaving.handoff.progress().getMovedBytes() > 0);
    leaving.close();
    nodes.remove(leaving);
    HandoffNode again = start(HandoffNode.Plan.of("a", 10));
    eventually(() -> isSafeToStop(again));
    awaitAllAtTheirOwners(blocks);
  }

  @Test
  void a_drain_at_a_byte_a_second_ends_when_it_is_undrained() throws Exception {
    HandoffNode first = start(HandoffNode.Plan.of("a", 10));
    start(HandoffNode.Plan.of("b", 10));
    List<Block> blocks = fillOwners(60);
    first.cluster.edit("a", one -> one.setDraining(true).setDrainRateBytes(1));
    eventually(() -> first.handoff.progress().getMovedBytes() > 0);
    assertThat(isSafeToStop(first)).isFalse();
    first.cluster.edit("a", one -> one.setDraining(false).setDrainRateBytes(0));
    eventually(() -> first.handoff.progress().getPhase() == Phase.IDLE);
    awaitNothingHeld();
    awaitAllAtTheirOwners(blocks);
  }

  @Test
  void undraining_halfway_and_quick_changes_lose_nothing() throws Exception {
    HandoffNode first = start(new HandoffNode.Plan("a", 10, 8 << 20, Integer.MAX_VALUE));
    start(HandoffNode.Plan.of("b", 10));
    List<Block> blocks = fillOwners(60);
    first.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> first.handoff.progress().getMovedBytes() > 0);
    first.cluster.edit("a", one -> one.setDraining(false).setDrainRateBytes(0));
    start(HandoffNode.Plan.of("c", 20));
    first.cluster.edit("b", one -> one.setWeight(3).setWeightIsPinned(true));
    awaitAllAtTheirOwners(blocks);
    awaitNothingHeld();
    eventually(() -> isIdle(first));
  }

  @Test
  void what_was_handed_over_is_not_offered_again_when_others_join() throws Exception {
    HandoffNode first = start(HandoffNode.Plan.of("a", 10));
    HandoffNode second = start(HandoffNode.Plan.of("b", 10));
    fillOwners(24);
    HandoffNode third = start(HandoffNode.Plan.of("c", 10));
    awaitNothingHeld();
    Ring before = first.cluster.view().ring();
    Set<Long> offered = ConcurrentHashMap.newKeySet();
    for (HandoffNode node : List.of(first, second, third)) {
      var taking = Objects.requireNonNull(node.service.taking);
      node.service.taking =
          (from, blocks) -> {
            blocks.forEach(block -> offered.add(block.getPlacementHash()));
            return taking.apply(from, blocks);
          };
    }
    HandoffNode last = start(HandoffNode.Plan.of("d", 10));
    eventually(() -> last.handoff.takenBytes.sum() > 0);
    awaitNothingHeld();
    Ring after = first.cluster.view().ring();
    assertThat(offered)
        .as("only what has another owner than before")
        .allMatch(
            hash -> !before.ownerOf(before.slotOf(hash)).equals(after.ownerOf(after.slotOf(hash))));
  }

  @Test
  void copies_that_were_lost_with_a_node_come_back_once() throws Exception {
    for (String id : List.of("a", "b", "c", "d")) {
      start(HandoffNode.Plan.of(id, 10));
    }
    Map<Block, List<HandoffNode>> kept = fillReplicas(16);
    HandoffNode lost = nodes.removeLast();
    lost.close();
    HandoffNode any = nodes.getFirst();

    any.cluster.remove("d");
    eventually(() -> isOneRing() && any.cluster.view().ring().members().size() == nodes.size());
    awaitAllReplicated(kept.keySet());
    long missing = 0;
    for (Block block : kept.keySet()) {
      for (HandoffNode owner : owners(block)) {
        boolean hadIt = Objects.requireNonNull(kept.get(block)).contains(owner);
        missing += hadIt ? 0 : block.version().size();
      }
    }
    assertThat(missing).isPositive();
    long expected = missing;
    eventually(() -> takenBytes() >= expected);
    assertThat(takenBytes()).isEqualTo(expected);
  }

  private long takenBytes() {
    return nodes.stream().mapToLong(node -> node.handoff.takenBytes.sum()).sum();
  }

  @Test
  void a_drain_restores_the_number_of_copies() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    start(HandoffNode.Plan.of("b", 10));
    start(HandoffNode.Plan.of("c", 10));
    Map<Block, List<HandoffNode>> kept = fillReplicas(16);
    nodes.get(1).cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving) && isOneRing());
    kept.forEach((block, before) -> {
      if (before.contains(leaving)) {
        assertThat(owners(block)).hasSize(2).doesNotContain(leaving).allMatch(block::isAt);
      }
    });
    awaitAllReplicated(kept.keySet());
  }

  /** Puts each block where it belongs, and says where that is. */
  private Map<Block, List<HandoffNode>> fillReplicas(int count) throws Exception {
    awaitIdle();
    Map<Block, List<HandoffNode>> kept = new HashMap<>();
    for (int i = 0; i < count; i++) {
      Block block = Block.of(HandoffNode.TWICE, i);
      kept.put(block, owners(block));
      for (HandoffNode owner : owners(block)) {
        block.putInto(owner);
      }
    }
    return kept;
  }

  /** Fills all owners, and returns the blocks of one. */
  private List<Block> fillWhenIdle(int count, HandoffNode node) throws Exception {
    awaitIdle();
    return fillOwners(count).stream().filter(block -> owner(block) == node).toList();
  }

  private void awaitIdle() throws InterruptedException {
    awaitNothingHeld();
    eventually(() -> nodes.stream().allMatch(HandoffTest::isIdle));
  }

  private static boolean isIdle(HandoffNode node) {
    return node.handoff.progress().getPhase() == Phase.IDLE;
  }

  private List<HandoffNode> owners(Block block) {
    Ring ring = nodes.getLast().cluster.view().ring();
    List<String> ids =
        ring.owners(ring.slotOf(block.hash()), 2).stream().map(RingMember::id).toList();
    return nodes.stream().filter(node -> ids.contains(node.id())).toList();
  }

  private void awaitAllReplicated(Set<Block> blocks) throws Exception {
    eventually(
        () -> blocks.stream().allMatch(block -> owners(block).stream().allMatch(block::isAt)));
    for (Block block : blocks) {
      for (HandoffNode owner : owners(block)) {
        block.assertRightAt(owner);
      }
    }
  }

  @Test
  void a_copy_becomes_owned_when_its_volume_gets_more_replicas() throws Exception {
    HandoffNode a = start(HandoffNode.Plan.of("a", 10));
    HandoffNode b = start(HandoffNode.Plan.of("b", 10));
    awaitNothingHeld();
    Block block = Block.of(1);
    HandoffNode other = owner(block) == a ? b : a;
    block.putInto(other);
    other.store.setCopy(block.version().block(0), true);
    other.volumes =
        List.of(
            new VolumeInfo("plain", HandoffNode.VOLUME, HandoffNode.BLOCK_BYTES, 2, Duration.ZERO));
    eventually(() -> !block.isCopyAt(other));
  }

  @Test
  void an_owner_that_knows_another_ring_is_offered_again() throws Exception {
    HandoffNode leaving = start(HandoffNode.Plan.of("a", 10));
    HandoffNode late = start(HandoffNode.Plan.of("b", 10));
    List<Block> blocks = fillOwners(8);
    var taking = Objects.requireNonNull(late.service.taking);
    AtomicBoolean isFirst = new AtomicBoolean(true);
    late.service.taking =
        (from, offered) ->
            isFirst.getAndSet(false)
                ? BlockOfferReply.newBuilder()
                    .addAllOutcomes(
                        Collections.nCopies(offered.size(), BlockOfferReply.Outcome.NOT_MINE))
                    .setReason("not yet")
                    .build()
                : taking.apply(from, offered);
    leaving.cluster.edit("a", one -> one.setDraining(true));
    eventually(() -> isSafeToStop(leaving));
    assertThat(isFirst).isFalse();
    awaitAllAtTheirOwners(blocks);
  }
}
