package io.blockring.node.volumes;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.blockring.client.flow.Breaker;
import io.blockring.client.names.Digest;
import io.blockring.client.read.Namespace;
import io.blockring.mirror.OwnBucket;
import io.blockring.mirror.Replicator;
import io.blockring.mirror.SourceReads;
import io.blockring.node.admin.api.StatusApi;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.MountSettings;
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
 * The mounts with a source region behind them: which node replicates each, how far that is, and how
 * the buckets answer. Reports travel in the cluster state, so every node knows them, and a restart
 * too.
 */
public final class Mirrors implements AutoCloseable {
  static final String KIND = "mirror";

  /** The status before the first report. */
  private static final MirrorStatus STARTING =
      MirrorStatus.newBuilder().setState(MirrorStatus.State.STARTING).build();

  /** Members find each other before the first comparison, or two would fill the same blocks. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  private record One(
      MountTable.Bound mount, MountSettings settings, @Nullable Replicator replicator) {}

  private final Cluster cluster;
  private final ClusterState clusterState;
  private final Map<String, One> byMount = new ConcurrentSkipListMap<>();
  // Guarded by this.
  private boolean isStarted;

  public Mirrors(Cluster cluster, ClusterState clusterState) {
    this.cluster = cluster;
    this.clusterState = clusterState;
    clusterState.onChange(this::changed);
  }

  /** A replicator, here or elsewhere, is further than it was. */
  private void changed(Set<RecordKey> records) {
    for (One one : byMount.values()) {
      if (!records.contains(key(one.mount()))) {
        continue;
      }
      OwnBucket own = one.mount().copies();
      if (own != null) {
        own.forgetMissing();
      }
    }
  }

  /** Adds a mount with a source of which nothing is copied. */
  public void add(MountTable.Bound mount, MountSettings settings) {
    add(new One(mount, settings, null));
  }

  private synchronized void add(One one) {
    remove(one.mount().mount().name());
    byMount.put(one.mount().mount().name(), one);
    if (isStarted && one.replicator() != null) {
      one.replicator().start();
    }
  }

  /** Ends what is done for a mount; one without a source is none of ours. */
  public synchronized void remove(String mount) {
    One before = byMount.remove(mount);
    if (before != null && before.replicator() != null) {
      before.replicator().close();
    }
  }

  /**
   * Adds a mount with a source that is copied.
   *
   * @param writer of its own bucket; belongs to this from now on
   */
  public void add(
      MountTable.Bound mount, MountSettings settings, Copies writer, Namespace namespace) {

    Replicator replicator = replicator(mount, settings, writer, namespace);
    add(new One(mount, settings, replicator));
  }

  private Replicator replicator(
      MountTable.Bound mount, MountSettings settings, Copies writer, Namespace namespace) {
    RecordKey key = key(mount);
    return new Replicator(
        mount.mount().name(),
        cluster.view().selfId(),
        new SourceReads(mount.origin(), namespace, mount.mount()),
        writer,
        new Replicator.Limits(
            settings.mirror().rate().bytes(),
            settings.mirror().interval(),
            SETTLING,
            settings.origin().requestTimeout()),
        () -> cluster.view().isOwner(Digest.of("record", key.toString()).high()),
        report -> publish(key, report));
  }

  private static RecordKey key(MountTable.Bound mount) {
    return new RecordKey(KIND, mount.mount().id().toString());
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
    byMount.values().stream()
        .map(One::replicator)
        .filter(replicator -> replicator != null)
        .forEach(Replicator::start);
  }

  /** What the cluster knows of a mount's replication; of one that is gone that it is starting. */
  public MirrorStatus report(String mount) {
    One one = byMount.get(mount);
    return one == null ? STARTING : report(one);
  }

  private MirrorStatus report(One one) {
    StateRecord record = clusterState.get(key(one.mount()));
    try {
      return record == null || record.isTombstone()
          ? STARTING
          : MirrorStatus.parseFrom(record.body());
    } catch (InvalidProtocolBufferException e) {
      return STARTING; // of a version that says it in other words
    }
  }

  /** What this node's own replicator did; null when it has none. */
  public @Nullable MirrorStatus ownReport(String mount) {
    One one = byMount.get(mount);
    return one == null || one.replicator() == null ? null : one.replicator().report();
  }

  /** Whether this node's questions are kept away from a mount's own bucket. */
  public boolean isOwnLeftAlone(String mount) {
    One one = byMount.get(mount);
    Breaker own = one == null ? null : ownBreaker(one);
    return own != null && own.isOpen();
  }

  private static @Nullable Breaker ownBreaker(One one) {
    OwnBucket own = one.mount().copies();
    return own == null ? null : own.breaker();
  }

  /** For operators. */
  public Route route() {
    return Route.of("GET", "mirrors", call -> Map.of("mirrors", all()));
  }

  private List<MirrorStatus> all() {
    return byMount.values().stream().map(this::status).toList();
  }

  private MirrorStatus status(One one) {
    MirrorStatus report =
        one.replicator() == null ? MirrorStatus.getDefaultInstance() : report(one);
    return report.toBuilder()
        .setMount(one.mount().mount().name())
        .setSource(one.settings().source().url())
        .setOrigin(one.settings().origin().url())
        .setCopied(report.getCopied()) // Nothing yet is 0, not null.
        .setRateBytesPerSecond(one.settings().mirror().rate().bytes())
        .setOriginState(bucket(ownBreaker(one)))
        .setSourceState(
            one.mount().health().outage() == null
                ? MirrorStatus.Bucket.ANSWERS
                : MirrorStatus.Bucket.LEFT_ALONE)
        .setStaleAnswers(one.mount().health().staleAnswers())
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
    for (One one : byMount.values()) {
      String mount = one.mount().mount().name();
      Breaker own = ownBreaker(one);
      if (own != null && own.isOpen()) {
        problems.add(
            StatusApi.degraded(
                "own_bucket_down",
                mount,
                "its own bucket is left alone, misses come from the source region: "
                    + own.reason()));
      }

      MirrorStatus report = report(one);
      if (!report.getTrouble().isEmpty() && one.replicator() != null) {
        problems.add(StatusApi.degraded("mirror_failing", mount, report.getTrouble()));
      }
    }
    return problems;
  }

  @Override
  public void close() {
    for (One one : byMount.values()) {
      if (one.replicator() != null) {
        one.replicator().close();
      }
    }
  }
}
