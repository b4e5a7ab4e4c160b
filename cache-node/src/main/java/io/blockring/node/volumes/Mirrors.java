package io.blockring.node.volumes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Digest;
import io.blockring.client.read.Namespace;
import io.blockring.mirror.LocalBucket;
import io.blockring.mirror.Replicator;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Problems;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.VolumeSettings;
import io.blockring.origin.Copies;
import io.blockring.wire.v1.MirrorStatus;
import io.blockring.wire.v1.Problem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The volumes with a source region behind them: which node replicates each, how far that is, and
 * how the buckets answer. Reports travel in the cluster state, so every node knows them, and a
 * restart too.
 */
public final class Mirrors implements AutoCloseable {
  static final String KIND = "mirror";

  /** The status before the first report. */
  private static final MirrorStatus STARTING =
      MirrorStatus.newBuilder().setState(MirrorStatus.State.STARTING).build();

  /** Members find each other before the first comparison, or two would fill the same blocks. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  private record Mirror(Volume volume, @Nullable Replicator replicator) {}

  private final Cluster cluster;
  private final ClusterState clusterState;
  private final Function<VolumeSettings, @Nullable Copies> writers;
  private final Namespace namespace;
  private final Map<String, Mirror> byVolume = new ConcurrentSkipListMap<>();

  @GuardedBy("this")
  private boolean isStarted;

  /**
   * @param writers opens a mirror's bucket for its replicator; gives null when nothing is copied
   * @param namespace a replicator reads the source through it
   */
  public Mirrors(
      Cluster cluster,
      ClusterState clusterState,
      Function<VolumeSettings, @Nullable Copies> writers,
      Namespace namespace) {
    this.writers = writers;
    this.namespace = namespace;
    this.cluster = cluster;
    this.clusterState = clusterState;
    clusterState.onChange(this::changed);
  }

  /** A new report means new copies, so reads may find what was missing before. */
  private void changed(Set<RecordKey> records) {
    for (Mirror mirror : byVolume.values()) {
      LocalBucket own = mirror.volume().localBucket();
      if (own != null && records.contains(key(mirror.volume()))) {
        own.forgetMissing();
      }
    }
  }

  /** Replaces what is done for a volume of this name. Only a mirror needs anything. */
  public synchronized void put(Volume volume) {
    remove(volume.name());
    if (!volume.settings().isMirror()) {
      return;
    }
    Copies writer = writers.apply(volume.settings());
    Replicator replicator = writer == null ? null : replicator(volume, writer);
    byVolume.put(volume.name(), new Mirror(volume, replicator));
    if (isStarted && replicator != null) {
      replicator.start();
    }
  }

  /** Stops the replication of a volume, if it is a mirror. */
  public synchronized void remove(String volume) {
    Mirror before = byVolume.remove(volume);
    if (before != null && before.replicator() != null) {
      before.replicator().close();
    }
  }

  private Replicator replicator(Volume volume, Copies writer) {
    VolumeSettings settings = volume.settings();
    RecordKey key = key(volume);
    return new Replicator(
        cluster.view().selfId(),
        new Replicator.Source(volume.origin(), namespace, volume.info()),
        writer,
        new Replicator.Limits(
            settings.mirror().rate().bytes(),
            settings.mirror().interval(),
            SETTLING,
            settings.origin().requestTimeout()),
        () -> cluster.view().isOwner(Digest.of("record", key.toString()).high()),
        report -> publish(key, report));
  }

  private static RecordKey key(Volume volume) {
    return new RecordKey(KIND, volume.id().toString());
  }

  private void publish(RecordKey key, MirrorStatus report) {
    var now = new ClusterState.Content(false, report.toByteString());
    clusterState.edit(key, old -> old != null && old.body().equals(now.body()) ? null : now);
  }

  public synchronized void start() {
    isStarted = true;
    byVolume.values().stream()
        .map(Mirror::replicator)
        .filter(replicator -> replicator != null)
        .forEach(Replicator::start);
  }

  /** Returns the latest report of a replication. A volume that is gone counts as starting. */
  public MirrorStatus report(String volume) {
    Mirror mirror = byVolume.get(volume);
    StateRecord record = mirror == null ? null : clusterState.get(key(mirror.volume()));
    return StateRecord.read(record, MirrorStatus.parser(), STARTING);
  }

  /** What this node's own replicator did; an empty report when it has none. */
  public MirrorStatus localReport(String volume) {
    Mirror mirror = byVolume.get(volume);
    Replicator own = mirror == null ? null : mirror.replicator();
    return own == null ? MirrorStatus.getDefaultInstance() : own.report();
  }

  /** Whether this node's questions are kept away from a volume's own bucket. */
  public boolean isLocalBucketAvoided(String volume) {
    Mirror mirror = byVolume.get(volume);
    return mirror != null && localState(mirror.volume()) == MirrorStatus.Bucket.LEFT_ALONE;
  }

  /** Returns the status of each mirror, in the order of their names. */
  public List<MirrorStatus> all() {
    return byVolume.values().stream().map(this::status).toList();
  }

  private MirrorStatus status(Mirror mirror) {
    Volume volume = mirror.volume();
    boolean answers = volume.health().outage() == null;
    MirrorStatus report =
        mirror.replicator() == null ? MirrorStatus.getDefaultInstance() : report(volume.name());
    return report.toBuilder()
        .setVolume(volume.name())
        .setSource(volume.settings().source().url())
        .setOrigin(volume.settings().origin().url())
        .setCopied(report.getCopied()) // Nothing yet is 0, not null.
        .setRateBytesPerSecond(volume.settings().mirror().rate().bytes())
        .setOriginState(localState(volume))
        .setSourceState(answers ? MirrorStatus.Bucket.ANSWERS : MirrorStatus.Bucket.LEFT_ALONE)
        .setStaleAnswers(volume.health().staleAnswers())
        .build();
  }

  private static MirrorStatus.Bucket localState(Volume volume) {
    LocalBucket own = volume.localBucket();
    if (own == null) {
      return MirrorStatus.Bucket.NONE;
    }
    return own.breaker().isOpen() ? MirrorStatus.Bucket.LEFT_ALONE : MirrorStatus.Bucket.ANSWERS;
  }

  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    for (Mirror mirror : byVolume.values()) {
      String volume = mirror.volume().name();
      LocalBucket own = mirror.volume().localBucket();
      if (own != null && own.breaker().isOpen()) {
        String effect = "its own bucket is left alone, misses come from the source region: ";
        problems.add(Problems.degraded("own_bucket_down", volume, effect + own.breaker().reason()));
      }

      MirrorStatus report = report(volume);
      if (!report.getTrouble().isEmpty() && mirror.replicator() != null) {
        problems.add(Problems.degraded("mirror_failing", volume, report.getTrouble()));
      }
    }
    return problems;
  }

  @Override
  public void close() {
    byVolume.keySet().forEach(this::remove);
  }
}
