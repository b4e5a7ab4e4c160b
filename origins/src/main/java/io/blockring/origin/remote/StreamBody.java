package io.blockring.origin.remote;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimiter.Permit;
import io.blockring.origin.OriginLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Moves a GET's bytes from the socket into the buffer of its one reader. The alarm is a second
 * thread that drops the connection at the deadline or when the body stalls, which wakes the reader
 * wherever it waits. A body that was read to its end gives its connection back, any other closes
 * it.
 */
final class StreamBody implements Origin.Body {
  private static final int MAX_READ_BYTES = 128 * 1024;

  private final String what;
  private final Permit permit;
  private final Download<?> download;
  private final RangeCheck.Expected expected;
  private final OriginCounters counters;
  private final Alarms alarms;
  private final Future<?> alarm;
  private final @Nullable Future<?> stallCheck;

  /** Counts the starts and ends of reads, so it is odd while the reader waits for the socket. */
  private final AtomicLong steps = new AtomicLong();

  private long stepsAtLastCheck;
  private byte @Nullable [] scratch;
  private int delivered;
  private boolean isOver;
  private volatile @Nullable String whyDropped;

  /** The timer of all bodies of one origin. */
  static final class Alarms implements AutoCloseable {
    private final ScheduledThreadPoolExecutor timer;
    private final OriginLimits limits;

    /** After a stalled body, new bodies get all their time: the store may just be slow. */
    private volatile long watchFromNanos = System.nanoTime();

    Alarms(String bucket, OriginLimits limits) {
      this.limits = limits;
      this.timer =
          new ScheduledThreadPoolExecutor(
              1, Thread.ofPlatform().daemon().name("origin-alarms-" + bucket).factory());
      timer.setRemoveOnCancelPolicy(true);
    }

    @Override
    public void close() {
      timer.shutdownNow();
    }
  }

  StreamBody(
      String what,
      Permit permit,
      Download<?> download,
      RangeCheck.Expected expected,
      OriginCounters counters,
      Alarms alarms,
      long deadlineNanos) {
    this.what = what;
    this.permit = permit;
    this.download = download;
    this.expected = expected;
    this.counters = counters;
    this.alarms = alarms;
    long now = System.nanoTime();
    boolean hasTime = deadlineNanos - now > alarms.limits.stallTimeout().toNanos();
    this.alarm =
        alarms.timer.schedule(
            () -> dropAtDeadline(hasTime), deadlineNanos - now, TimeUnit.NANOSECONDS);
    // Only a body with an identity can be resumed at its first missing byte.
    boolean isWatched = expected.metadata().identity() != null && now - alarms.watchFromNanos >= 0;
    long period = alarms.limits.hedgeAfter().toNanos();
    this.stallCheck =
        isWatched
            ? alarms.timer.scheduleWithFixedDelay(
                this::dropIfStalled, period, period, TimeUnit.NANOSECONDS)
            : null;
  }

  /** A body that still trickles after a long time shares its link with too many others. */
  private void dropAtDeadline(boolean hadTime) {
    long now = steps.get();
    if (hadTime && now > 2 && now % 2 == 1) {
      permit.trickled();
    }
    drop("the deadline passed");
  }

  /** Drops the connection when one read has been waiting since the previous check. */
  private void dropIfStalled() {
    long now = steps.get();
    if (now % 2 == 1 && now == stepsAtLastCheck) {
      alarms.watchFromNanos = System.nanoTime() + alarms.limits.stallTimeout().toNanos();
      drop("no byte came for " + alarms.limits.hedgeAfter().toMillis() + " ms");
    }
    stepsAtLastCheck = now;
  }

  @Override
  public ObjectMetadata metadata() {
    return expected.metadata();
  }

  @Override
  public int length() {
    return expected.length();
  }

  @Override
  public int read(ByteBuffer target) throws OriginException {
    if (!target.hasRemaining()) {
      throw new IllegalArgumentException("the buffer has no room");
    }
    if (delivered == length()) {
      end();
      return -1;
    }
    if (isOver) {
      throw broken(new IOException("the body was closed"));
    }
    try {
      steps.incrementAndGet();
      int count = transfer(target);
      steps.incrementAndGet();
      if (count < 0) {
        throw new IOException("the body ended early");
      }
      delivered += count;
      counters.bytes.add(count);
      if (delivered == length()) {
        end();
      }
      return count;
    } catch (IOException | RuntimeException e) {
      throw broken(e);
    }
  }

  private int transfer(ByteBuffer target) throws IOException {
    int wanted = Math.min(target.remaining(), length() - delivered);
    if (target.hasArray()) {
      int count =
          download.stream().read(target.array(), target.arrayOffset() + target.position(), wanted);
      target.position(target.position() + Math.max(count, 0));
      return count;
    }
    if (scratch == null) {
      scratch = new byte[Math.min(MAX_READ_BYTES, length())];
    }
    int count = download.stream().read(scratch, 0, Math.min(wanted, scratch.length));
    target.put(scratch, 0, Math.max(count, 0));
    return count;
  }

  /** Every byte was read: gives the connection back, unless more follows than was announced. */
  private void end() throws OriginException {
    if (isOver) {
      return;
    }
    try {
      if (!expected.isCounted() && download.stream().read() >= 0) {
        fail(Kind.BROKEN);
        throw new OriginException(
            Kind.BROKEN, "%s: more than the %d bytes of the range".formatted(what, length()));
      }
      download.finish();
    } catch (IOException | RuntimeException e) {
      download.abort().run(); // All bytes are here, so only the connection is lost.
    }
    stopAlarms();
    permit.succeeded();
  }

  private OriginException broken(Exception cause) {
    if (whyDropped == null && cause.getCause() instanceof OriginException known) {
      fail(known.kind());
      return known;
    }
    fail(Kind.UNAVAILABLE);
    String why = whyDropped != null ? whyDropped : HostNetwork.whyNoAnswer(cause);
    return new OriginException(
        Kind.UNAVAILABLE,
        "%s: broke off after %d of %d bytes: %s".formatted(what, delivered, length(), why),
        cause);
  }

  private void fail(Kind kind) {
    stopAlarms();
    download.abort().run();
    permit.failed(kind);
  }

  private void stopAlarms() {
    isOver = true;
    alarm.cancel(false);
    if (stallCheck != null) {
      stallCheck.cancel(false);
    }
  }

  private void drop(String why) {
    whyDropped = why;
    // Closing may block, so it must not run on the one thread that serves every alarm.
    Thread.ofVirtual().name("origin-alarm").start(download.abort());
    permit.failed(Kind.UNAVAILABLE);
  }

  @Override
  public void close() {
    if (!isOver) {
      stopAlarms();
      download.abort().run();
      permit.abandoned();
    }
  }
}
