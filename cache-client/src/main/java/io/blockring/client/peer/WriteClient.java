package io.blockring.client.peer;

import com.google.common.base.Suppliers;
import io.blockring.client.flow.HostShare;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Sends changes to the block ports of the nodes, one attempt for each call. A part goes to the node
 * of this host if there is one, so that no block crosses the network twice on its way to its owner.
 * Any other change goes to the owner of its first block. Safe for many threads.
 */
public final class WriteClient {
  /**
   * The most bytes that are read at a time. They stay in the processor's cache until they leave.
   */
  public static final int PIECE_BYTES = 256 << 10;

  /** A node that has not answered is asked last for this time. */
  private static final Duration AVOIDED = Duration.ofMinutes(1);

  /** Makes one attempt: see {@link WriteClient#send}. */
  @FunctionalInterface
  public interface Nodes {
    WriteReply send(Change change, Bytes bytes, Progress progress) throws IOException;
  }

  /** The bytes of one change. */
  @FunctionalInterface
  public interface Bytes {
    /** Fills the buffer with the bytes from this offset on. */
    void read(long offset, ByteBuffer target) throws IOException;

    /**
     * Has the kernel send some bytes from a file, as {@code transferTo} does. Returns 0 if it
     * cannot.
     */
    default long transferTo(long offset, long count, WritableByteChannel socket)
        throws IOException {
      return 0;
    }
  }

  /** The clock of one attempt. */
  public interface Progress {
    /** Notes that the attempt has got further. */
    default void advanced() {}

    /** Returns how much longer the attempt may stand still. */
    long remainingNanos();
  }

  private final PeerClient peers;
  private final Routes routes;
  private final Supplier<String> token;
  private final Map<String, Long> silentSinceNanos = new ConcurrentHashMap<>();
  private final Supplier<Optional<Routes.Member>> ownNode =
      Suppliers.memoizeWithExpiration(this::findOwnNode, 1, TimeUnit.SECONDS);
  private final ByteBudget pieces =
      new ByteBudget(HostShare.current().bufferBytes() / 4, PIECE_BYTES);

  /**
   * @param token gives the token of a writer's key; empty for nodes without keys
   */
  public WriteClient(PeerClient peers, Routes routes, Supplier<String> token) {
    this.peers = peers;
    this.routes = routes;
    this.token = token;
  }

  /**
   * Returns the node's answer. When no node answers, the status is TRY_AGAIN, and {@code
   * is_working} says that the change may still happen.
   *
   * @throws IOException what {@code bytes} throws; the change has not happened
   */
  public WriteReply send(Change change, Bytes bytes, Progress progress) throws IOException {
    long now = System.nanoTime();
    silentSinceNanos.values().removeIf(since -> now - since > AVOIDED.toNanos());
    WriteRequest request = WriteRequest.newBuilder().setChange(change).build();
    WriteCall.Body body = (to, offset, maxBytes) -> sendSome(to, bytes, offset, maxBytes, progress);
    WriteReply reply = WriteReply.newBuilder().setMessage("no node takes writes").build();
    for (Routes.Member node : nodes(change)) {
      WriteCall call = new WriteCall(request, body, progress);
      reply = call.send(peers.writesTo(node), token.get());
      if (reply.getNodeIsCutOff() || reply.getIsWorking()) {
        silentSinceNanos.put(node.id(), System.nanoTime());
      }
      if (!call.isTurnedAway || progress.remainingNanos() <= 0) {
        break;
      }
    }
    return reply;
  }

  /** Early in an upgrade, the only node that takes writes may be far from the owner. */
  private List<Routes.Member> nodes(Change change) {
    long hash = placementHash(change);
    List<Routes.Member> near = routes.candidates(hash);
    Map<String, Long> silent = new HashMap<>(silentSinceNanos); // A sort needs values that stay.
    boolean areAllAvoided = near.stream().map(Routes.Member::id).allMatch(silent::containsKey);
    return Stream.concat(
            change.getKind() == Change.Kind.PUT_PART ? ownNode.get().stream() : Stream.of(),
            (areAllAvoided ? routes.allCandidates(hash) : near).stream())
        .distinct()
        .sorted(Comparator.comparingLong(node -> silent.getOrDefault(node.id(), Long.MIN_VALUE)))
        .toList();
  }

  /** Finds the node behind the {@link LocalSocket}, if it is alive and has a weight. */
  private Optional<Routes.Member> findOwnNode() {
    String address = peers.localSocket == null ? "" : peers.localSocket.address();
    if (address.isEmpty()) {
      return Optional.empty();
    }
    return routes.allCandidates(0).stream()
        .filter(node -> PeerClient.addressOf(node).toString().equals(address))
        .findAny()
        .flatMap(node -> routes.member(node.id()));
  }

  /**
   * With another size of blocks the parts spread as well, but fewer blocks stay where they land.
   */
  private static long placementHash(Change change) {
    String key = change.getKey().isEmpty() ? "/" : change.getKey();
    return new ObjectName(VolumeId.parse(change.getVolumeId()), key)
        .placement()
        .hash((int) (change.getOffset() / Blocks.DEFAULT_BLOCK_BYTES));
  }

  private int sendSome(PeerConnection to, Bytes bytes, long offset, int maxBytes, Progress progress)
      throws PeerFault, IOException {
    int sent = to.sendFile(bytes, offset, Math.min(4 * PIECE_BYTES, maxBytes));
    if (sent > 0) {
      return sent;
    }
    try (var loan = pieces.borrow(Permits.Holder.SELF, progress.remainingNanos() / 1_000_000)) {
      if (loan == null) {
        throw new IOException("other saves have kept all " + pieces.buffers() + " buffers");
      }
      bytes.read(offset, loan.buffer().limit(Math.min(PIECE_BYTES, maxBytes)));
      return to.sendWrite(loan.buffer().flip());
    }
  }

  /** Returns how many bytes follow a change. */
  public static long bodyLength(Change change) {
    boolean hasBody =
        change.getKind() == Change.Kind.PUT
            || (change.getKind() == Change.Kind.PUT_PART && !change.hasSource());
    return hasBody ? change.getLength() : 0;
  }
}
