package io.blockring.benchmarks.dataset;

import io.blockring.benchmarks.Goal;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Sixteen threads that read a data set in shuffled order, pass after pass, until they close. */
final class Readers implements AutoCloseable {
  private static final int THREADS = 16;
  private static final int SHOWN_FAILURES = 3;

  /** Each run has another order, and each benchmark has the same orders. */
  private static final Random SEEDS = new Random(1);

  private final String name;
  private final ImageNames files;
  private final List<Integer> order;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicLong next = new AtomicLong();
  private final AtomicLong failures = new AtomicLong();
  private final LongAdder reads = new LongAdder();
  private final LongAdder slowReads = new LongAdder();
  private volatile boolean isClosed;

  private Readers(String name, ImageNames files) {
    this.name = name;
    this.files = files;
    this.order = new ArrayList<>(IntStream.range(0, files.count()).boxed().toList());
    Collections.shuffle(order, new Random(SEEDS.nextLong()));
  }

  static Readers start(String name, ImageNames files, Supplier<Reader> source) {
    Readers readers = new Readers(name, files);
    for (int i = 0; i < THREADS; i++) {
      readers.threads.add(Thread.ofPlatform().daemon().start(() -> readers.run(source)));
    }
    return readers;
  }

  /** Returns how many reads have brought the right bytes. */
  long reads() {
    return reads.sum();
  }

  /** Returns when as many reads have ended as there are files, or after a time. */
  void awaitPass(Duration longest) throws InterruptedException {
    long start = System.nanoTime();
    while (reads() + failures.get() < order.size()
        && System.nanoTime() - start < longest.toNanos()) {
      Thread.sleep(Duration.ofMillis(10));
    }
  }

  /** Returns how many of them took at least as long as an answer of the bucket. */
  long slowReads() {
    return slowReads.sum();
  }

  private void run(Supplier<Reader> source) {
    try (Reader reader = source.get()) {
      while (!isClosed) {
        readNext(reader);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void readNext(Reader reader) {
    int index = order.get((int) (next.getAndIncrement() % order.size()));
    long start = System.nanoTime();
    try {
      reader.read(files.file(index));
      reads.increment();
      if (System.nanoTime() - start >= Release.BUCKET_DELAY.toNanos()) {
        slowReads.increment();
      }
    } catch (IOException e) {
      if (failures.incrementAndGet() <= SHOWN_FAILURES) {
        Release.say("%s: a read failed: %s", name, e);
      }
    }
  }

  /** Ends the threads. If any read has failed, it prints a goal that is not met. */
  @Override
  public void close() throws InterruptedException {
    isClosed = true;
    for (Thread thread : threads) {
      if (!thread.join(Duration.ofMinutes(2))) {
        throw new IllegalStateException(name + ": a read has not ended within 2 minutes");
      }
    }
    if (failures.get() > 0) {
      Goal.atMost(name + ": failed reads", (double) failures.get(), 0);
    }
  }
}
