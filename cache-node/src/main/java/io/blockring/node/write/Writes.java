package io.blockring.node.write;

import com.github.benmanes.caffeine.cache.AsyncCache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginWriter.Conditional;
import io.blockring.wire.v1.AuditEntry;
import io.blockring.wire.v1.OwnLease;
import io.blockring.wire.v1.WriteMark.Outcome;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The write service of a node. Every write of the S3 port and of mounts takes its steps here: it
 * gets a permit, is marked before it is sent, ends its mark before it is acknowledged, and is
 * cached. Safe for many threads.
 */
public final class Writes {
  private static final Duration LEARN_TIMEOUT = Duration.ofSeconds(5);
  private static final int MAX_CONCURRENT = 16;
  static final int MAX_WRITES = 128;
  private static final Pattern DOT_SEGMENT =
      Pattern.compile("(^|[/\\\\])\\s*\\.\\.?\\s*([/\\\\]|$)");

  /** A store may be upgraded or replaced behind its address. */
  private static final Duration PROBE_VALID = Duration.ofDays(1);

  private record Probe(VolumeId volume, Conditional conditional) {}

  private record Finding(boolean isHonoured, @Nullable OriginException failure) {}

  private final VolumeTable volumes;
  private final FolderRights rights;
  private final WriteMarks marks;
  private final CacheOnWrite cache;
  private final Namespace namespace;
  private final Consumer<AuditEntry.Builder> audit;
  private final Permits permits = new Permits("writes", MAX_WRITES);

  private final WriteProgress.All progress;
  private final AsyncCache<Probe, Finding> probes =
      Caffeine.newBuilder()
          .expireAfterWrite(PROBE_VALID)
          .executor(Thread::startVirtualThread)
          .buildAsync();

  public Writes(
      VolumeTable volumes,
      FolderRights rights,
      WriteMarks marks,
      WriteProgress.All progress,
      CacheOnWrite cache,
      Namespace namespace,
      Consumer<AuditEntry.Builder> audit) {
    this.audit = audit;
    this.volumes = volumes;
    this.rights = rights;
    this.marks = marks;
    this.progress = progress;
    this.cache = cache;
    this.namespace = namespace;
  }

  /** Returns the pool that bounds the running writes of all ports. */
  public Permits permits() {
    return permits;
  }

  public WriteProgress.All progress() {
    return progress;
  }

  public FolderRights rights() {
    return rights;
  }

  public Uploads uploads() {
    return cache.uploads;
  }

  public CacheOnWrite cache() {
    return cache;
  }

  String nodeId() {
    return marks.nodeId();
  }

  /** Adds a line to the record of changes. It never waits. */
  public void record(AuditEntry.Builder entry) {
    audit.accept(entry);
  }

  public Namespace namespace() {
    return namespace;
  }

  /** Returns null when no volume of a bucket has this name. */
  public @Nullable Volume volume(String name) {
    Volume volume = volumes.byName(name);
    return volume == null || !volume.location().provider().takesWrites() ? null : volume;
  }

  /** See {@link VolumeTable#nameOf}. */
  public String volumeName(String bucket, ApiKey asker) {
    return volumes.nameOf(bucket, asker);
  }

  /** Whether a key or an id has a segment . or .., which stores on file systems would resolve. */
  public static boolean hasDotSegment(String value) {
    return value.contains(".") && DOT_SEGMENT.matcher(value).find();
  }

  /**
   * Marks the keys whose versions a write may change, before the write is sent.
   *
   * @throws IOException when the origin is away, or this node is cut off: nothing may be sent
   * @throws IllegalArgumentException when the keys lie in too many folders
   */
  public WriteMarks.Mark begin(Volume volume, List<String> keys, boolean mayDelete, OwnLease own)
      throws IOException {
    // A write that cannot succeed must not take the last known version from readers.
    requireOrigin(volume);
    return marks.begin(names(volume, keys), mayDelete, own);
  }

  /** Refuses a write during an outage of its origin. */
  void requireOrigin(Volume volume) throws IOException {
    OriginException outage = volume.health().totalOutage();
    if (outage != null) {
      throw new IOException(outage.getMessage(), outage);
    }
  }

