package io.blockring.node.config;

import static io.blockring.node.config.Settings.check;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.units.ByteSize;
import io.blockring.client.units.Durations;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.OriginBudget;
import io.blockring.store.VolumeKeeping.Compression;
import io.blockring.store.VolumeKeeping.Priority;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * One entry of {@code volumes}: a name bound to an origin, to a source region, or to an origin with
 * a source region behind it.
 */
public record VolumeSettings(
    VolumeOrigin origin,
    VolumeOrigin source,
    Mirror mirror,
    IdentityMode identity,
    Freshness freshness,
    Duration staleIfError,
    int checksPerSecond,
    OriginBudget.Limits budget,
    ByteSize blockBytes,
    Compression compression,
    int replicas,
    @JsonProperty("writable") Writable writes,
    Share store) {

  /** How a volume behaves that has a source region behind it. */
  public record Mirror(ByteSize rate, Duration interval) {
    public Mirror {
      check(rate.bytes() == 0 || rate.bytes() >= 1 << 20, "rate", rate, "at least 1MiB, or 0");
      check(interval.toMillis() >= 100, "interval", Durations.format(interval), "at least 100ms");
    }

    public boolean replicate() {
      return rate.bytes() > 0;
    }
  }

  /** Whether the volume takes writes, and whether those of the S3 port are cached at once. */
  public enum Writable {
    FALSE,
    TRUE,
    CACHED
  }

  /** What the volume's blocks may have of the node's disks. */
  public record Share(Amount floor, Amount ceiling, Duration ttl, Priority priority) {

    public Share {
      check(floor.unit() != Amount.Unit.AUTO, "floor", floor, "a size or a percentage");
      boolean isSome = ceiling.unit() != Amount.Unit.AUTO && ceiling.number() > 0;
      check(isSome, "ceiling", ceiling, "a size or a percentage above 0");
      check(
          ttl.isZero() || ttl.toSeconds() >= 60, "ttl", Durations.format(ttl), "0s or at least 1m");
    }
  }

  private static final long MIN_BLOCK = 256L << 10;

  /** What an extent of the store holds. */
  private static final long MAX_BLOCK = Blocks.DEFAULT_BLOCK_BYTES;

  public VolumeSettings {
    long bytes = blockBytes.bytes();
    boolean isBlock = bytes >= MIN_BLOCK && bytes <= MAX_BLOCK && Long.bitCount(bytes) == 1;
    check(isBlock, "blockBytes", blockBytes, "a power of two between 256KiB and 4MiB");
    check(identity != IdentityMode.NONE, "identity", "none", "auto, version-id or etag");
    check(replicas >= 1 && replicas <= 3, "replicas", replicas, "between 1 and 3");
    check(
        checksPerSecond >= 0 && checksPerSecond <= 10_000,
        "checksPerSecond",
        checksPerSecond,
        "between 0 and 10000");
    if (source.isGiven() && origin.isGiven() && !origin.location().provider().takesWrites()) {
      throw new IllegalArgumentException(
          "origin.url: "
              + origin.url()
              + " cannot be a mirror's own bucket: files have no place for the mark of a copy");
    }
    boolean isReadOnly = origin.isGiven() && !origin.location().provider().takesWrites();
    if (writes != Writable.FALSE && (source.isGiven() || isReadOnly)) {
      throw new IllegalArgumentException(
          "writable: only a volume of a bucket takes writes, not a mirror or a directory");
    }
    // The endpoints do not count, because two endpoints may lead to one store.
    if (origin.isGiven() && source.isGiven() && origin.location().overlaps(source.location())) {
      throw new IllegalArgumentException(
          ("origin.url: %s and source %s overlap: a mirror's own bucket is another bucket, or a"
                  + " prefix that is not in the source's, whatever the endpoints")
              .formatted(origin.url(), source.url()));
    }
    if (!origin.isGiven() && !source.isGiven()) {
      throw new IllegalArgumentException("origin.url: is not set, nor is source.url");
    }
  }

  static void checkName(String name) {
    boolean isName = name.matches("[a-z0-9][a-z0-9.-]{0,62}");
    check(isName, "volumes." + name, "the name", "1 to 63 of a-z, 0-9, dot and dash");
  }

  public boolean writable() {
    return writes != Writable.FALSE;
  }

  public boolean cacheOnWrite() {
    return writes == Writable.CACHED;
  }

  /** Returns the longest silence of a mirror's own bucket until the source is asked instead. */
  public Duration localTimeout() {
    return Duration.ofMillis(Math.max(100, origin.requestTimeout().toMillis() / 30));
  }

  /** Returns the longest wait for a mirror's source to name a version. */
  public Duration sourceTimeout() {
    return Duration.ofMillis(Math.max(100, source.requestTimeout().toMillis() / 6));
  }

  /** Whether there is a source region behind the volume. */
  public boolean isMirror() {
    return source.isGiven();
  }

  /** Returns the origins of the volume: one, or two for a mirror with a bucket of its own. */
  public List<VolumeOrigin> places() {
    return Stream.of(origin, source).filter(VolumeOrigin::isGiven).toList();
  }

  /** The place whose versions the volume shows: the source where there is one. */
  public VolumeOrigin authoritativeOrigin() {
    return isMirror() ? source : origin;
  }

  /**
   * The volume's id, from {@link #authoritativeOrigin} alone: copies in an own bucket carry the
   * source's identity, so with or without them a version's bytes are the same.
   */
  public VolumeId id() {
    return VolumeId.of(
        authoritativeOrigin().location().toString(),
        authoritativeOrigin().canonicalEndpoint(),
        (int) blockBytes.bytes(),
        identity.name().toLowerCase(Locale.ROOT));
  }

  /** Returns what readers learn of a volume with these settings. */
  public VolumeInfo info(String name) {
    return new VolumeInfo(name, id(), (int) blockBytes.bytes(), replicas, freshness.longest());
  }

  /**
   * How long the answer to "which version is current" may be reused for a volume.
   *
   * @param longest 0: the bucket is asked at every open
   */
  public record Freshness(Duration longest) {
    public static final Duration FOREVER = Duration.ofDays(36_500);

    /** Reads {@code immutable}, {@code always} or {@code ttl:30s}. */
    public static Freshness parse(String text) {
      if (text.equals("immutable")) {
        return new Freshness(FOREVER);
      }
      if (text.equals("always")) {
        return new Freshness(Duration.ZERO);
      }
      if (!text.startsWith("ttl:")) {
        throw new IllegalArgumentException(
            "'" + text + "' is not immutable, always, or as in ttl:30s");
      }
      return new Freshness(Durations.parse(text.substring("ttl:".length())));
    }

    @Override
    public String toString() {
      return longest.equals(FOREVER)
          ? "immutable"
          : longest.isZero() ? "always" : "ttl:" + Durations.format(longest);
    }
  }
}
