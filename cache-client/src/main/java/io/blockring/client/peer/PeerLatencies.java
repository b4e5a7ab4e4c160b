package io.blockring.client.peer;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import java.util.function.LongSupplier;

/**
 * Measures how long each peer takes to send stored bytes, and finds the peers that are slow. Only
 * resident replies count, because the time of a bucket says nothing about a peer. A peer is slow
 * only in comparison with others, so a cluster that is busy everywhere stays in use. Safe for many
 * threads.
 */
final class PeerLatencies {
  /**
   * A first byte is never late within this time, or within a tenth of the allowed silence. Leaving
   * an owner costs requests to the bucket, so the owner must be slower than a bucket, and not just
   * a busy host.
   */
  static final Duration ALWAYS_IN_TIME = Duration.ofMillis(150);

  private static final int IN_TIME_OF_SILENCE = 10;

  /**
   * No request is hedged sooner. By then an owner that is filling the block has sent a keep-alive.
   */
  static final Duration MIN_TIMEOUT = Duration.ofMillis(BlockWire.FIRST_KEEP_ALIVE_MILLIS + 10);

  /** The bytes after the first may always take this long. */
  private static final Duration ALWAYS_QUICK = Duration.ofMillis(400);

  /** Bytes that come faster are never too slow, whatever others do: 1 MB/s for one reader. */
  private static final double ALWAYS_FAST_NANOS_PER_BYTE = 1_000;

  /** A slow peer takes this many times as long to the first byte as others do. */
  private static final double LATE = 4;

  /** A slow peer takes this many times as long for each byte after the first. */
  private static final double SLUGGISH = 10;

  /** The smallest reply that gives a time per byte. */
  private static final int MIN_BYTES = 16 * 1024;

  private static final int MIN_SAMPLES = 4;

  /** A read that broke off has waited for a long time, so it counts as several samples. */
  private static final int SAMPLES_OF_BREAKING_OFF = MIN_SAMPLES / 2;

  private static final int MAX_OTHERS = 16;
  private static final long MUST_LAST_NANOS = Duration.ofMillis(500).toNanos();
  private static final long COMPARED_NANOS = Duration.ofMillis(100).toNanos();
  private static final long FORGOTTEN_NANOS = Duration.ofSeconds(30).toNanos();
  private static final double NEWEST = 1.0 / 8;

  /** The usual times in nanoseconds, each 0 if it is not known. */
  record Usual(double firstByte, double perByte) {
    static final Usual UNKNOWN = new Usual(0, 0);

    /** A peer that is slow in comparison with this is slower than any bucket. */
    static final Usual BUCKET = new Usual(0, ALWAYS_FAST_NANOS_PER_BYTE / SLUGGISH);

    boolean isLate(double firstNanos, long inTimeNanos) {
      return firstByte > 0 && firstNanos > Math.max((double) inTimeNanos, LATE * firstByte);
    }

    boolean isSluggish(double nanosPerByte) {
      return perByte > 0 && nanosPerByte > Math.max(ALWAYS_FAST_NANOS_PER_BYTE, SLUGGISH * perByte);
    }

    /** Returns whether the bytes after the first took too long. */
    boolean isTooSlow(long nanos, int bytes) {
      return perByte > 0
          && nanos
              > ALWAYS_QUICK.toNanos()
                  + Math.max(ALWAYS_FAST_NANOS_PER_BYTE, SLUGGISH * perByte) * bytes;
    }

    @Override
    public String toString() {
      double megabytesPerSecond = perByte == 0 ? 0 : 1_000 / perByte;
      return "%.0f ms to the first byte, %.1f MB/s behind it"
          .formatted(firstByte / 1e6, megabytesPerSecond);
    }
  }

  /** What one reader saw. */
  private record Sample(long firstNanos, long restNanos, int bytes, boolean isBrokenOff) {}

  /**
   * The measurements of one peer. They change under its lock; other threads may read slightly old
   * values.
   */
  private static final class Latency {
    private volatile Usual own = Usual.UNKNOWN;
    private volatile Usual others = Usual.UNKNOWN;
    private volatile double deviation;
    private volatile long lastNanos;
    private volatile boolean wasBrokenOff;
    private long comparedNanos;
    private int slowSamples;
    private long slowSinceNanos;

    /**
     * Adds a sample, and returns whether the peer has been slower than the others for long enough.
     */
    synchronized boolean isSlowAfter(Sample sample, Usual others, long inTimeNanos, long now) {
      Usual before = own;
      double first = before.firstByte();
      double perByte = before.perByte();
      double away = first == 0 ? sample.firstNanos / 2.0 : Math.abs(sample.firstNanos - first);
      deviation = first == 0 ? away : mixed(deviation, away);
      if (sample.bytes >= MIN_BYTES) {
        perByte = mixed(perByte, (double) sample.restNanos / sample.bytes);
      }
      own = new Usual(mixed(first, (double) sample.firstNanos), perByte);
      lastNanos = now;
      if (!others.isLate(own.firstByte(), inTimeNanos) && !others.isSluggish(own.perByte())) {
        slowSamples = 0;
        return false;
      }
      if (slowSamples == 0) {
        slowSinceNanos = now;
      }
      slowSamples += sample.isBrokenOff ? SAMPLES_OF_BREAKING_OFF : 1;
      return slowSamples >= MIN_SAMPLES && now - slowSinceNanos >= MUST_LAST_NANOS;
    }

