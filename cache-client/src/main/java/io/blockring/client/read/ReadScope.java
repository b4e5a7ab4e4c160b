package io.blockring.client.read;

import io.blockring.client.flow.Permits;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Supplier;

/**
 * What travels with one read through every tier and over the wire.
 *
 * @param traceId up to 64 characters of {@code [A-Za-z0-9._-]}, the same in every log line and
 *     header of this read
 * @param forWhom the traffic class, which may become more important during the read
 * @param deadlineNanos when the reader gives up, on {@link System#nanoTime}'s clock
 * @param holder whose share of this process's pools the read uses. It does not travel over the wire
 * @param usesLocalCopies whether a client gets what it reads again from its own host's node
 */
public record ReadScope(
    String traceId,
    Supplier<TrafficClass> forWhom,
    long deadlineNanos,
    Permits.Holder holder,
    boolean usesLocalCopies) {

  /** Creates a scope for this process's own work, whose traffic class never changes. */
  public ReadScope(String traceId, TrafficClass trafficClass, long deadlineNanos) {
    this(traceId, () -> trafficClass, deadlineNanos, Permits.Holder.SELF, false);
  }

  /** Returns this scope for a caller of a port. */
  public ReadScope heldBy(Permits.Holder caller) {
    return new ReadScope(traceId, forWhom, deadlineNanos, caller, usesLocalCopies);
  }

  /** Returns this scope with another traffic class. */
  public ReadScope as(TrafficClass other) {
    return new ReadScope(traceId, () -> other, deadlineNanos, holder, usesLocalCopies);
  }

  /** Returns the scope of what is fetched ahead for this one. Background work keeps its class. */
  public ReadScope ahead() {
    return trafficClass() == TrafficClass.READ ? as(TrafficClass.READ_AHEAD) : this;
  }

  /** Returns this scope with another deadline. */
  public ReadScope until(long otherDeadlineNanos) {
    return new ReadScope(traceId, forWhom, otherDeadlineNanos, holder, usesLocalCopies);
  }

  /** Returns this scope for a reader that does or does not use local copies. */
  public ReadScope usingLocalCopies(boolean uses) {
    return new ReadScope(traceId, forWhom, deadlineNanos, holder, uses);
  }

  /** The traffic class at this moment. */
  public TrafficClass trafficClass() {
    return forWhom.get();
  }

  /** Creates the scope of an application's read, with this timeout and a new trace id. */
  public static ReadScope forReader(long deadlineMillis) {
    return of(TrafficClass.READ, Duration.ofMillis(deadlineMillis));
  }

  /** Returns a scope with a new trace id, whose deadline is this far from now. */
  public static ReadScope of(TrafficClass trafficClass, Duration timeout) {
    return new ReadScope(newTraceId(), trafficClass, System.nanoTime() + timeout.toNanos());
  }

  /** 16 random hex digits. */
  public static String newTraceId() {
    return HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong());
  }

  /** Milliseconds until the deadline, at least 0. */
  public long remainingMillis() {
    return Math.max(0, (deadlineNanos - System.nanoTime()) / 1_000_000);
  }

  public Duration remaining() {
    return Duration.ofMillis(remainingMillis());
  }

  public boolean isExpired() {
    return deadlineNanos - System.nanoTime() <= 0;
  }
}
