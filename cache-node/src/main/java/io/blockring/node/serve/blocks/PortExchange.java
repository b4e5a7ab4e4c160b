package io.blockring.node.serve.blocks;

import static io.blockring.node.serve.http.HttpConnection.field;
import static io.blockring.node.serve.http.HttpConnection.newHead;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.Trouble;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ReadAhead.Hint;
import io.blockring.client.read.TierName;
import io.blockring.node.read.fill.Filling;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.RefusedException;
import io.blockring.store.BlockLease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers one request: finds the bytes, sends keep-alives until they are there, and makes sure that
 * the reply ends. Use it only on the connection's event loop.
 */
final class PortExchange implements HttpConnection.Exchange {
  private static final Logger LOG = LoggerFactory.getLogger(PortExchange.class);

  /** The longest a plain reader may take for one reply. A verified one has its own deadline. */
  private static final Duration MAX_PLAIN_REPLY = Duration.ofMinutes(5);

  final Connection connection;
  final BlockPort port;
  final BlockRequest request;
  final long startedNanos = System.nanoTime();
  private @Nullable BlockRange range;
  private @Nullable Reply reply;
  private @Nullable Future<?> keepAlives;
  private @Nullable Future<?> deadline;
  private @Nullable String failure;
  private @Nullable TierName deliveredFrom;
  private boolean isOver;

  /** From the head on there is no other status. */
  boolean isHeadSent;

  PortExchange(Connection connection, BlockPort port, BlockRequest request) {
    this.connection = connection;
    this.port = port;
    this.request = request;
    port.counters().active.increment();
  }

  void start() {
    answer(request.member != null);
  }

  /**
   * @param isNameChecked whether the version is known to belong to the key that the request names
   */
  private void answer(boolean isNameChecked) {
    try {
      compareRings();
      BlockRange resolved = request.resolve(blockBytes());
      range = resolved;
      if (isNameChecked || !awaitsNameCheck(resolved.version())) {
        answer(resolved);
      }
    } catch (RefusedException e) {
      refuse(e.trouble());
    } catch (RuntimeException e) {
      LOG.error("block port: {} failed, trace {}", request, request.scope.traceId(), e);
      if (isHeadSent) {
        reset();
      } else {
        refuse(new Trouble(Refusal.FAILED, "internal error: " + e));
      }
    }
  }

  /** Has the reply release what it holds. */
  private void release() {
    Reply given = reply;
    reply = null;
    if (given != null) {
      given.abandon();
    }
  }

  private boolean awaitsNameCheck(Version version) {
    CompletionStage<Optional<Answer>> check = port.service.checkName(version, request.scope);
    if (check != null) {
      waits();
      check.thenAccept(refusal -> connection.onLoop(() -> nameChecked(refusal)));
    }
    return check != null;
  }

  private void nameChecked(Optional<Answer> refusal) {
    if (!isOver && !isHeadSent) {
      refusal.ifPresentOrElse(no -> refuse(Trouble.of(no)), () -> answer(true));
    }
  }

  private void answer(BlockRange resolved) throws RefusedException {
    trace(resolved);
    if (request.scope.isExpired()) {
      throw new RefusedException(Refusal.DEADLINE, "the deadline had passed on arrival");
    }
    if (request.isHead && request.kind != BlockWire.Kind.PEEK) {
      List<Hint> answers = port.service.hintAll(request.hinted(resolved), request.scope);
      StringBuilder head = field(newHead(status(answers.getFirst())), "content-length").append(0);
      for (int i = 1; i < answers.size(); i++) {
        field(head, BlockWire.FURTHER).append(status(answers.get(i)));
      }
      isHeadSent = true;
      connection.endWith(connection.encode(head, 0));
      return;
    }
    if (request.isSuspect) {
      port.service.suspect(resolved.key());
    }
    BlockLease lease = port.service.lease(resolved);
    if (lease == null) {
      missed(resolved);
    } else if (request.named.isHeld() && lease.length() != resolved.blockLength()) {
      // A digest does not tell the length, so the asker may be wrong: the block stays.
      try (lease) {
        throw new RefusedException(
            Refusal.FAILED,
            "block %s has %d bytes here, by the object's size it has %d"
                .formatted(resolved.key(), lease.length(), resolved.blockLength()));
      }
    } else {
      TierName tier = isRead() ? port.service.tierOfResident(resolved.key()) : TierName.SSD;
      reply = new ResidentReply(this, resolved, lease, tier);
      reply.start();
    }
  }

  private static int status(Hint hint) {
    return switch (hint) {
      case TAKEN -> BlockWire.HINT_TAKEN;
      case NEEDLESS -> BlockWire.HINT_NEEDLESS;
      case REFUSED -> BlockWire.HINT_REFUSED;
    };
  }

  /** Nobody waits for background traffic, so it leaves no trace. */
  private void trace(BlockRange asked) {
    if (request.isHead || request.named.isHeld() || !request.scope.trafficClass().isForReader()) {
      return;
    }
    if (request.member != null) {
      connection.trace().belongsTo(request.member);
    }
    Version version = asked.version();
    long offset = (long) asked.blockIndex() * version.blockBytes() + asked.offset();
    connection.trace().reads(version.name(), version, offset, asked.length());
  }

