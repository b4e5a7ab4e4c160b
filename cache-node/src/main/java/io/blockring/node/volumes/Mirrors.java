package io.blockring.node.volumes;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.blockring.client.flow.Breaker;
import io.blockring.client.names.Digest;
import io.blockring.client.read.Namespace;
import io.blockring.mirror.LocalBucket;
import io.blockring.mirror.Replicator;
import io.blockring.mirror.SourceReads;
import io.blockring.node.admin.http.Route;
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

  private record One(
      VolumeTable.Bound volume, VolumeSettings settings, @Nullable Replicator replicator) {}

  private final Cluster cluster;
  private final ClusterState clusterState;
  private final Map<String, One> byVolume = new ConcurrentSkipListMap<>();

  @GuardedBy("this")
  private boolean isStarted;

  public Mirrors(Cluster cluster, ClusterState clusterState) {
    this.cluster = cluster;
    this.clusterState = clusterState;
    clusterState.onChange(this::changed);
  }

  /** A replicator, here or elsewhere, is further than it was. */
  private void changed(Set<RecordKey> records) {
    for (One one : byVolume.values()) {
      if (!records.contains(key(one.volume()))) {
        continue;
      }
      LocalBucket own = one.volume().copies();
      if (own != null) {
        own.forgetMissing();
      }
    }
  }

  /** Adds a volume with a source of which nothing is copied. */
  public void add(VolumeTable.Bound volume, VolumeSettings settings) {
    add(new One(volume, settings, null));
  }

  private synchronized void add(One one) {
    remove(one.volume().volume().name());
    byVolume.put(one.volume().volume().name(), one);
    if (isStarted && one.replicator() != null) {
      one.replicator().start();
    }
  }

  /** Ends what is done for a volume; one without a source is none of ours. */
  public synchronized void remove(String volume) {
    One before = byVolume.remove(volume);
    if (before != null && before.replicator() != null) {
      before.replicator().close();
    }
  }

  /**
   * Adds a volume with a source that is copied.
   *
   * @param writer of its own bucket; belongs to this from now on
   */
  public void add(
      VolumeTable.Bound volume, VolumeSettings settings, Copies writer, Namespace namespace) {

    Replicator replicator = replicator(volume, settings, writer, namespace);
    add(new One(volume, settings, replicator));
  }

  private Replicator replicator(
      VolumeTable.Bound volume, VolumeSettings settings, Copies writer, Namespace namespace) {
    RecordKey key = key(volume);
    return new Replicator(
        volume.volume().name(),
        cluster.view().selfId(),
        new SourceReads(volume.origin(), namespace, volume.volume()),
        writer,
        new Replicator.Limits(
            settings.mirror().rate().bytes(),
            settings.mirror().interval(),
            SETTLING,
            settings.origin().requestTimeout()),
        () -> cluster.view().isOwner(Digest.of("record", key.toString()).high()),
        report -> publish(key, report));
  }

  private static RecordKey key(VolumeTable.Bound volume) {
    return new RecordKey(KIND, volume.volume().id().toString());
  }

  private void publish(RecordKey key, MirrorStatus report) {
    ByteString body = report.toByteString();
    clusterState.edit(
        key,
        before ->
            before != null && before.body().equals(body)
                ? null
                : new ClusterState.Content(false, body));
  }

  public synchronized void start() {
    isStarted = true;
    byVolume.values().stream()
        .map(One::replicator)
        .filter(replicator -> replicator != null)
        .forEach(Replicator::start);
  }

  /** What the cluster knows of a volume's replication; of one that is gone that it is starting. */
  public MirrorStatus report(String volume) {
    One one = byVolume.get(volume);
    return one == null ? STARTING : report(one);
  }

  private MirrorStatus report(One one) {
    StateRecord record = clusterState.get(key(one.volume()));
    try {
      return record == null || record.isTombstone()
          ? STARTING
          : MirrorStatus.parseFrom(record.body());
    } catch (InvalidProtocolBufferException e) {
      return STARTING; // of a version that says it in other words
    }
  }

  /** What this node's own replicator did; null when it has none. */
  public @Nullable MirrorStatus ownReport(String volume) {
    One one = byVolume.get(volume);
    return one == null || one.replicator() == null ? null : one.replicator().report();
  }

  /** Whether this node's questions are kept away from a volume's own bucket. */
  public boolean isOwnLeftAlone(String volume) {
    One one = byVolume.get(volume);
    Breaker own = one == null ? null : ownBreaker(one);
    return own != null && own.isOpen();
  }

  private static @Nullable Breaker ownBreaker(One one) {
    LocalBucket own = one.volume().copies();
    return own == null ? null : own.breaker();
  }

  /** For operators. */
  public Route route() {
    return Route.of("GET", "mirrors", call -> Map.of("mirrors", all()));
  }

  private List<MirrorStatus> all() {
    return byVolume.values().stream().map(this::status).toList();
  }

  private MirrorStatus status(One one) {
    MirrorStatus report =
        one.replicator() == null ? MirrorStatus.getDefaultInstance() : report(one);
    return report.toBuilder()
        .setVolume(one.volume().volume().name())
        .setSource(one.settings().source().url())
        .setOrigin(one.settings().origin().url())
        .setCopied(report.getCopied()) // Nothing yet is 0, not null.
        .setRateBytesPerSecond(one.settings().mirror().rate().bytes())
        .setOriginState(bucket(ownBreaker(one)))
        .setSourceState(
            one.volume().health().outage() == null
                ? MirrorStatus.Bucket.ANSWERS
                : MirrorStatus.Bucket.LEFT_ALONE)
        .setStaleAnswers(one.volume().health().staleAnswers())
        .build();
  }

  private static MirrorStatus.Bucket bucket(@Nullable Breaker breaker) {
    if (breaker == null) {
      return MirrorStatus.Bucket.NONE;
    }
    return breaker.isOpen() ? MirrorStatus.Bucket.LEFT_ALONE : MirrorStatus.Bucket.ANSWERS;
  }

  /** What is not as it should be. */
  public List<Problem> problems() {
    List<Problem> problems = new ArrayList<>();
    for (One one : byVolume.values()) {
      String volume = one.volume().volume().name();
      Breaker own = ownBreaker(one);
      if (own != null && own.isOpen()) {
        problems.add(
            Problems.degraded(
                "own_bucket_down",
                volume,
                "its own bucket is left alone, misses come from the source region: "
                    + own.reason()));
      }

      MirrorStatus report = report(one);
      if (!report.getTrouble().isEmpty() && one.replicator() != null) {
        problems.add(Problems.degraded("mirror_failing", volume, report.getTrouble()));
      }
    }
    return problems;
  }

  @Override
  public void close() {
    for (One one : byVolume.values()) {
      if (one.replicator() != null) {
        one.replicator().close();
      }
    }
  }
}
