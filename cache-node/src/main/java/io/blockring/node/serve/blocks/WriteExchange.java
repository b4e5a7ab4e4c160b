package io.blockring.node.serve.blocks;

import static io.blockring.node.serve.http.HttpConnection.field;
import static io.blockring.node.serve.http.HttpConnection.newHead;

import io.blockring.client.peer.BlockWire;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.write.WriteProgress;
import io.blockring.node.write.WriteService;
import io.blockring.wire.v1.WriteReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

/**
 * One write on a connection of the block port. A virtual thread does the work, and asks the caller
 * for bytes when it has room for them. Only the event loop touches that room meanwhile, and all
 * fields.
 */
final class WriteExchange implements HttpConnection.Exchange {
  /**
   * A caller has this long for each step of its bytes, and a write to end after its caller has
   * left.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final int STEP_BYTES = 256 << 10;
  static final ByteBuffer NO_ROOM = ByteBuffer.allocate(0);

  private final Connection connection;
  private final WriteProgress progress = new WriteProgress();
  private final ByteBuffer request;
  private final Thread worker;
  private final Future<?> keepAlives;
  private ByteBuffer room = NO_ROOM;
  private CompletableFuture<Boolean> isFilled = CompletableFuture.completedFuture(true);
  private long askedNanos;

  WriteExchange(Connection connection, ServedWrites service, WriteService.Caller caller) {
    this.connection = connection;
    this.keepAlives = connection.keepAlives(this::keepAlive, Connection.KEEP_ALIVE_NANOS);
    // A short request is asked for at once, which spares it two changes of thread.
    boolean isShort = caller.requestBytes() <= WriteService.SHORT_REQUEST_BYTES;
    this.request = ByteBuffer.allocate(isShort ? caller.requestBytes() : 0);
    this.worker =
        Thread.ofVirtual()
            .name("write")
            .unstarted(() -> {
              WriteReply reply = service.write(caller, this::receive, progress);
              progress.end(reply);
              connection.onLoop(() -> end(reply));
            });
    if (request.hasRemaining()) {
      ask(request, new CompletableFuture<>());
    }
    isFilled.thenAccept(isWhole -> {
      request.rewind().limit(isWhole ? request.capacity() : 0);
      worker.start();
    });
  }

  private void receive(ByteBuffer target) throws IOException {
    if (request.hasRemaining()) {
      target.put(request);
      return;
    }
    CompletableFuture<Boolean> filled = new CompletableFuture<>();
    connection.onLoop(() -> ask(target, filled));
    if (!filled.join()) { // The loop keeps the deadline, because it writes into the target.
      throw new IOException("the rest of the write has not come");
    }
  }

  private void ask(ByteBuffer target, CompletableFuture<Boolean> filled) {
    room = target;
    isFilled = filled;
    progress.receives(true);
    askedNanos = System.nanoTime();
    send(WriteReply.newBuilder().setIsWorking(true).setWantedBytes(target.remaining()).build());
  }

  /** Returns where the next bytes belong. Call {@link #received} after putting some there. */
  ByteBuffer room() {
    return room;
  }

  void received(int bytes) {
    if (room.position() / STEP_BYTES != (room.position() + bytes) / STEP_BYTES) {
      askedNanos = System.nanoTime();
    }
    if (!room.position(room.position() + bytes).hasRemaining()) {
      giveRoomBack(true);
    }
  }

  private void giveRoomBack(boolean isWhole) {
    room = NO_ROOM;
    progress.receives(false);
    isFilled.complete(isWhole);
  }

  @Override
  public void tick(long nowNanos, boolean isStalled) {
    if (room.hasRemaining() && nowNanos - askedNanos > TIMEOUT.toNanos()) {
      connection.reset();
    }
  }

  private void keepAlive() {
    if (connection.channel().isWritable()) {
      send(progress.keepAlive());
    }
  }

  private void send(WriteReply interim) {
    connection.write(
        connection.interim(BlockWire.WRITE_REPLY, encoded(interim)),
        true,
        isSent -> {
          if (!isSent) {
            giveRoomBack(false);
          }
        });
  }

  private void end(WriteReply reply) {
    keepAlives.cancel(false);
    StringBuilder head = field(newHead(204), BlockWire.WRITE_REPLY).append(encoded(reply));
    connection.endWith(connection.encode(head, 0));
  }

  private static String encoded(WriteReply reply) {
    int length = Math.min(reply.getMessage().length(), 2 * BlockWire.MAX_REASON_BYTES);
    WriteReply cut = reply.toBuilder().setMessage(reply.getMessage().substring(0, length)).build();
    return Base64.getEncoder().encodeToString(cut.toByteArray());
  }

  /** A write whose caller has left gets some time to end its mark. */
  @Override
  public void ended(boolean isGone) {
    if (isGone) {
      keepAlives.cancel(false);
      giveRoomBack(false);
      CompletableFuture.delayedExecutor(TIMEOUT.toNanos(), TimeUnit.NANOSECONDS, Runnable::run)
          .execute(worker::interrupt);
    }
  }
}
