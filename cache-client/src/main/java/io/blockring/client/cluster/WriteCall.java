package io.blockring.client.cluster;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import io.blockring.wire.v1.WritesGrpc;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** One change on its way to one node. It ends early when it stands still, or the node is silent. */
final class WriteCall {
  private static final Duration LONGEST = Duration.ofMinutes(25);
  private static final Duration STEP = Duration.ofMillis(100);

  /** After this time without a sign of life, a second call asks for one. */
  private static final Duration QUIET = Duration.ofSeconds(1);

  private static final Duration PING_TIMEOUT = Duration.ofSeconds(2);

  private final ControlAddress node;
  private final WritesGrpc.WritesBlockingV2Stub stub;
  private final WriteClient.Progress progress;
  private final BlockingClientCall<WriteRequest, WriteReply> call;
  private long heardNanos = System.nanoTime();
  private String state = "does not answer";
  private @Nullable WriteReply answer;

  WriteCall(
      ControlAddress node, WritesGrpc.WritesBlockingV2Stub stub, WriteClient.Progress progress) {
    this.node = node;
    this.stub = stub;
    this.progress = progress;
    this.call = stub.withDeadlineAfter(LONGEST.toNanos(), NANOSECONDS).write();
  }

  /** See {@link WriteClient#send}. */
  WriteReply send(Change change, WriteClient.Bytes bytes) throws IOException, InterruptedException {
    try {
      boolean isOpen = write(WriteRequest.newBuilder().setChange(change).build());
      byte[] piece = new byte[0];
      for (long sent = 0; isOpen && sent < WriteClient.bodyLength(change); sent += piece.length) {
        piece = WriteClient.room(piece, change.getLength() - sent);
        isOpen = write(WriteClient.piece(bytes, sent, piece));
      }
      call.halfClose();
      while (answer == null) {
        listen(STEP);
      }
      return answer;
    } catch (StatusException e) {
      boolean isSilent = e.getStatus().getCode() == Status.Code.DEADLINE_EXCEEDED;
      return unanswered("does not answer" + (isSilent ? "" : ": " + e.getMessage()));
    } finally {
      call.cancel("the write is over", null);
    }
  }

  /** Returns false when the call takes no more requests. */
  private boolean write(WriteRequest request) throws StatusException, InterruptedException {
    while (answer == null) {
      try {
        boolean isOpen = call.write(request, STEP.toNanos(), NANOSECONDS);
        heard(isOpen && !request.hasChange());
        return isOpen;
      } catch (TimeoutException e) {
        listen(Duration.ZERO);
      }
    }
    return false;
  }

  /** Takes the node's replies, until none has come for this long. */
  private void listen(Duration wait) throws StatusException, InterruptedException {
    try {
      WriteReply reply = call.read(wait.toNanos(), NANOSECONDS);
      while (reply != null && reply.getIsWorking()) {
        state = "waits for " + reply.getMessage();
        heard(reply.getHasAdvanced());
        reply = call.read(0, NANOSECONDS);
      }
      answer = Objects.requireNonNullElse(reply, WriteReply.getDefaultInstance());
      call.read(STEP.toNanos(), NANOSECONDS); // The end of the call follows its answer.
    } catch (TimeoutException e) {
      if (answer == null && progress.remainingNanos() <= 0) {
        answer = unanswered(state);
      } else if (answer == null && System.nanoTime() - heardNanos > QUIET.toNanos()) {
        ping();
      }
    }
  }

  /** A node of version 0.3 sends no keep-alives, but every node refuses an empty call at once. */
  private void ping() throws StatusException, InterruptedException {
    long nanos = Math.min(PING_TIMEOUT.toNanos(), progress.remainingNanos());
    var empty = stub.withDeadlineAfter(nanos, NANOSECONDS).write();
    empty.halfClose();
    while (empty.read() != null) {
      heard(false);
    }
  }

  private void heard(boolean hasAdvanced) {
    heardNanos = System.nanoTime();
    if (hasAdvanced) {
      progress.advanced();
    }
  }

  private WriteReply unanswered(String why) {
    return WriteReply.newBuilder()
        .setIsWorking(true)
        .setMessage("the node at " + node + " " + why)
        .build();
  }
}