    /** If no other peer is known, the bucket is the alternative to compare with. */
    Usual othersOrBuckets() {
      Usual known = others;
      return known.perByte() > 0 ? known : Usual.BUCKET;
    }

    private static double mixed(double before, double newest) {
      return before == 0 ? newest : before + (newest - before) * NEWEST;
    }

    @SuppressWarnings("ReferenceEquality") // UNKNOWN is a marker, not a value.
    synchronized boolean mustCompare(long now) {
      boolean must = others == Usual.UNKNOWN || now - comparedNanos > COMPARED_NANOS;
      comparedNanos = must ? now : comparedNanos;
      return must;
    }

    synchronized void startAgain() {
      own = Usual.UNKNOWN;
      slowSamples = 0;
    }
  }

  private final ConcurrentMap<PeerAddress, Latency> latencies = new ConcurrentHashMap<>();
  private final PeerHealth health;
  private final long inTimeNanos;
  private final LongSupplier nanoTime;

  /**
   * @param silence the time after which a silent peer counts as dead
   */
  PeerLatencies(PeerHealth health, Duration silence, LongSupplier nanoTime) {
    this.health = health;
    this.inTimeNanos = Math.max(ALWAYS_IN_TIME.toNanos(), silence.toNanos() / IN_TIME_OF_SILENCE);
    this.nanoTime = nanoTime;
  }

  /**
   * Notes that a reader got stored bytes, or has stopped waiting for them.
   *
   * @param firstNanos its wait for the first byte
   * @param restNanos its wait for the others
   * @param bytes the number of those others
   */
  void waited(PeerAddress peer, long firstNanos, long restNanos, int bytes) {
    judge(peer, new Sample(firstNanos, restNanos, bytes, false));
  }

  /** Notes that a reader broke off because the bytes after the first came too slowly. */
  void brokeOff(PeerAddress peer, long firstNanos, long restNanos, int bytes) {
    judge(peer, new Sample(firstNanos, restNanos, Math.max(bytes, MIN_BYTES), true));
  }

  private void judge(PeerAddress peer, Sample sample) {
    long now = nanoTime.getAsLong();
    Latency latency = latencies.computeIfAbsent(peer, unknown -> new Latency());
    if (latency.mustCompare(now)) {
      latency.others = usualOfOthers(peer, now);
    }
    Usual others = sample.isBrokenOff ? latency.othersOrBuckets() : latency.others;
    if (health.isLeftAlone(peer)) {
      judgeProbe(peer, sample, latency.othersOrBuckets());
    } else if (latency.isSlowAfter(sample, others, inTimeNanos, now)) {
      latency.wasBrokenOff = sample.isBrokenOff;
      health.slow(peer, "slow: " + latency.own + "; others " + others);
      latency.startAgain();
    }
  }

  /** Judges a probe on its own, because the averages date from when the peer was slow. */
  private void judgeProbe(PeerAddress peer, Sample sample, Usual others) {
    if (others.isLate((double) sample.firstNanos, inTimeNanos)
        || others.isTooSlow(sample.restNanos, sample.bytes)) {
      long millis = (sample.firstNanos + sample.restNanos) / 1_000_000;
      health.slow(peer, "slow: still %d ms for a try".formatted(millis));
    } else {
      health.wasQuick(peer);
    }
  }

  /** How long to wait for a first byte before others are asked whether they have the block. */
  long timeoutNanos(PeerAddress peer) {
    Latency latency = latencies.get(peer);
    long usual = latency == null ? 0 : (long) (latency.own.firstByte() + 4 * latency.deviation);
    return Math.max(MIN_TIMEOUT.toNanos(), usual);
  }

  /** Whether the peer counts as slow because its bytes trickle, not only because they are late. */
  boolean isTrickling(PeerAddress peer) {
    Latency latency = latencies.get(peer);
    return latency != null && latency.wasBrokenOff && health.isSlow(peer);
  }

  /** Returns the usual times of the other peers. */
  Usual others(PeerAddress peer) {
    Latency latency = latencies.get(peer);
    return latency == null ? Usual.UNKNOWN : latency.others;
  }

  /**
   * Returns the usual times of the other peers, or else of a bucket. A member that peeks or asks
   * for a fill can turn to the bucket, so it need not wait for a trickle.
   */
  Usual othersOrBuckets(PeerAddress peer) {
    Latency latency = latencies.get(peer);
    return latency == null ? Usual.BUCKET : latency.othersOrBuckets();
  }

  /** Returns the median of some peers that were read from recently. */
  private Usual usualOfOthers(PeerAddress peer, long now) {
    List<Usual> others =
        latencies.entrySet().stream()
            .filter(one -> !one.getKey().equals(peer))
            .filter(one -> now - one.getValue().lastNanos <= FORGOTTEN_NANOS)
            .map(one -> one.getValue().own)
            .filter(usual -> usual.firstByte() != 0)
            .limit(MAX_OTHERS)
            .toList();
    return new Usual(upperMedian(others, Usual::firstByte), upperMedian(others, Usual::perByte));
  }

  /** Takes the larger middle value, so that a peer that is like half of the others is not slow. */
  private static double upperMedian(List<Usual> peers, Function<Usual, Double> time) {
    List<Double> values = peers.stream().map(time).filter(one -> one > 0).sorted().toList();
    return values.isEmpty() ? 0 : values.get(values.size() / 2);
  }
}
