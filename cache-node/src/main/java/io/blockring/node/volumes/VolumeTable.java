package io.blockring.node.volumes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Answer;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.Tier;
import io.blockring.node.config.security.ApiKey;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the open volumes of this node by name or by id, without a lock. A volume that was replaced
 * or removed can still be found by its id for an hour at most, so that reads under way can end.
 */
public final class VolumeTable {

  private static final Duration LONGEST_READ = Duration.ofHours(1);

  /** Beyond this number, the oldest retired volume is closed early. */
  private static final int MAX_RETIRED = 32;

  /** A volume that was replaced or removed. Its successor may go on with its connections. */
  private record Retired(Volume volume, boolean ownsConnections, long untilNanos) {}

  private record Contents(
      SortedMap<String, Volume> byName,
      Map<VolumeId, Volume> byId,
      Map<String, List<Volume>> byUrl) {}

  /** The end of each bypass on the wall clock, by the name of its volume. */
  private volatile Map<String, Long> bypassedUntilMillis = Map.of();

  /** The versions whose bytes did not match their hashes. */
  private volatile Set<Version> rejected = Set.of();

  // The oldest is first.
  @GuardedBy("this")
  private final Deque<Retired> left = new ArrayDeque<>();

  private volatile Contents contents = contents(new TreeMap<>(), List.of());

  private static Contents contents(SortedMap<String, Volume> byName, Iterable<Retired> left) {
    Map<VolumeId, Volume> byId = new LinkedHashMap<>();
    left.forEach(one -> byId.put(one.volume.id(), one.volume));
    byName.values().forEach(volume -> byId.put(volume.id(), volume));
    List.copyOf(byId.values()).stream()
        .flatMap(volume -> Stream.ofNullable(volume.restricted()))
        .forEach(view -> byId.put(view.id(), view));
    var byUrl =
        byName.values().stream().collect(Collectors.groupingBy(one -> one.location().url()));
    return new Contents(byName, byId, byUrl);
  }

  /**
   * From now on this is the volume of a name, or none is. Returns whether it has new connections.
   */
  @SuppressWarnings("ReferenceEquality") // It asks whether the origin was opened anew.
  public synchronized boolean put(String name, @Nullable Volume now) {
    SortedMap<String, Volume> byName = new TreeMap<>(contents.byName());
    Volume before = now == null ? byName.remove(name) : byName.put(name, now);
    boolean isNew = before == null || now == null || before.origin() != now.origin();
    if (before != null) {
      left.add(new Retired(before, isNew, System.nanoTime() + LONGEST_READ.toNanos()));
    }
    contents = contents(byName, left);
    return isNew;
  }

  /** Forgets and closes the retired volumes that nobody reads any more, or all of them. */
  synchronized void closeRetired(boolean isAll) {
    while (!left.isEmpty()
        && (isAll
            || left.size() > MAX_RETIRED
            || left.getFirst().untilNanos - System.nanoTime() < 0)) {
      Retired oldest = left.removeFirst();
      contents = contents(contents.byName(), left);
      if (oldest.ownsConnections) {
        oldest.volume.close();
      }
    }
  }

  public @Nullable Volume byName(String name) {
    return contents.byName().get(name);
  }

  /**
   * Returns the name of the volume that an S3 client means. A volume also answers to the name of a
   * bucket that it shows whole, so that a job's URLs stay as they are. Of several such volumes a
   * writable one wins, and none does if they are in different stores.
   */
  public String nameOf(String bucket, ApiKey asker) {
    if (byName(bucket) != null) {
      return bucket;
    }
    List<Volume> found =
        contents.byUrl().getOrDefault("s3://" + bucket + "/", List.of()).stream()
            .filter(one -> asker.maySee(one.name()))
            .toList();
    return !found.isEmpty() && found.stream().allMatch(found.getFirst()::sharesStore)
        ? Collections.max(found, Comparator.comparing(one -> one.settings().writable())).name()
        : bucket;
  }

  public @Nullable Volume byId(VolumeId id) {
    return contents.byId().get(id);
  }

  public Volume require(VolumeInfo info) throws ReadException {
    Volume volume = byId(info.id());
    if (volume == null) {
      throw new ReadException(
          ReadException.Kind.NOT_FOUND, "this node has no volume " + info.name());
    }
    return volume;
  }

  public int replicasOf(Version version) {
    // A fill or a copy may outlive its volume.
    Volume volume = byId(version.name().volume());
    return volume == null ? 1 : volume.info().replicas();
  }

  /**
   * Returns the volume that a caller means: the one with this name if it has this id, else any with
   * this id.
   *
   * @throws IllegalArgumentException when there is none
   */
  public Volume of(String name, VolumeId id) {
    Volume named = byName(name);
    Volume volume = named != null && named.id().equals(id) ? named : byId(id);
    if (volume == null) {
      throw new IllegalArgumentException(
          "this node has no volume with id " + id + ": its settings differ");
    }
    return volume;
  }

  /** Whether a writable volume has keys in common with this volume. */
  public boolean showsWrites(Volume volume) {
    return contents.byName().values().stream()
        .anyMatch(other -> other.settings().writable() && other.overlaps(volume));
  }

  /** The volume of a version. */
  public Volume of(Version version) {
    Volume volume = byId(version.name().volume());
    if (volume == null) {
      throw new IllegalArgumentException("no volume " + version.name().volume() + " on this node");
    }
    return volume;
  }

  /**
   * Reads of these volumes, and of no others, go straight to their buckets.
   *
   * @param untilEpochMillis by the volume's name
   */
  public void bypass(Map<String, Long> untilEpochMillis) {
    bypassedUntilMillis = untilEpochMillis;
  }

  /** No port serves these versions, and it serves all others. */
  public void reject(Set<Version> versions) {
    rejected = Set.copyOf(versions);
  }

  /** Returns why no port serves a version; null for any other version. */
  public @Nullable String rejection(Version version) {
    return rejected.contains(version)
        ? "its bytes did not match its hash, so it is not served until cachectl purge forgets it"
        : null;
  }

  /** Whether reads of this version skip all caches now, and ask only {@link #originTiers}. */
  public boolean isBypassed(Version version) {
    Map<String, Long> until = bypassedUntilMillis;
    return rejected.contains(version)
        || (!until.isEmpty()
            && until.getOrDefault(of(version).name(), 0L) > System.currentTimeMillis());
  }

  /** Returns the tiers below the cluster. Those of a rejected version only refuse. */
  public List<Tier> originTiers(Version version) {
    String why = rejection(version);
    if (why == null) {
      return of(version).tiers();
    }
    Answer refusal = new Answer.OriginTrouble(OriginException.Kind.DENIED, why, Duration.ZERO);
    return List.of(new Tier("bucket", (_, _, _) -> refusal));
  }

  /** Whether an id is that of a {@linkplain Volume#restricted restricted view}. */
  public boolean isRestricted(VolumeId id) {
    Volume open = byId(id.restricted());
    return open != null && open.restricted() != null;
  }

  /** Returns them in the order of their names. */
  public List<VolumeInfo> volumes() {
    return contents.byName().values().stream().map(Volume::info).toList();
  }

  /** Returns them in the order of their names. */
  public List<Volume> all() {
    return List.copyOf(contents.byName().values());
  }
}
