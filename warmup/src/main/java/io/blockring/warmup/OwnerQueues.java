package io.blockring.warmup;

import io.blockring.client.flow.BoundedThreads;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;

/**
 * Collects things for each owner, and sends them in batches. A page of names has only one or two
 * objects for each of 1,000 owners, so a batch takes its things from many pages.
 *
 * <p>One thread adds. It waits while {@link #MAX_BATCHES} are unfinished. Closing interrupts them.
 */
final class OwnerQueues<T> implements AutoCloseable {
  /** The most things that wait for their batch to fill. Beyond it the fullest batch is sent. */
  static final int MAX_WAITING = 16_384;

  /** The most batches that are under way or wait for their owner. */
  static final int MAX_BATCHES = 256;

  /** The most batches under way at one owner. So a slow owner leaves requests for the others. */
  private static final int MAX_BATCHES_AT_OWNER = 16;

  /** All batches at an owner proceed together, so more things would miss their deadline sooner. */
  private static final int MAX_THINGS_AT_OWNER = 1_024;

  /** Sends one batch, and reports its own failures. */
  interface Sender<T> {
    void send(String owner, List<T> batch) throws InterruptedException;
  }

  private static final class Line<T> {
    private final String owner;
    private final Semaphore turns;
    private List<T> things = new ArrayList<>();
    private int weight;

    Line(String owner, int batchSize) {
      this.turns =
          new Semaphore(Math.clamp(MAX_THINGS_AT_OWNER / batchSize, 1, MAX_BATCHES_AT_OWNER), true);
      this.owner = owner;
    }
  }

  private final int batchSize;
  private final Sender<T> sender;
  private final Map<String, Line<T>> lines = new HashMap<>();
  private final BoundedThreads threads = new BoundedThreads(MAX_BATCHES);
  private int waiting;

  OwnerQueues(int batchSize, Sender<T> sender) {
    this.batchSize = batchSize;
    this.sender = sender;
  }

  /**
   * @param weight how much of a batch's size the thing takes
   */
  void add(String owner, T thing, int weight) throws InterruptedException {
    Line<T> line = lines.computeIfAbsent(owner, _ -> new Line<>(owner, batchSize));
    line.things.add(thing);
    waiting++;
    line.weight += weight;
    if (line.weight >= batchSize) {
      send(line);
    } else if (waiting == MAX_WAITING) {
      send(Collections.max(lines.values(), Comparator.comparingInt(one -> one.things.size())));
    }
  }

  /** Sends the batches that are not full, and waits until all batches have ended. */
  void finish() throws InterruptedException {
    for (Line<T> line : lines.values()) {
      if (!line.things.isEmpty()) {
        send(line);
      }
    }
    threads.join();
  }

  private void send(Line<T> line) throws InterruptedException {
    List<T> batch = line.things;
    line.things = new ArrayList<>();
    line.weight = 0;
    waiting -= batch.size();
    threads.submit(() -> {
      line.turns.acquire();
      try {
        sender.send(line.owner, batch);
      } finally {
        line.turns.release();
      }
    });
  }

  @Override
  public void close() {
    threads.close();
  }
}