  /** Bytes of the reply have been handed to the kernel. */
  void sent(TierName tier, long bytes) {
    port.counters().bytes.add(bytes);
    connection.trace().sent(bytes, tier);
    if (request.member == null) {
      port.service.counters().bytes.add(tier, request.scope.trafficClass(), bytes);
      deliveredFrom = tier;
    }
  }

  /** The volume's block size. A request by digest needs none. */
  private int blockBytes() throws RefusedException {
    if (request.named.isHeld()) {
      return 0;
    }
    int blockBytes = port.service.blockBytes(request.named.volume());
    if (blockBytes < 0) {
      throw new RefusedException(
          Refusal.UNKNOWN_VOLUME, "this node does not know volume " + request.named.volume());
    }
    return blockBytes;
  }

  private boolean isRead() {
    return request.kind != BlockWire.Kind.PEEK;
  }

  /** The store does not have the block, or not any more. */
  void missed(BlockRange asked) {
    // A process that stood still for seconds finds the requests of that time before it hears that
    // nobody waits for their replies any more.
    boolean isFilled = isRead() && !connection.hasClientLeft();
    Filling filling = isFilled ? port.service.fill(asked, request.scope, request.kind) : null;
    if (filling == null) {
      refuse(new Trouble(Refusal.ABSENT, "block " + asked.key() + " is not here"));
    } else {
      connection.sizeSendBuffer(request.scope.trafficClass(), false);
      reply = new FillingReply(this, asked, filling);
      reply.start();
    }
  }

  private void compareRings() {
    if (!request.ring.isEmpty() && !request.ring.equals(port.ring.get())) {
      port.otherRing.accept(request.ring);
    }
  }

  /**
   * The first byte is not there yet. A verified reader gets keep-alives from now on; a plain one
   * has its own timeout, and may not know what a 102 is.
   */
  void waits() {
    if (deadline != null || isOver) {
      return;
    }
    long left = Math.max(0, request.scope.deadlineNanos() - System.nanoTime());
    deadline = connection.later(this::deadlinePassed, left);
    if (request.isVerified) {
      long elapsed = System.nanoTime() - startedNanos;
      long first = TimeUnit.MILLISECONDS.toNanos(BlockWire.FIRST_KEEP_ALIVE_MILLIS);
      keepAlives = connection.keepAlives(this::keepAlive, Math.max(0, first - elapsed));
    }
  }

  private void keepAlive() {
    if (reply == null) {
      sendInterim("", null);
    } else {
      reply.keepAlive();
    }
  }

  /** Sends a {@link Connection#interim} as a keep-alive, while the head has not left. */
  void sendInterim(String name, @Nullable String value) {
    if (!isHeadSent && connection.channel().isWritable()) {
      connection.channel().writeAndFlush(connection.interim(name, value));
    }
  }

  private void deadlinePassed() {
    long millis = (System.nanoTime() - startedNanos) / 1_000_000;
    String why = "not there " + millis + " ms after the request, when its deadline passed";
    Trouble trouble = new Trouble(Refusal.DEADLINE, why);
    if (isHeadSent && reply != null) {
      reply.breakOff(trouble);
    } else {
      refuse(trouble);
    }
  }

  /** Sends a refusal, in place of the reply that is being prepared. */
  void refuse(Trouble trouble) {
    if (isOver || isHeadSent) {
      return;
    }
    release();
    isHeadSent = true;
    if (trouble.refusal() != Refusal.ABSENT) {
      failed(trouble.message());
    }
    if (trouble.refusal() == Refusal.BUSY) {
      port.counters().shedRequests.increment();
    }
    connection.refuse(trouble, request.scope.traceId(), range, request.isHead);
  }

  /** Notes a failure for the log. The first reason counts. */
  void failed(String reason) {
    failure = failure == null ? reason : failure;
  }

  /** Resets a reader that is too slow. */
  @Override
  public void tick(long now, boolean isStalled) {
    boolean isTooLong =
        request.isVerified
            ? isHeadSent && now - request.scope.deadlineNanos() > 0
            : now - startedNanos > MAX_PLAIN_REPLY.toNanos();
    if (isStalled || isTooLong) {
      port.counters().stalledReaders.increment();
      failed("the reader was too slow");
      reset();
    }
  }

  /** Resets the connection, because the head has left and its bytes cannot follow. */
  void reset() {
    failed("the reply broke off");
    port.counters().resets.increment();
    connection.reset();
  }

  @Override
  public void ended(boolean isGone) {
    isOver = true;
    release();
    port.readLog.ended(request.scope, startedNanos, request, failure);
    if (deliveredFrom != null && failure == null && !isGone) {
      long nanos = System.nanoTime() - startedNanos;
      port.service.counters().onRead(deliveredFrom, request.scope.trafficClass(), nanos);
    }
    port.counters().active.decrement();
    if (keepAlives != null) {
      keepAlives.cancel(false);
    }
    if (deadline != null) {
      deadline.cancel(false);
    }
  }

  @Override
  public void writable() {
    if (reply != null) {
      reply.writable();
    }
  }
}
