package io.blockring.client.cluster;

import com.google.protobuf.UnsafeByteOperations;
import io.blockring.client.names.Crcs;
import io.blockring.client.names.Digest;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import io.grpc.Metadata;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Comparator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Sends changes to the nodes, one attempt for each call. All changes of a key go to the same node
 * while that node answers, so that it has every part of an upload when it caches the object. Safe
 * for many threads.
 */
public final class WriteClient {
  /** The header with the token of a writer's key. */
  public static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("blockring-write-token", Metadata.ASCII_STRING_MARSHALLER);

  /** The most bytes in one request of a stream. */
  public static final int PIECE_BYTES = 256 << 10;

  /** A node that has not answered is asked last for this time. */
  private static final Duration AVOIDED = Duration.ofMinutes(1);

  /** The bytes of one change. */
  @FunctionalInterface
  public interface Bytes {
    /** Fills the buffer with the bytes from this offset on. */
    void read(long offset, ByteBuffer target) throws IOException;
  }

  /** The clock of one attempt. */
  public interface Progress {
    /** Notes that the attempt has got further. */
    void advanced();

    /** Returns how much longer the attempt may stand still. */
    long remainingNanos();
  }

  private final ControlClient control;
  private final Routes routes;
  private final Supplier<String> token;
  private final Map<String, Long> silentSinceNanos = new ConcurrentHashMap<>();

  public WriteClient(ControlClient control, Routes routes, Supplier<String> token) {
    this.control = control;
    this.routes = routes;
    this.token = token;
  }

  /**
   * Returns the node's answer. When no node answers, the status is TRY_AGAIN, and {@code
   * is_working} says that the change may still happen.
   *
   * @throws IOException what {@code bytes} throws; the change has not happened
   */
  public WriteReply send(Change change, Bytes bytes, Progress progress)
      throws IOException, InterruptedException {
    long now = System.nanoTime();
    silentSinceNanos.values().removeIf(since -> now - since > AVOIDED.toNanos());
    Routes.Member node =
        routes.candidates(Digest.of(change.getVolumeId(), change.getKey()).high()).stream()
            .min(
                Comparator.comparingLong(
                    member -> silentSinceNanos.getOrDefault(member.id(), Long.MIN_VALUE)))
            .orElse(null);
    if (node == null) {
      return WriteReply.newBuilder().setMessage("no node takes writes").build();
    }
    WriteReply reply =
        control.write(ControlAddress.of(node), token.get(), progress).send(change, bytes);
    if (reply.getNodeIsCutOff() || reply.getIsWorking()) {
      silentSinceNanos.put(node.id(), System.nanoTime());
    }
    return reply;
  }

  /** Returns how many bytes follow a change in its stream. */
  public static long bodyLength(Change change) {
    boolean hasBody =
        change.getKind() == Change.Kind.PUT
            || (change.getKind() == Change.Kind.PUT_PART && !change.hasSource());
    return hasBody ? change.getLength() : 0;
  }

  /** Returns the checksum that travels with a piece. */
  public static int crc(byte[] piece) {
    return Crcs.of(ByteBuffer.wrap(piece));
  }

  /**
   * Returns the array for the next piece. That is the last one's if it fits, because a new array
   * for each piece keeps the garbage collector busy.
   */
  public static byte[] room(byte[] last, long leftBytes) {
    int length = (int) Math.min(PIECE_BYTES, leftBytes);
    return last.length == length ? last : new byte[length];
  }

  /** gRPC copies a request as it takes it, so the array may be used again after that. */
  static WriteRequest piece(Bytes bytes, long offset, byte[] piece) throws IOException {
    bytes.read(offset, ByteBuffer.wrap(piece));
    return WriteRequest.newBuilder()
        .setPiece(UnsafeByteOperations.unsafeWrap(piece))
        .setCrc(crc(piece))
        .build();
  }
}
