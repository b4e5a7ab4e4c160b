package io.blockring.node.metadata;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlClient.LastAnswer;
import io.blockring.client.flow.Breaker;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.Namespace.Intent;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.mirror.LocalBucket;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.FakeStore;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.read.fill.FixedTiers;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.BucketHealth.Cause;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What a resolver answers while its bucket is away. Version n of the key has n bytes. */
@Timeout(120)
class OutageTest {
  private static final int BLOCK = 16 * 4_096;
  private static final Duration FRESHNESS = Duration.ofSeconds(30);
  private static final Duration STALE_IF_ERROR = Duration.ofHours(24);

  private final ObjectName name = new ObjectName(VolumeId.of("s3://b/", "", BLOCK, "auto"), "k");
  private final FakeOrigin origin = new FakeOrigin();
  private final AtomicLong clock = new AtomicLong();
  private final AtomicLong successes = new AtomicLong();
  private final AtomicInteger probes = new AtomicInteger();
  private volatile BucketHealth.Probe probe = _ -> {};
  private final BucketHealth health =
      new BucketHealth(
          "m",
          deadline -> {
            probes.incrementAndGet();
            probe.send(deadline);
          },
          successes::get,
          BucketHealth.PROBE_TIMEOUT,
          STALE_IF_ERROR,
          clock::get);
  private volatile @Nullable ListPage index;
  private @Nullable LastAnswer last;
  private @Nullable LocalBucket copies;
  private Resolver resolver = newResolver();

  @ParameterizedTest
  @EnumSource(Cause.class)
  void a_known_version_serves_from_the_first_failure_until_stale_if_error_runs_out(Cause cause)
      throws Exception {
    know(1);
    fail(cause);
    assertThat(open()).isEqualTo(1);
    probeAgain();
    assertThat(Objects.requireNonNull(health.outage()).cause()).isEqualTo(cause);

    int requests = origin.heads.get() + probes.get();
    clock.addAndGet(STALE_IF_ERROR.minusMinutes(1).toNanos());
    assertThat(open()).isEqualTo(1);
    assertThat(origin.heads.get() + probes.get()).isEqualTo(requests);
    assertThat(health.staleAnswers()).isEqualTo(2);

    clock.addAndGet(Duration.ofMinutes(1).toNanos());
    assertRefused(cause == Cause.THROTTLING ? Kind.THROTTLED : Kind.UNAVAILABLE);

    long during = clock.get();
    assertThat(health.hasRecoveredSince(during)).isFalse();
    origin.refusal = null;
    probe = _ -> {};
    probeAgain();
    assertThat(health.outage()).isNull();
    assertThat(health.hasRecoveredSince(during)).isTrue();
    assertThat(health.hasRecoveredSince(clock.get() + 1)).isFalse();
    know(2);
  }

  @Test
  void a_key_is_asked_for_at_every_open_until_its_last_write_ends_or_expires() throws Exception {
    resolver.versions().mark("ends", List.of(name));
    resolver.versions().mark("expires", List.of(name));
    resolver.versions().unmark("ends", List.of(name));
    for (int size = 1; size <= 2; size++) {
      origin.put("k", version(size).etag(), new byte[size]);
      assertThat(open()).isEqualTo(size);
    }
    clock.addAndGet(MarkedKeys.LIFETIME.toNanos());
    open();
    open();
    assertThat(origin.heads).hasValue(3);
  }

  @Test
  void fewer_long_keys_are_marked_and_remembered() {
    KnownVersions versions = resolver.versions();
    List<ObjectName> names =
        IntStream.range(0, 10_000)
            .mapToObj(i -> new ObjectName(name.volume(), i + "k".repeat(1_000)))
            .toList();
    assertThatThrownBy(() -> versions.mark("write", names)).hasMessageContaining("limit");
    names.forEach(versions::forget);
    assertThat(versions.entries().count()).isLessThan(names.size());
    assertThat(versions.isReplacedSince(names.getFirst(), 1)).isTrue();
  }

  @Test
  void no_version_from_before_the_end_of_a_write_serves_in_an_outage() throws Exception {
    resolver.versions().mark("write", List.of(name));
    know(1);
    index = indexOf(1, Duration.ZERO);
    last = new LastAnswer(version(1), System.nanoTime());
    fail(Cause.UNREACHABLE);
    assertRefused(Kind.UNAVAILABLE);
    resolver.versions().unmark("write", List.of(name));
    assertRefused(Kind.UNAVAILABLE);

    long imported = Objects.requireNonNull(index).asOfEpochMillis();
    restart();
    assertThat(resolver.versions().isAnyReplacedSince(name.volume(), "", imported)).isTrue();
    assertThat(resolver.versions().isAnyReplacedSince(name.volume(), "other/", imported)).isFalse();
  }

  @Test
  void an_odd_answer_for_the_missing_key_is_no_outage_while_the_bucket_lists() throws Exception {
    FakeOrigin odd = new FakeOrigin();
    odd.missingKey = OriginException.Kind.UNAVAILABLE;
    long deadlineNanos = System.nanoTime() + Duration.ofHours(1).toNanos();
    BucketHealth.probe(odd, deadlineNanos);
    odd.refusal = OriginException.Kind.UNAVAILABLE;
    assertThatThrownBy(() -> BucketHealth.probe(odd, deadlineNanos))
        .isInstanceOf(OriginException.class);
  }

