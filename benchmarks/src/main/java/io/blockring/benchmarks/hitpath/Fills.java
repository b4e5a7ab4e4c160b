package io.blockring.benchmarks.hitpath;

import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import java.nio.ByteBuffer;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** Makes a node fetch block after block of an object that it does not have, at a steady rate. */
final class Fills implements AutoCloseable {
  private static final int BLOCK_BYTES = 4 << 20;

  private final ServingNode node;
  private final long nanosPerBlock;
  private final long start = System.nanoTime();
  private final FutureTask<@Nullable Void> filling = new FutureTask<>(this::run);
  private volatile boolean isOver;
  private volatile long blocks;

  /** Starts at once. */
  Fills(ServingNode node, int megabytesPerSecond) {
    this.node = node;
    this.nanosPerBlock = BLOCK_BYTES * 1_000L / megabytesPerSecond;
    Thread.ofPlatform().start(filling);
  }

  /** Asks for one cell of each block: the node fetches all of it. */
  @SuppressWarnings("NonAtomicVolatileUpdate") // Only this thread writes.
  private @Nullable Void run() throws ReadException {
    ByteBuffer cell = ByteBuffer.allocateDirect(4096);
    while (!isOver && (blocks + 1) * BLOCK_BYTES < Servers.COLD_BYTES) {
      ReadScope scope = ReadScope.forReader(30_000);
      node.client().read(node.cold(), blocks * BLOCK_BYTES, cell.clear(), scope);
      blocks++;
      LockSupport.parkNanos(start + blocks * nanosPerBlock - System.nanoTime());
    }
    return null;
  }

  /** What came in, from the start until now. */
  double megabytesPerSecond() {
    return blocks * (BLOCK_BYTES / 1e6) / ((System.nanoTime() - start) / 1e9);
  }

  /** Throws what ended the fills early. */
  @Override
  public void close() throws Exception {
    isOver = true;
    filling.get();
  }
}
