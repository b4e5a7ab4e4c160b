package io.blockring.node.warm;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.metadata.Notes;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.warmup.WarmupResult;
import io.blockring.warmup.WarmupResult.Outcome;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares files with the hashes that name them, once for the cluster. A match becomes a {@link
 * Notes note}. A mismatch becomes a record of the cluster state, so that every node refuses the
 * file, and its blocks are dropped. Safe for many threads.
 */
public record HashChecks(
    Namespace namespace,
    VolumeTable volumes,
    Notes notes,
    ClusterState state,
    Supplier<ClusterView> view,
    MemberClient control) {
  private static final Logger log = LoggerFactory.getLogger(HashChecks.class);
  private static final String REJECTED = "rejected";
  private static final String MATCHED = "matched";
  private static final int MAX_CONCURRENT_PURGES = 16;
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  /** Tells the volumes which versions are rejected, now and after each change. */
  public HashChecks {
    state.onChange(REJECTED, () -> follow(state, volumes));
    follow(state, volumes);
  }

  private static synchronized void follow(ClusterState state, VolumeTable volumes) {
    volumes.reject(
        state.living(REJECTED).stream()
            .map(record -> ControlWire.version(record.read(io.blockring.wire.v1.Version.parser())))
            .collect(Collectors.toSet()));
  }

  boolean hasMatched(Version version, ReadScope scope) throws ReadException {
    Notes.Note note = notes.get(version.digest(), scope);
    return note != null && note.text().equals(MATCHED);
  }

  /** Compares an object, and draws the consequences if a hash names it. */
  WarmupResult compare(String path, ReadScope scope) throws ReadException {
    VolumePath at = VolumePath.of(namespace, path);
    OpenObject object = namespace.open(at.volume(), at.key(), Namespace.Intent.STAT, scope);
    WarmupResult result = new ChecksumComparison(namespace, volumes).of(object, scope.traceId());
    Version version = object.version();
    if (version == null || !version.identity().isContent()) {
      return result;
    }
    if (result.outcome() == Outcome.DIFFERENT) {
      log.error("{} is not served any more: {}. See docs/operate/hub.md", path, result.reason());
      state.put(key(version), ControlWire.wire(version).toByteString());
      drop(version);
    } else if (result.equals(WarmupResult.OK)) {
      notes.put(version.digest(), MATCHED);
    }
    return result;
  }

  /** A member that is away keeps its blocks, but the record stops it from serving them. */
  private void drop(Version version) {
    ReadScope scope = ReadScope.of(TrafficClass.REPAIR, TIMEOUT);
    try {
      BoundedThreads.<Member, RuntimeException>forEach(
          MAX_CONCURRENT_PURGES,
          view.get().members().stream().filter(Member::isAlive).toList(),
          member -> {
            try {
              control.purge(member.control(), List.of(version), scope);
            } catch (ControlException e) {
              log.warn("{} did not drop {}: {}", member.id(), version, e.getMessage());
            }
          });
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Forgets the verdicts on purged versions, because their next bytes may be others. */
  public void forget(Collection<Version> purged) {
    for (Version version : purged) {
      if (version.identity().isContent()) {
        notes.put(version.digest(), "purged");
        state.remove(key(version));
      }
    }
  }

  private static RecordKey key(Version version) {
    return new RecordKey(REJECTED, version.digest().toString());
  }
}
