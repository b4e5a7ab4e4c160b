package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlClient.LastAnswer;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.client.units.ByteSize;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.FakeStore;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.read.fill.FixedTiers;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.BudgetedOrigin;
import io.blockring.origin.OriginBudget;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.ring.RingParameters;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class ResolverTest {
  private static final int BLOCK = 16 * 4_096;
  private final ObjectName name = new ObjectName(VolumeId.of("s3://b/", "", BLOCK, "auto"), "k");
  private final FakeOrigin origin = new FakeOrigin();
  private final FakeStore store = new FakeStore();
  private final AtomicLong clock = new AtomicLong();
  private final ReadScope scope = ReadScope.forReader(20_000);
  private final Fills fills =
      new Fills(
          new ByteBudget(8L * BLOCK, BLOCK),
          store,
          new FixedTiers(List.of(), List.of()),
          new Fills.Limits(
              10, Duration.ofSeconds(1), Duration.ofSeconds(10), Duration.ofSeconds(1)),
          new FillCounters(),
          List.of());
  private final Resolver resolver =
      new Resolver(
          new KnownVersions(_ -> {}, clock::get),
          _ -> null,
          fills::adopt,
          Duration.ofSeconds(5),
          name -> false,
          clock::get);

  @Test
  void costs_one_request_for_a_cold_small_object_and_has_its_block() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10_000));
    Version version = found(resolve(ttl(30), Intent.READ, false));

    assertThat(version.size()).isEqualTo(10_000);
    assertThat(origin.heads).hasValue(0);
    assertThat(origin.gets).hasValue(1);
    long deadline = System.nanoTime() + 10_000_000_000L;
    while (!store.contains(version.block(0))) {
      assertThat(System.nanoTime()).isLessThan(deadline);
      Thread.yield();
    }
  }

  @Test
  void the_first_reader_of_what_came_with_its_open_is_told_that_it_came_from_the_bucket()
      throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10_000));
    Version version = found(resolve(ttl(30), Intent.READ, false));
    long deadline = System.nanoTime() + 10_000_000_000L;
    while (!store.contains(version.block(0))) {
      assertThat(System.nanoTime()).isLessThan(deadline);
      Thread.yield();
    }
    assertThat(fills.tierOfResident(version.block(0))).isEqualTo(TierName.ORIGIN);
    assertThat(fills.tierOfResident(version.block(0))).isEqualTo(TierName.SSD);
  }

  @Test
  void knows_versions_although_there_are_no_bytes_to_be_had() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10_000));
    OriginBudget spent =
        new OriginBudget(
            "models",
            new OriginBudget.Limits(new ByteSize(0), new ByteSize(1), 0),
            () -> 1,
            () -> 64,
            () -> 0,
            clock::get);
    Volume frugal = TestVolumes.of(new BudgetedOrigin(origin, spent), BLOCK, Resolver.IMMUTABLE);
    ObjectMetadata answer = resolver.resolve(name, frugal, Intent.READ, false, null, scope);
    assertThat(found(answer).size()).isEqualTo(10_000);
    assertThat(origin.gets).hasValue(0);
    assertThat(origin.heads).hasValue(1);
  }

  @Test
  void asks_again_only_when_the_freshness_is_over() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    resolve(ttl(30), Intent.STAT, false);
    clock.addAndGet(Duration.ofSeconds(29).toNanos());
    resolve(ttl(30), Intent.READ, false);
    assertThat(origin.heads).hasValue(1);
    clock.addAndGet(Duration.ofSeconds(2).toNanos());
    origin.put("k", "\"2\"", FakeOrigin.content(2, 20));
    assertThat(found(resolve(ttl(30), Intent.READ, false)).identity().value()).isEqualTo("\"2\"");
    assertThat(origin.heads).hasValue(2);
    assertThat(origin.gets).hasValue(0);
  }

  @Test
  void asks_again_for_a_key_of_which_somebody_heard_that_it_changed() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    resolve(Resolver.IMMUTABLE, Intent.STAT, false);
    origin.put("k", "\"2\"", FakeOrigin.content(2, 20));
    resolver.versions().forget(name);
    Version changed = found(resolve(Resolver.IMMUTABLE, Intent.READ, false));
    assertThat(changed.identity().value()).isEqualTo("\"2\"");
    assertThat(found(resolve(Resolver.IMMUTABLE, Intent.READ, false))).isEqualTo(changed);
    assertThat(origin.heads).hasValue(2);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void believes_no_answer_that_was_asked_for_before_the_key_changed(boolean isFresh)
      throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    CountDownLatch gate = new CountDownLatch(1);
    origin.headGate = gate;
    Thread reader = startResolving(Resolver.IMMUTABLE, isFresh);
    await(() -> origin.heads.get() == 1);
    clock.incrementAndGet();
    resolver.versions().forget(name);
    gate.countDown();
    reader.join();
    origin.put("k", "\"2\"", FakeOrigin.content(2, 20));
    Version changed = found(resolve(Resolver.IMMUTABLE, Intent.STAT, false));
    assertThat(changed.identity().value()).isEqualTo("\"2\"");
  }

  @Test
  void names_what_it_knew_once_and_forgets_it() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    Version old = found(resolve(Resolver.IMMUTABLE, Intent.STAT, false));
    clock.addAndGet(Duration.ofSeconds(2).toNanos());
    assertThat(resolver.versions().forget(other -> false, BLOCK, Duration.ZERO, 10)).isEmpty();
    assertThat(resolver.versions().forget(name::equals, BLOCK, Duration.ofSeconds(3), 10))
        .as("what was learnt since")
        .isEmpty();
    assertThat(resolver.versions().forget(name::equals, BLOCK, Duration.ofSeconds(1), 10))
        .containsExactly(old);
    assertThat(resolver.versions().forget(name::equals, BLOCK, Duration.ZERO, 10)).isEmpty();
    origin.put("k", "\"2\"", FakeOrigin.content(2, 20));
    assertThat(found(resolve(Resolver.IMMUTABLE, Intent.READ, false)).size()).isEqualTo(20);
  }

  @Test
  void an_open_after_an_event_does_not_join_a_request_from_before_it() throws Exception {
    CountDownLatch slow = new CountDownLatch(1);
    origin.headGate = slow;
    Thread early = startResolving(ttl(30), false);
    while (origin.heads.get() == 0) {
      Thread.sleep(1);
    }
    origin.headGate = null;
    origin.put("k", "\"2\"", FakeOrigin.content(2, 20));
    resolver.versions().announceReplaced(name);
    assertThat(resolve(ttl(30), Intent.STAT, false).size()).isEqualTo(20);
    slow.countDown();
    early.join();
  }

  @Test
  void asks_whenever_told_to() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    resolve(Resolver.IMMUTABLE, Intent.STAT, false);
    resolve(Resolver.IMMUTABLE, Intent.STAT, true);
    resolve(Duration.ZERO, Intent.STAT, false);
    resolve(Duration.ZERO, Intent.STAT, false);
    assertThat(origin.heads).hasValue(4);
  }

  @Test
  void believes_an_absence_for_a_second_at_most() throws Exception {
    assertRefused(
        OriginException.Kind.NOT_FOUND, () -> resolve(Resolver.IMMUTABLE, Intent.READ, false));
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    clock.addAndGet(Duration.ofMillis(900).toNanos());
    assertRefused(
        OriginException.Kind.NOT_FOUND, () -> resolve(Resolver.IMMUTABLE, Intent.READ, false));
    clock.addAndGet(Duration.ofMillis(200).toNanos());
    assertThat(found(resolve(Resolver.IMMUTABLE, Intent.READ, false)).size()).isEqualTo(10);
  }

  @Test
  void never_remembers_trouble() throws Exception {
    origin.refusal = OriginException.Kind.UNAVAILABLE;
    assertRefused(OriginException.Kind.UNAVAILABLE, () -> resolve(ttl(30), Intent.READ, false));
    origin.refusal = null;
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    assertThat(found(resolve(ttl(30), Intent.READ, false)).size()).isEqualTo(10);
  }

  @Test
  void after_a_restart_asks_with_head_instead_of_fetching_again(@TempDir Path directory)
      throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    resolve(ttl(30), Intent.READ, false);
    Path file = Files.write(directory.resolve("versions"), snapshot(resolver));

    Resolver restarted =
        new Resolver(
            new KnownVersions(_ -> {}, clock::get),
            _ -> null,
            fills::adopt,
            Duration.ofSeconds(5),
            name -> false,
            clock::get);
    restarted.versions().restore(file);
    origin.put("k", "\"2\"", FakeOrigin.content(2, 20));
    ObjectMetadata answer =
        restarted.resolve(
            name,
            TestVolumes.of(origin, BLOCK, Resolver.IMMUTABLE),
            Intent.READ,
            false,
            null,
            scope);

    assertThat(found(answer).identity().value()).isEqualTo("\"2\"");
    assertThat(origin.heads).hasValue(1);
    assertThat(origin.gets).hasValue(1);
  }

  @Test
  void what_another_resolver_knew_is_asked_with_head() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    resolve(ttl(30), Intent.READ, false);

    Resolver other =
        new Resolver(
            new KnownVersions(_ -> {}, clock::get),
            _ -> null,
            fills::adopt,
            Duration.ofSeconds(5),
            name -> false,
            clock::get);
    other.versions().learn(snapshot(resolver));
    ObjectMetadata answer =
        other.resolve(
            name,
            TestVolumes.of(origin, BLOCK, Resolver.IMMUTABLE),
            Intent.READ,
            false,
            null,
            scope);
    assertThat(found(answer).identity().value()).isEqualTo("\"1\"");
    assertThat(origin.heads).hasValue(1);
    assertThat(origin.gets).hasValue(1);
    assertThatThrownBy(() -> other.versions().learn(new byte[] {1, 2, 3}))
        .isInstanceOf(IOException.class);
  }

  @Test
  void a_key_whose_first_block_others_may_have_is_asked_with_head() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    Resolver asking =
        new Resolver(
            new KnownVersions(_ -> {}, clock::get),
            _ -> null,
            fills::adopt,
            Duration.ofSeconds(5),
            name::equals,
            clock::get);
    Volume mounted = TestVolumes.of(origin, BLOCK, ttl(30));
    assertThat(asking.resolve(name, mounted, Intent.READ, false, null, scope).size()).isEqualTo(10);
    assertThat(origin.heads).hasValue(1);
    assertThat(origin.gets).hasValue(0);
  }

  @Test
  void readers_of_this_node_get_what_it_resolved_while_the_answer_is_fresh_and_the_ring_the_same()
      throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    VolumeInfo volume = new VolumeInfo("m", name.volume(), BLOCK, 1, Duration.ZERO);
    Ring ring = Ring.of(RingParameters.DEFAULT, List.of(new RingMember("a", 1, "")));
    Ring other = Ring.of(RingParameters.DEFAULT, List.of(new RingMember("b", 1, "")));
    ObjectMetadata found =
        resolver.resolve(
            name, TestVolumes.of(origin, BLOCK, ttl(30)), Intent.READ, false, null, scope);
    OpenObject open = OpenObject.of(volume, name, found);
    resolver.versions().opened(open, ttl(30), ring);
    assertThat(resolver.versions().current(volume, name)).isNull();
    resolver.versions().follow(ring);
    assertThat(resolver.versions().current(volume, name)).isSameAs(open);
    resolver.versions().follow(other);
    assertThat(resolver.versions().current(volume, name)).isNull();
    resolver.versions().follow(ring);

    clock.addAndGet(ttl(30).toNanos());
    assertThat(resolver.versions().current(volume, name)).isNull();

    clock.addAndGet(-1);
    assertThat(resolver.versions().current(volume, name)).isSameAs(open);
    resolver.versions().forget(name);
    assertThat(resolver.versions().current(volume, name)).isNull();
  }

  @Test
  void other_members_may_reuse_an_answer_for_a_second_and_never_beyond_its_freshness()
      throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    Volume volume = TestVolumes.of(origin, BLOCK, ttl(30));
    ObjectMetadata answer = resolve(ttl(30), Intent.STAT, false);
    assertThat(resolver.reuseOf(name, volume, answer)).isEqualTo(ttl(1));
    assertThat(resolver.reuseOf(name, TestVolumes.of(origin, BLOCK, ttl(0)), answer)).isZero();

    clock.addAndGet(ttl(30).minusMillis(200).toNanos());
    assertThat(resolver.reuseOf(name, volume, answer)).isEqualTo(Duration.ofMillis(200));

    origin.put("k", "\"2\"", FakeOrigin.content(2, 10));
    resolve(ttl(30), Intent.STAT, true);
    assertThat(resolver.reuseOf(name, volume, answer)).as("a replaced answer").isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"time", "ring", "failed read", "purge", "write", "ended write", "event"})
  void a_member_stops_reusing_an_answer_at(String end) throws Exception {
    VolumeInfo volume = new VolumeInfo("m", name.volume(), BLOCK, 1, Duration.ZERO);
    KnownVersions member = new KnownVersions(_ -> {}, clock::get);
    Runnable reuse = answerFor(member, volume);
    reuse.run();
    assertThat(member.current(volume, name)).isNotNull();
    assertThat(member.entries()).as("saved or sent").isEmpty();

    switch (end) {
      case "time" -> clock.addAndGet(ttl(1).toNanos());
      case "ring" -> member.follow(Ring.of(RingParameters.DEFAULT, List.of()));
      case "failed read" -> member.stopReusing(name);
      case "purge" -> member.forget(name);
      case "write" -> member.mark("id", List.of(name));
      case "ended write" -> member.unmark("id", List.of(name));
      default -> {
        resolver.versions().announceReplaced(name);
        member.learn(snapshot(resolver));
      }
    }
    assertThat(member.current(volume, name)).isNull();
  }

  @Test
  void a_member_does_not_reuse_an_answer_that_a_write_overtook() throws Exception {
    VolumeInfo volume = new VolumeInfo("m", name.volume(), BLOCK, 1, Duration.ZERO);
    KnownVersions member = new KnownVersions(_ -> {}, clock::get);
    Runnable reuse = answerFor(member, volume);

    member.mark("id", List.of(name));
    reuse.run();
    assertThat(member.current(volume, name)).isNull();

    member.unmark("id", List.of(name));
    reuse.run();
    assertThat(member.current(volume, name)).isNull();
  }

  /** Resolves the key now. The result hands that answer to another member, as often as it runs. */
  private Runnable answerFor(KnownVersions member, VolumeInfo volume) throws OriginException {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    LastAnswer answer = new LastAnswer(resolve(ttl(30), Intent.STAT, false), clock.get(), ttl(1));
    Ring ring = Ring.of(RingParameters.DEFAULT, List.of(new RingMember("a", 1, "")));
    member.follow(ring);
    return () -> member.reuse(volume, name, answer, ring);
  }

  @Test
  void takes_nothing_from_a_damaged_file(@TempDir Path directory) throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    resolve(ttl(30), Intent.READ, false);
    byte[] whole = snapshot(resolver);
    for (int at = 0; at < whole.length; at++) {
      byte[] damaged = whole.clone();
      damaged[at] ^= 1;
      KnownVersions restarted = new KnownVersions(_ -> {}, clock::get);
      try {
        restarted.restore(Files.write(directory.resolve("versions"), damaged));
        // Some bits of a compressed stream mean nothing.
        assertThat(restarted.entries().toList()).isEqualTo(resolver.versions().entries().toList());
      } catch (IOException e) {
        assertThat(restarted.entries()).isEmpty();
      }
    }
  }

  @Test
  void a_reader_who_leaves_does_not_break_the_question() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10));
    CountDownLatch gate = new CountDownLatch(1);
    origin.headGate = gate;
    Thread reader = startResolving(Duration.ZERO, false);
    await(() -> origin.heads.get() == 1);
    reader.interrupt();
    reader.join();
    gate.countDown();
    await(() -> resolver.versions().entries().count() == 1);
  }

  private static void await(BooleanSupplier condition) {
    long deadline = System.nanoTime() + 10_000_000_000L;
    while (!condition.getAsBoolean()) {
      assertThat(System.nanoTime()).isLessThan(deadline);
      Thread.yield();
    }
  }

  private static byte[] snapshot(Resolver resolver) throws IOException {
    byte[] bytes = resolver.versions().snapshot();
    if (bytes == null) {
      throw new AssertionError("nothing to save");
    }
    return bytes;
  }

  @Test
  void answers_an_empty_object() throws Exception {
    origin.put("k", "\"0\"", new byte[0]);
    assertThat(found(resolve(ttl(30), Intent.READ, false)).blockCount()).isZero();
    assertThat(origin.gets).hasValue(1);
  }

  @Test
  void asks_the_bucket_once_for_many_at_once() throws Exception {
    origin.put("k", "\"1\"", FakeOrigin.content(1, 10_000));
    try (var executor = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<ObjectMetadata>> answers =
          IntStream.range(0, 64)
              .mapToObj(i -> executor.submit(() -> resolve(ttl(30), Intent.READ, false)))
              .toList();
      for (Future<ObjectMetadata> answer : answers) {
        assertThat(answer.get().size()).isEqualTo(10_000);
      }
    }
    assertThat(origin.gets.get() + origin.heads.get()).isEqualTo(1);
  }

  private ObjectMetadata resolve(Duration freshness, Intent intent, boolean isFresh)
      throws OriginException {
    return resolver.resolve(
        name, TestVolumes.of(origin, BLOCK, freshness), intent, isFresh, null, scope);
  }

  /** On a thread of its own, which does not care about the answer. */
  private Thread startResolving(Duration freshness, boolean isFresh) {
    return Thread.ofVirtual()
        .start(
            () -> {
              try {
                resolve(freshness, Intent.STAT, isFresh);
              } catch (OriginException e) {
                // As nobody waits for it.
              }
            });
  }

  private static void assertRefused(OriginException.Kind kind, ThrowingCallable question) {
    assertThatThrownBy(question)
        .isInstanceOfSatisfying(
            OriginException.class, refusal -> assertThat(refusal.kind()).isEqualTo(kind));
  }

  private Version found(ObjectMetadata metadata) {
    return new Version(name, Objects.requireNonNull(metadata.identity()), metadata.size(), BLOCK);
  }

  private static Duration ttl(long seconds) {
    return Duration.ofSeconds(seconds);
  }
}
