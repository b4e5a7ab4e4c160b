package io.blockring.node.metadata;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.Origin;
import io.blockring.wire.v1.FirstReply;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Learns the versions of cold keys whose block 0 this node owns. That costs one request: a GET of
 * the block. Its header names the version, and its body is filled while the answer already travels.
 * Concurrent calls for one key share the request. Safe for many threads.
 */
public final class FirstBlocks {
  /** Takes over a body whose first bytes are the version's block 0. */
  @FunctionalInterface
  public interface Adoption {
    void adopt(Version version, Origin.Body body, TierName tier, ReadScope scope);
  }

  /**
   * The blocks of this node.
   *
   * @param isHere accepts a block that is stored here, or is on its way here
   */
  public record Blocks(Predicate<BlockKey> isHere, Adoption fills) {}

  private final Blocks blocks;
  private final Supplier<ClusterView> view;
  private final EvidenceClock clock;
  private final Duration timeout;
  private final ConcurrentMap<ObjectName, FutureTask<Fact>> running = new ConcurrentHashMap<>();

  /**
   * @param timeout how long the origin may take, whatever the readers' deadlines
   */
  public FirstBlocks(
      Blocks blocks, Supplier<ClusterView> view, EvidenceClock clock, Duration timeout) {
    this.blocks = blocks;
    this.view = view;
    this.clock = clock;
    this.timeout = timeout;
  }

  /**
   * Returns what the origin says of a key. The request may have been sent before this call.
   *
   * @param expected the version that the key probably has; if its block 0 is here, a HEAD is sent
   */
  public Fact fetch(Volume volume, String key, @Nullable Version expected, ReadScope scope)
      throws OriginException {
    // The request has its own thread, so that a reader that leaves does not break it.
    return fetch(
        volume, key, expected, scope, Thread.ofVirtual().name("first-" + scope.traceId())::start);
  }

  /** Like the other {@code fetch}, with the request on a thread that nobody interrupts. */
  public Fact fetch(
      Volume volume, String key, @Nullable Version expected, ReadScope scope, Executor thread)
      throws OriginException {
    OriginException outage = volume.health().totalOutage();
    if (outage != null) {
      throw outage;
    }
    ObjectName name = new ObjectName(volume.id(), key);
    FutureTask<Fact> own =
        new FutureTask<>(() -> {
          try {
            return ask(volume, name, expected, scope);
          } finally {
            running.remove(name);
          }
        });
    FutureTask<Fact> other = running.putIfAbsent(name, own);
    if (other == null) {
      thread.execute(own);
    }
    try {
      return (other == null ? own : other).get();
    } catch (InterruptedException e) {
      throw OriginException.interrupted("asking for " + key, e);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof OriginException refusal
          ? refusal
          : new OriginException(Kind.UNAVAILABLE, "the request broke: " + e.getCause(), e);
    }
  }

  /** Does what {@link #fetch} does, for another member. */
  public FirstReply answer(Volume volume, String key, @Nullable Version expected, ReadScope scope) {
    long arrived = clock.now();
    try {
      Fact fact = fetch(volume, key, expected, scope);
      FirstReply.Builder reply =
          FirstReply.newBuilder().setAgeMicros(Math.max(0, arrived - fact.span().sent()));
      ObjectMetadata details = fact.details();
      return (details == null ? reply : reply.setVersion(ControlWire.wire(details))).build();
    } catch (OriginException e) {
      return FirstReply.newBuilder().setTrouble(ControlWire.wire(e)).build();
    }
  }

  private Fact ask(Volume volume, ObjectName name, @Nullable Version expected, ReadScope scope)
      throws OriginException {
    boolean isHere =
        expected != null && expected.size() > 0 && blocks.isHere().test(expected.block(0));
    // A registry's blocks lie where their hash says, which only the answer tells.
    if (isHere
        || volume.localBucket() != null
        || volume.registry() != null
        || mayBeHeldElsewhere(volume, name)) {
      return head(volume, name.key(), scope);
    }
    long sent = clock.now();
    Origin origin = volume.origin().askedFor(scope);
    int blockBytes = volume.info().blockBytes();
    Origin.Body body;
    try {
      body = origin.getFirst(name.key(), blockBytes, System.nanoTime() + timeout.toNanos());
    } catch (OriginException e) {
      if (e.kind() == Kind.THROTTLED && !e.isOfOrigin()) {
        // The budget allows no bytes now, but a HEAD names the version too.
        return head(volume, name.key(), scope);
      }
      return absent(name.key(), sent, e);
    }
    ObjectMetadata metadata = body.metadata();
    Fact fact = Fact.described(name.key(), metadata, new Span(sent, clock.now()));
    if (metadata.identity() == null || metadata.size() == 0) {
      body.close();
    } else {
      Version version = new Version(name, metadata.identity(), metadata.size(), blockBytes);
      blocks.fills().adopt(version, body, volume.tier(), scope);
    }
    return fact;
  }

  /** Whether another member may have a key's first block, as an owner or as a previous owner. */
  private boolean mayBeHeldElsewhere(Volume volume, ObjectName name) {
    ClusterView now = view.get();
    long hash = name.placement().hash(0);
    return !now.isOwner(hash)
        || !now.previousOwners(hash).isEmpty()
        || (volume.info().replicas() > 1 && now.belongsToAnother(hash));
  }

  /** Asks for a key's version without its bytes. */
  Fact head(Volume volume, String key, ReadScope scope) throws OriginException {
    long sent = clock.now();
    Origin origin = volume.origin().askedFor(scope);
    try {
      ObjectMetadata metadata = origin.head(key, deadlineNanos(volume));
      return Fact.described(key, metadata, new Span(sent, clock.now()));
    } catch (OriginException e) {
      return absent(key, sent, e);
    }
  }

  /** Returns the deadline of a request for one name. A mirror soon turns to its own bucket. */
  long deadlineNanos(Volume volume) {
    boolean isMirror = volume.tier() == TierName.SOURCE_REGION;
    return System.nanoTime() + (isMirror ? volume.health().timeout() : timeout).toNanos();
  }

  private Fact absent(String key, long sent, OriginException refusal) throws OriginException {
    if (refusal.kind() != Kind.NOT_FOUND) {
      throw refusal;
    }
    return Fact.absent(key, new Span(sent, clock.now()));
  }
}
