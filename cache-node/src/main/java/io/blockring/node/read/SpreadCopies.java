package io.blockring.node.read;

import io.blockring.client.namespace.BlockKey;
import io.blockring.client.namespace.BlockRange;
import io.blockring.client.read.TierName;
import io.blockring.node.store.BlockStore;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies of blocks that other members keep. Those that this node has for readers that were sent
 * along the line or could not wait for the owner it gives up when those have gone; what it kept for
 * an owner who was away goes first where room is needed. Safe for many threads.
 */
public final class SpreadCopies implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(SpreadCopies.class);

  /** Unread for so long, a copy goes. */
  static final Duration KEPT = Duration.ofSeconds(30);

  private static final Duration EVERY = Duration.ofSeconds(5);

  /** More are copied without being given up by themselves: they age as all blocks do. */
  private static final int MOST = 4096;

  private record Copy(BlockRange block, long readNanos) {}

  private final BlockStore store;
  private final Predicate<BlockRange> isMissed;
  private final LongSupplier nanoTime;
  private final Map<BlockKey, Copy> copies = new ConcurrentHashMap<>();
  private final Thread thread;

  /**
   * @param isMissed whether others rely on this node for the block by now
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public SpreadCopies(BlockStore store, Predicate<BlockRange> isMissed, LongSupplier nanoTime) {
    this.store = store;
    this.isMissed = isMissed;
    this.nanoTime = nanoTime;
    this.thread = Thread.ofVirtual().name("spread-copies").unstarted(this::run);
  }

  /** Begins to give up what is unread. */
  public SpreadCopies start() {
    thread.start();
    return this;
  }

  /**
   * A block came in here. From another member it is a copy, unless others rely on this node for it;
   * what came from the bucket nobody else may have.
   */
  public void filled(BlockRange block, TierName tier) {
    if (tier == TierName.PEER && copies.size() < MOST && !isMissed.test(block)) {
      copies.put(block.key(), new Copy(block, nanoTime.getAsLong()));
    }
  }

  /** Somebody wants a block here for its own sake: it is no copy for readers of the moment. */
  public void keep(BlockKey block) {
    copies.remove(block);
  }

  /** Another member has taken a block to keep it. */
  void taken(BlockRange block) {
    if (!isMissed.test(block)) {
      store.setCopy(block.key(), true);
    }
  }

  /** A block is read. */
  void read(BlockRange block) {
    if (!copies.isEmpty()) {
      long now = nanoTime.getAsLong();
      copies.computeIfPresent(block.key(), (key, copy) -> new Copy(copy.block(), now));
    }
  }

  /** Copies kept now. */
  public int count() {
    return copies.size();
  }

  void giveUpUnread() {
    long now = nanoTime.getAsLong();
    for (Copy copy : copies.values()) {
      if (now - copy.readNanos() >= KEPT.toNanos() && copies.remove(copy.block().key(), copy)) {
        giveUp(copy.block());
      }
    }
  }

  private void run() {
    try {
      while (true) {
        Thread.sleep(EVERY);
        giveUpUnread();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt(); // closing
    }
  }

  /** One that fails stays, and ages as all blocks do. */
  private void giveUp(BlockRange block) {
    try {
      if (!isMissed.test(block)) {
        store.drop(block.key(), BlockStore.DropReason.EVICTED);
      }
    } catch (RuntimeException e) {
      LOG.error("the copy of {} that nobody reads any more could not be given up", block, e);
    }
  }

  /** Gives all copies up: after a restart nobody would know them for what they are. */
  @Override
  public void close() {
    thread.interrupt();
    copies.values().forEach(copy -> giveUp(copy.block()));
  }
}
