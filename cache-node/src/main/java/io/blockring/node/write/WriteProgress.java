package io.blockring.node.write;

import io.blockring.client.peer.WriteClient;
import io.blockring.node.read.Outcomes;
import io.blockring.node.read.Outcomes.Outcome;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * How far a write has got: for the keep-alives of a mount's call, for {@code cachectl why}, and for
 * the counters. The write's own thread begins and ends it, and any thread may look at it.
 */
public final class WriteProgress {
  /** A mount waits this long for a silent node, and longer before it changes the key again. */
  private static final long LEASE_NANOS = Duration.ofSeconds(3).toNanos();

  /** The writes of a node. */
  public static final class All {
    public final Outcomes ofMounts;
    public final Outcomes ofS3;

    /** A connection has one write at a time, so the ports' limits bound this set. */
    public final Set<WriteProgress> running = ConcurrentHashMap.newKeySet();

    /** Asks for the histograms of {@code mount} and {@code s3}. */
    public All(Function<String, Consumer<Duration>> histograms) {
      this.ofMounts = new Outcomes(histograms.apply("mount"));
      this.ofS3 = new Outcomes(histograms.apply("s3"));
    }
  }

  /**
   * Who writes what. Nobody has checked these values.
   *
   * @param volume its name or its id
   */
  public record Target(String client, String volume, String key) {}

  private final long beganNanos = System.nanoTime();
  private final AtomicBoolean hasAdvanced = new AtomicBoolean();
  private volatile Target target = new Target("", "", "");
  private volatile ReadCause awaited = ReadCause.SAVE_PERMIT;
  private volatile boolean isReceiving;

  /** When the node last asked for bytes. If they have come, the writer was still waiting then. */
  volatile long askedNanos = beganNanos;

  private @Nullable All all;
  private boolean isCheck;
  private long bytes;

  /** Shows the write from now on. A call of {@code end} must follow. */
  public void begin(All all, Target target) {
    this.all = all;
    this.target = target;
    all.running.add(this);
  }

  /** Begins a mount's write. A long request is still null, because it comes only with a permit. */
  void begin(All all, String client, @Nullable WriteRequest request) {
    Change change = request == null ? Change.getDefaultInstance() : request.getChange();
    begin(all, new Target(client, change.getVolumeId(), change.getKey()));
  }

  void admitted(String volume, Change change) {
    target = new Target(target.client, volume, change.getKey());
    isCheck = change.getKind() == Change.Kind.CHECK || change.getKind() == Change.Kind.CHECK_STORE;
    carries(WriteClient.bodyLength(change));
  }

  /** Notes how many bytes a success will have written. */
  public void carries(long bytes) {
    this.bytes = bytes;
  }

  void advanced() {
    hasAdvanced.set(true);
  }

  /** Notes that a step has ended, and what the next one waits for. */
  public void awaits(ReadCause part) {
    awaited = part;
    advanced();
  }

  /** Notes whether the step stands still until the writer has sent more bytes. */
  public void receives(boolean isReceiving) {
    this.isReceiving = isReceiving;
    if (isReceiving) {
      askedNanos = System.nanoTime();
    }
  }

  /**
   * Makes sure that the mount still waits, because a change that it has given up could undo its
   * next save. The mount answers with one byte, so the whole body must have come.
   *
   * @return the time until which the change may leave
   */
  long renewLease(WriteBytes bytes) throws IOException {
    for (long age = LEASE_NANOS / 3; System.nanoTime() - askedNanos > age; age = LEASE_NANOS) {
      bytes.receive(ByteBuffer.allocate(1));
    }
    return askedNanos + LEASE_NANOS;
  }

  public Target target() {
    return target;
  }

  public ReadCause awaited() {
    return isReceiving ? ReadCause.SAVE_SENDER : awaited;
  }

  /** Returns what has happened since the last keep-alive. */
  public WriteReply keepAlive() {
    return WriteReply.newBuilder()
        .setIsWorking(true)
        .setHasAdvanced(hasAdvanced.getAndSet(false))
        .setMessage(
            switch (awaited) {
              case SAVE_BUCKET -> "the bucket of volume " + target.volume;
              case SAVE_NODES -> "the other nodes";
              default -> "its other writes";
            })
        .build();
  }

  /** Ends a call of the block port. A member's block has never begun, so it does not count. */
  public void end(WriteReply reply) {
    if (all != null) {
      end(
          all.ofMounts,
          switch (reply.getStatus()) {
            case DONE -> isCheck ? null : Outcome.OK;
            case NEEDS_MD5 -> null;
            case CONFLICT, UPLOAD_LOST, READ_ONLY, DENIED, SHUT_OUT, REFUSED -> Outcome.REFUSED;
            case TRY_AGAIN, UNRECOGNIZED -> Outcome.FAILED;
          });
    }
  }

  /** Ends a write that has begun. Without an outcome, it does not count. */
  public void end(Outcomes counters, @Nullable Outcome outcome) {
    Objects.requireNonNull(all).running.remove(this);
    if (outcome != null) {
      counters.bytes.add(outcome == Outcome.OK ? bytes : 0);
      counters.add(outcome, beganNanos);
    }
  }
}
