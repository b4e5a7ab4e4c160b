package io.blockring.node.warm;

import com.github.benmanes.caffeine.cache.CacheLoader;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;
import io.blockring.client.names.Digest;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.volumes.OperationException;
import io.blockring.warmup.WarmSetEntry;
import io.blockring.warmup.WarmSetRecords;
import io.blockring.warmup.WarmSets;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.WarmSetState;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the warm sets and their runs as records of the cluster state, so that every node knows
 * them, also after a restart.
 */
public final class StoredWarmSets implements WarmSetRecords {
  private static final String SET = "warm-up";
  private static final String STATE = "warm-up-state";

  /**
   * Each node has this many record ids for unnamed one-time sets, and uses them again and again.
   */
  private static final int MAX_ONE_TIME_SETS = 20;

  /** Each node has this many more for the sets of jobs. */
  private static final int MAX_JOB_SETS = 10;

  /** A job's record stays for so long after its end, so that those who poll it see that end. */
  private static final Duration END_SHOWN = Duration.ofSeconds(5);

  private final Cluster cluster;
  private final ClusterState clusterState;

  // Every node looks at all sets each second, so it parses each state of a record only once.
  private final LoadingCache<StateRecord, WarmSetRecord> sets = parsed(StoredWarmSets::set);
  private final LoadingCache<StateRecord, WarmSetState> states = parsed(StoredWarmSets::state);

  public StoredWarmSets(Cluster cluster, ClusterState clusterState) {
    this.cluster = cluster;
    this.clusterState = clusterState;
  }

  /** Calls back when a set was put, changed or removed, here or elsewhere. */
  void onChange(Runnable listener) {
    clusterState.onChange(SET, listener);
  }

  /** Calls back when a run has begun or ended, here or elsewhere. */
  void onReport(Runnable listener) {
    clusterState.onChange(STATE, listener);
  }

  @Override
  public List<WarmSetEntry> all() {
    List<WarmSetEntry> all = new ArrayList<>();
    for (StateRecord record : clusterState.living(SET)) {
      String id = record.key().id();
      WarmSetRecord set = sets.get(record);
      if (set.getSet().getPathsCount() > 0) {
        StateRecord runs = clusterState.get(new RecordKey(STATE, id));
        all.add(new WarmSetEntry(id, set, runs == null ? state(null) : states.get(runs)));
      }
    }
    return all;
  }

  private static <M> LoadingCache<StateRecord, M> parsed(CacheLoader<StateRecord, M> parser) {
    return Caffeine.newBuilder().weakKeys().executor(Runnable::run).build(parser);
  }

  private static WarmSetRecord set(@Nullable StateRecord record) {
    return StateRecord.read(record, WarmSetRecord.parser(), WarmSetRecord.getDefaultInstance());
  }

  private static WarmSetState state(@Nullable StateRecord record) {
    return StateRecord.read(record, WarmSetState.parser(), WarmSetState.getDefaultInstance());
  }

  @Override
  public boolean isMine(String id) {
    return cluster.view().isOwner(Digest.of("record", SET + "/" + id).high());
  }

  @Override
  public String owners() {
    ClusterView view = cluster.view();
    return view.ring().fingerprint() + " without " + String.join(" ", view.absentOwners());
  }

  @Override
  public String self() {
    return cluster.view().selfId();
  }

  @Override
  public void edit(WarmSetEntry entry, UnaryOperator<WarmSetState> change) {
    long asked = entry.record().getAskedEpochMillis();
    clusterState.edit(
        new RecordKey(STATE, entry.id()),
        before -> {
          if (set(clusterState.get(new RecordKey(SET, entry.id()))).getAskedEpochMillis()
              != asked) {
            return null;
          }
          return new ClusterState.Content(false, change.apply(state(before)).toByteString());
        });
  }

  @Override
  public void forget(WarmSetEntry entry) {
    ClusterState.Content away = new ClusterState.Content(true, ByteString.EMPTY);
    if (clusterState.edit(
        new RecordKey(SET, entry.id()),
        before -> set(before).equals(entry.record()) ? away : null)) {
      clusterState.edit(new RecordKey(STATE, entry.id()), before -> before == null ? null : away);
    }
  }