  @Test
  void a_hanging_bucket_holds_an_open_only_until_the_probe_is_overdue() throws Exception {
    know(1);
    origin.headGate = new CountDownLatch(1);
    CompletableFuture<Void> probeEnd = new CompletableFuture<>();
    probe = _ -> probeEnd.join();
    FutureTask<Long> open = new FutureTask<>(this::open);
    Thread.startVirtualThread(open);
    while (!open.isDone()) {
      clock.addAndGet(Duration.ofSeconds(1).toNanos());
      Thread.sleep(5);
    }
    assertThat(open.get()).isEqualTo(1);
    assertThat(open()).isEqualTo(1);

    origin.headGate = null; // The bucket is back, but never answers the old request.
    probeEnd.complete(null);
    probeAgain();
    know(2);
  }

  @Test
  void a_full_queue_before_a_working_bucket_is_no_outage() {
    probe =
        _ -> {
          successes.set(probes.get() - 1); // No request ends during the first refusal.
          throw OriginException.ofCaller(Kind.THROTTLED, "the queue is full", Duration.ZERO, null);
        };
    probeAgain();
    assertThat(health.outage()).isNull();
  }

  @Test
  void a_refusal_by_policy_is_no_outage() throws Exception {
    know(1);
    origin.refusal = Kind.DENIED;
    probe = deadline -> origin.head("probe", deadline);
    assertRefused(Kind.DENIED);
    assertThat(probes).hasValue(1);
    assertThat(health.outage()).isNull();
  }

  @Test
  void an_unknown_key_is_refused_without_a_request_after_two_failed_probes() {
    fail(Cause.UNREACHABLE);
    probeAgain();
    probeAgain();
    assertRefused(Kind.UNAVAILABLE);
    health.probeIfDue().toCompletableFuture().join();
    assertThat(origin.heads).hasValue(0);
    assertThat(probes).hasValue(2);
  }

  @Test
  void an_unknown_key_is_still_tried_while_other_requests_get_through() throws Exception {
    probe =
        _ -> {
          successes.incrementAndGet();
          throw new OriginException(Kind.UNAVAILABLE, "reset");
        };
    probeAgain();
    probeAgain();
    know(1);
  }

  @Test
  void last_known_is_the_resolvers_else_the_askers_else_the_index() throws Exception {
    know(3);
    last = new LastAnswer(version(2), System.nanoTime());
    index = indexOf(1, Duration.ofHours(1));
    fail(Cause.UNREACHABLE);
    assertThat(open()).isEqualTo(3);
    restart();
    assertThat(open()).isEqualTo(3);
    resolver = newResolver();
    assertThat(open()).isEqualTo(2);
    last = null;
    assertThat(open()).isEqualTo(1);
    index = new ListPage(List.of(), "", System.currentTimeMillis());
    assertRefused(Kind.UNAVAILABLE);
  }

  @Test
  void a_later_import_replaces_the_known_version() throws Exception {
    know(1);
    index = indexOf(2, Duration.ofSeconds(-1));
    fail(Cause.UNREACHABLE);
    assertThat(open()).isEqualTo(2);
  }

  enum Evidence {
    EVENT,
    NOT_FOUND,
    PRECONDITION_FAILED,
    TOO_MANY_EVENTS
  }

  @ParameterizedTest
  @EnumSource(Evidence.class)
  void a_replaced_version_comes_back_from_nowhere(Evidence evidence) throws Exception {
    know(1);
    last = new LastAnswer(version(1), System.nanoTime());
    index = indexOf(1, Duration.ofHours(1));
    copies = mirrorsBucket();
    Resolver replica = newResolver();
    replica.versions().learn(saved());
    switch (evidence) {
      case EVENT -> resolver.versions().announceReplaced(name);
      case NOT_FOUND -> {
        origin.delete("k");
        assertRefused(Kind.NOT_FOUND);
        clock.addAndGet(FRESHNESS.toNanos());
      }
      case PRECONDITION_FAILED -> {
        fail(Cause.UNREACHABLE);
        assertThatThrownBy(() -> open(true)).isInstanceOf(OriginException.class);
      }
      case TOO_MANY_EVENTS -> {
        byte[] ofReturningMember = KnownVersions.encode(replica.versions().entries().iterator());
        resolver.versions().forget(name);
        for (int i = 0; i < KnownVersions.MAX_REPLACED; i++) {
          resolver.versions().forget(new ObjectName(name.volume(), "k" + i));
        }
        resolver.versions().learn(ofReturningMember);
      }
    }
    fail(Cause.UNREACHABLE);
    assertRefused(Kind.UNAVAILABLE);
    replica.versions().learn(saved());
    resolver = replica;
    assertRefused(Kind.UNAVAILABLE);
  }