  /**
   * Tells the metadata cache what a write has left, so that an outage finds that known.
   *
   * @param written null when the answer does not describe the object
   * @throws IOException when readers may not see the write yet: it must not be acknowledged
   * @return the size of the written object; -1 if it is unknown
   */
  public long end(
      WriteMarks.Mark mark,
      Volume volume,
      List<String> keys,
      Outcome outcome,
      ListPage.@Nullable Entry written)
      throws IOException {
    mark.end(outcome, written);
    // The answer to a copy or a completion has no size, and a deletion may have uncovered a
    // version.
    if (written == null && (outcome == Outcome.WRITTEN || outcome == Outcome.UNKNOWN)) {
      return learn(volume, keys);
    }
    return written == null ? -1 : written.size();
  }

  /**
   * Describes an object that was just put. With its identity, the entry replaces what was known of
   * other bytes with the same ETag.
   *
   * @param etag with quotes
   * @param writeId empty when the volume's identities have none
   */
  public static ListPage.Entry entry(long size, String etag, String writeId) {
    return new ListPage.Entry(
        "", false, size, etag, System.currentTimeMillis(), "", Identity.ofWrite(writeId, etag));
  }

  /**
   * Returns whether the volume's store honours a condition. The first question of a day costs a
   * probe: an object that is written and deleted at the top of the volume, or else beside the key.
   */
  public boolean honours(Volume volume, Conditional conditional, String key)
      throws OriginException {
    Probe probe = new Probe(volume.id(), conditional);
    // A probe has its own thread, because many writers wait for it and any of them may leave.
    CompletableFuture<Finding> answer =
        probes.get(probe, _ -> probeAtTopOrBeside(volume, conditional, key));
    OriginException failure = answer.join().failure;
    if (failure != null) {
      probes.asMap().remove(probe, answer);
      throw failure;
    }
    return answer.join().isHonoured;
  }

  private Finding probeAtTopOrBeside(Volume volume, Conditional conditional, String key) {
    String folder = key.substring(0, key.lastIndexOf('/') + 1);
    Finding atTop = probe(volume, conditional, "");
    boolean isDenied = atTop.failure != null && atTop.failure.kind() == OriginException.Kind.DENIED;
    return isDenied && !folder.isEmpty() ? probe(volume, conditional, folder) : atTop;
  }

  private Finding probe(Volume volume, Conditional conditional, String folder) {
    // The series outlasts a restart, so that a probe finds what the one before it has left.
    String series = Long.toHexString(Digest.of(nodeId(), volume.name() + conditional).high());
    String key = folder + Origin.PROBE_KEY + "-" + series + "-" + ReadScope.newTraceId();
    try {
      WriteMarks.Mark mark = begin(volume, List.of(key), true, OwnLease.getDefaultInstance());
      try {
        return new Finding(
            Objects.requireNonNull(volume.origin().writer()).honours(conditional, key), null);
      } finally {
        mark.end(Outcome.DELETED, null);
      }
    } catch (IOException e) {
      return new Finding(
          false, new OriginException(OriginException.Kind.UNAVAILABLE, "" + e.getMessage(), e));
    } catch (OriginException e) {
      return new Finding(false, e);
    }
  }

  /** Has the metadata cache ask the bucket about keys that were just written, for 5 s at most. */
  private long learn(Volume volume, List<String> keys) {
    ReadScope scope = ReadScope.of(TrafficClass.WARM_UP, LEARN_TIMEOUT);
    try {
      return BoundedThreads.map(
              MAX_CONCURRENT,
              keys,
              key -> namespace.open(volume.info(), key, Namespace.Intent.STAT, scope).size())
          .stream()
          .findFirst()
          .orElse(-1L);
    } catch (ReadException e) {
      // A key is absent, or its next reader asks again.
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return -1;
  }

  /** Returns the names of these keys in every volume that shows them: volumes may overlap. */
  private List<ObjectName> names(Volume written, List<String> keys) {
    List<ObjectName> names = new ArrayList<>();
    Set<String> inBucket = new LinkedHashSet<>();
    for (String key : keys) {
      String whole = written.inBucket(key);
      inBucket.add(whole);
      // Stores on file systems write a//b and /a/b to a/b. FolderRights joins more spellings, but
      // the mark of a name that was not written would stand as its last known state in an outage.
      if (whole.startsWith("/") || whole.contains("//")) {
        inBucket.add(whole.replaceAll("(^|/)/+", "$1"));
      }
    }
    for (Volume volume : volumes.all()) {
      String prefix = volume.inBucket("");
      for (String key : written.sharesBucket(volume) ? inBucket : Set.<String>of()) {
        if (key.startsWith(prefix) && !key.equals(prefix)) {
          names.add(new ObjectName(volume.id(), key.substring(prefix.length())));
        }
      }
    }
    return names;
  }
}