  /**
   * Stores a set, which is run soon. A set that is named, pinned, kept or scheduled, or has a
   * freshness, replaces the set of the same name. Any other set replaces that one-time set of this
   * node which has ended first.
   *
   * @param isNamed whether the caller chose the name
   * @throws OperationException of kind BUSY when all one-time sets of this node are unfinished
   */
  synchronized void put(WarmSet set, boolean isNamed) throws OperationException {
    boolean hasOwnRecord =
        isNamed || WarmSets.hasPins(set) || WarmSets.hasFreshness(set) || WarmSets.isLasting(set);
    store(hasOwnRecord ? set.getName() : takeId("/", MAX_ONE_TIME_SETS, Duration.ZERO), set);
  }

  /**
   * Stores a set of {@link JobWarmups}, unless an equal one is under way: all ranks of a job ask
   * for the same. Jobs have records of their own, so they never keep an operator waiting.
   *
   * @return the name of the set that does the work
   * @throws OperationException of kind BUSY when all jobs' sets of this node are unfinished
   */
  synchronized String putForJob(WarmSet set) throws OperationException {
    for (WarmSetEntry entry : all()) {
      if (entry.goal() == Goal.RUN
          && !hasEnded(entry, Duration.ZERO)
          && JobWarmups.isSame(set, entry.set())) {
        return entry.set().getName();
      }
    }
    // The jobs of a thousand nodes must not fill the cluster state.
    boolean hasRoom = clusterState.bytes() < ClusterState.MAX_BYTES / 2;
    store(takeId("/job-", hasRoom ? MAX_JOB_SETS : 1, END_SHOWN), set);
    return set.getName();
  }

  private void store(String id, WarmSet set) throws OperationException {
    if (!clusterState.edit(
        new RecordKey(SET, id), before -> asked(set(before).toBuilder().setSet(set)))) {
      throw OperationException.conflict(
          "the cluster state is full with "
              + clusterState.bytes()
              + " bytes: remove warm sets to make room for "
              + id);
    }
  }

  /** Returns the id, of so many, whose set has ended first. It forgets the runs of that set. */
  private String takeId(String infix, int count, Duration shown) throws OperationException {
    String node = cluster.view().selfId();
    Map<String, WarmSetEntry> taken = Maps.uniqueIndex(all(), WarmSetEntry::id);
    String refusal = count + " warm-ups that " + node + " took are not over: the limit";
    String free =
        IntStream.range(0, count)
            .mapToObj(number -> node + infix + number)
            .filter(id -> !taken.containsKey(id) || hasEnded(taken.get(id), shown))
            .min(Comparator.comparingLong(id -> taken.containsKey(id) ? ended(taken.get(id)) : 0))
            .orElseThrow(() -> new OperationException(OperationException.Kind.BUSY, refusal));
    clusterState.put(new RecordKey(STATE, free), ByteString.EMPTY);
    return free;
  }

  static boolean hasEnded(WarmSetEntry entry, Duration ago) {
    Warmup last = entry.last();
    boolean isLongAgo = ago.isZero() || ended(entry) + ago.toMillis() <= System.currentTimeMillis();
    return entry.goal() == Goal.CANCEL
        || (last != null && WarmSets.isEnd(last.getState()) && isLongAgo);
  }

  private static long ended(WarmSetEntry entry) {
    Warmup last = entry.last();
    return last == null ? entry.record().getAskedEpochMillis() : WarmSets.endedEpochMillis(last);
  }

  /** Marks a record as asked for now, so that runs that began earlier no longer count. */
  private static ClusterState.Content asked(WarmSetRecord.Builder record) {
    long now = Math.max(System.currentTimeMillis(), record.getAskedEpochMillis() + 1);
    record.setAskedEpochMillis(now).setGoal(Goal.RUN);
    return new ClusterState.Content(false, record.build().toByteString());
  }

  /** Changes a set's goal: {@code RUN} begins another run. */
  void setGoal(String id, Goal goal) {
    clusterState.edit(
        new RecordKey(SET, id),
        before -> {
          WarmSetRecord record = set(before);
          if (record.getSet().getPathsCount() == 0) {
            return null; // It was forgotten.
          }
          return goal == Goal.RUN
              ? asked(record.toBuilder())
              : new ClusterState.Content(
                  false, record.toBuilder().setGoal(goal).build().toByteString());
        });
  }
}