  @Test
  void an_event_from_a_member_whose_clock_is_behind_ends_the_freshness() throws Exception {
    know(1);
    open();
    origin.put("k", "\"2\"", new byte[2]);
    resolver
        .versions()
        .learn(KnownVersions.encode(List.of(new KnownVersions.Entry(name, null, 1)).iterator()));
    assertThat(open()).isEqualTo(2);
  }

  @Test
  void a_failed_reopen_keeps_only_a_version_that_is_newer_than_the_replaced_one() throws Exception {
    ObjectMetadata second =
        new ObjectMetadata(version(2).identity(), 2, 2_000, version(2).etag(), "");
    resolver.versions().put(name, second, clock.get(), 0, false);
    fail(Cause.UNREACHABLE);
    last = new LastAnswer(new ObjectMetadata(null, 1, 1_000, "", ""), System.nanoTime());
    assertThatThrownBy(() -> open(true)).isInstanceOf(OriginException.class);
    assertThat(open()).isEqualTo(2);

    last = new LastAnswer(new ObjectMetadata(null, 3, 3_000, "", ""), System.nanoTime());
    assertThatThrownBy(() -> open(true)).isInstanceOf(OriginException.class);
    assertRefused(Kind.UNAVAILABLE);
  }

  @Test
  void a_mirror_falls_back_on_the_version_of_its_copy() throws Exception {
    copies = mirrorsBucket();
    fail(Cause.UNREACHABLE);
    assertThat(open()).isEqualTo(10);
  }

  private Resolver newResolver() {
    Fills fills =
        new Fills(
            new ByteBudget(8L * BLOCK, BLOCK),
            new FakeStore(),
            new FixedTiers(List.of(), List.of()),
            new Fills.Limits(10, FRESHNESS, FRESHNESS, FRESHNESS),
            new FillCounters(),
            List.of());
    return new Resolver(
        new KnownVersions(_ -> {}, clock::get),
        _ -> index,
        fills::adopt,
        FRESHNESS,
        _ -> false,
        clock::get);
  }

  private byte[] saved() throws IOException {
    return Objects.requireNonNull(resolver.versions().snapshot());
  }

  private void restart() throws IOException {
    byte[] saved = saved();
    resolver = newResolver();
    resolver.versions().learn(saved);
  }

  /** Lets the resolver get a version from the bucket, and its freshness run out. */
  private void know(int version) throws OriginException {
    origin.put("k", version(version).etag(), new byte[version]);
    assertThat(open()).isEqualTo(version);
    clock.addAndGet(FRESHNESS.toNanos());
  }

  private void fail(Cause cause) {
    OriginException failure =
        switch (cause) {
          case UNREACHABLE -> new OriginException(Kind.UNAVAILABLE, "UnknownHostException");
          case THROTTLING -> new OriginException(Kind.THROTTLED, "503 SlowDown");
          case CREDENTIALS -> OriginException.ofCredentials("400 ExpiredToken", null);
        };
    origin.refusal = failure.kind();
    probe =
        _ -> {
          throw failure;
        };
  }

  private void probeAgain() {
    clock.addAndGet(Duration.ofSeconds(5).toNanos());
    health.probeIfDue().toCompletableFuture().join();
  }

  private long open() throws OriginException {
    return open(false);
  }

  private long open(boolean isFresh) throws OriginException {
    Volume volume =
        TestVolumes.of(TestVolumes.info(BLOCK), origin, FRESHNESS, TierName.ORIGIN, copies, health);
    return resolver
        .resolve(name, volume, Intent.STAT, isFresh, last, ReadScope.forReader(60_000))
        .size();
  }

  private void assertRefused(Kind kind) {
    assertThatThrownBy(this::open)
        .isInstanceOfSatisfying(OriginException.class, e -> assertThat(e.kind()).isEqualTo(kind));
  }

  private static ObjectMetadata version(int n) {
    String etag = "\"" + n + "\"";
    return new ObjectMetadata(new Identity(Identity.Kind.ETAG, etag), n, 0, etag, "");
  }

  private static ListPage indexOf(int version, Duration age) {
    ListPage.Entry entry = new ListPage.Entry("k", false, version, version(version).etag(), 0);
    return new ListPage(List.of(entry), "", System.currentTimeMillis() - age.toMillis());
  }

  private LocalBucket mirrorsBucket() {
    return new LocalBucket(
        new OneCopy(), new Breaker(FRESHNESS, FRESHNESS, clock::get), FRESHNESS, 8, clock::get);
  }

  /** A mirror's bucket with a copy of every key. */
  private static final class OneCopy implements Copies {
    @Override
    public ObjectMetadata head(String key, long deadlineNanos) {
      return new ObjectMetadata(
          new Identity(Identity.Kind.ETAG, "\"1\""), 10, 0, "\"1\"", "text/plain");
    }

    @Override
    public Origin.Body getRange(
        String key, ObjectMetadata wanted, long offset, int length, long deadlineNanos) {
      throw new UnsupportedOperationException();
    }

    @Override
    public ListPage list(@Nullable String startAfter, int maxKeys, long deadlineNanos) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void put(String key, ObjectMetadata source, ByteBuffer bytes, long deadlineNanos) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Upload begin(String key, ObjectMetadata source, long deadlineNanos) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void close() {}
  }
}
