package io.blockring.client.peer;

import com.google.common.base.Suppliers;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Digest;
import io.blockring.client.peer.BlockWire.Kind;
import io.blockring.client.read.Answer;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadPath;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.client.read.Tier;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Gets the blocks that a process reads again from the node of its own host. The first read of a
 * block goes to its owner, the second has that node make a local copy, and the later ones get the
 * copy. Safe for many threads: a race only sends a read the other way. See ADR 0079.
 */
public final class Rereads {
  /** The table has a mark for each of so many blocks, and takes 2 MiB. */
  private static final int BLOCKS = 1 << 20;

  /** A mark has 15 bits of its block's hash. This bit says that the node has sent the block. */
  private static final int COPIED = 1;

  /** After so many refusals in a row, the node's disks are probably full. */
  private static final int MAX_REFUSALS = 16;

  /** A node that has no room is asked for a copy at one read in so many. */
  private static final int READS_PER_TRY = 32;

  private final PeerClient peers;
  private final Routes routes;
  private final Supplier<String> keeper;
  private final Supplier<short[]> marks = Suppliers.memoize(() -> new short[BLOCKS]);
  private int refusals;

  public Rereads(PeerClient peers, Routes routes) {
    this.peers = peers;
    this.routes = routes;
    LocalSocket local = peers.localSocket;
    this.keeper =
        local == null
            ? () -> ""
            : Suppliers.memoizeWithExpiration(
                () -> local.read(local.keeperFile()), 2, TimeUnit.SECONDS);
  }

  /** Returns the tier that comes before a block's owner. It notes each read, also a miss. */
  public Tier before(Routes.Member owner) {
    return new Tier("local copy", (range, sink, scope) -> read(owner, range, sink, scope));
  }

  private Answer read(Routes.Member owner, BlockRange range, ByteSink sink, ReadScope scope)
      throws IOException {
    Routes.Member own = routes.member(keeper.get()).orElse(owner);
    if (own.equals(owner) || !peers.isReady(own)) {
      return new Answer.Absent("not asked");
    }
    long hash = Digest.mix(range.key().version().low() + range.blockIndex());
    int index = (int) hash & (BLOCKS - 1);
    int seen = (int) (hash >> 48) & ~COPIED;
    int mark = marks.get()[index];
    boolean isMost = range.length() >= range.blockLength() / 2;
    boolean isWanted = isMost && mark == seen && mayHaveRoom();
    if (!isWanted && mark != (seen | COPIED)) {
      marks.get()[index] = (short) (isMost ? seen : mark);
      return new Answer.Absent("none is known");
    }
    // If the node is late, the owner is asked beside it.
    var tiers = peers.tiers(List.of(own, owner), isMost ? Kind.COPY : Kind.PEEK, routes);
    Answer answer = tiers.getFirst().source().read(range, sink, scope);
    boolean isKept = answer instanceof Answer.Complete;
    marks.get()[index] = (short) (isKept ? seen | COPIED : seen);
    if (isWanted) {
      refusals = isKept ? 0 : Math.min(MAX_REFUSALS, refusals + 1);
    }
    return answer instanceof Answer.Busy busy ? new Answer.Failed(busy.reason()) : answer;
  }

  /** Whether the node has sent the range from a copy, which may have no mark. Makes no copy. */
  public boolean peek(BlockRange range, ByteSink sink, ReadScope scope) throws IOException {
    List<Routes.Member> own = routes.member(keeper.get()).stream().toList();
    return ReadPath.read(peers.tiers(own, Kind.PEEK, routes), range, sink, scope)
        instanceof Answer.Complete;
  }

  private boolean mayHaveRoom() {
    return refusals < MAX_REFUSALS || ThreadLocalRandom.current().nextInt(READS_PER_TRY) == 0;
  }
}
