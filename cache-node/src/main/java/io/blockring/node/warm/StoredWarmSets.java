package io.blockring.node.warm;

import com.google.protobuf.ByteString;
import io.blockring.client.names.Digest;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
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
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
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

  private final Cluster cluster;
  private final ClusterState clusterState;

  public StoredWarmSets(Cluster cluster, ClusterState clusterState) {
    this.cluster = cluster;
    this.clusterState = clusterState;
  }

  /** Calls back when a set was put, changed or removed, here or elsewhere. */
  void onChange(Runnable listener) {
    clusterState.onChange(SET, listener);
  }

  @Override
  public List<WarmSetEntry> all() {
    List<WarmSetEntry> all = new ArrayList<>();
    for (StateRecord record : clusterState.living(SET)) {
      String id = record.key().id();
      WarmSetRecord set = set(record);
      if (set.getSet().getPathsCount() > 0) {
        all.add(new WarmSetEntry(id, set, state(clusterState.get(new RecordKey(STATE, id)))));
      }
    }
    return all;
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
    return view.members().stream()
        .filter(member -> member.ringWeight() > 0 && !member.isAsked())
        .map(Member::id)
        .collect(Collectors.joining(" ", view.ring().fingerprint() + " without ", ""));
  }

  @Override
  public boolean isWhole() {
    return cluster.view().members().stream()
        .allMatch(member -> member.ringWeight() == 0 || member.isAsked());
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
   * freshness, replaces the set of the same name. Any other set replaces this node's oldest
   * one-time set that has ended.
   *
   * @param isNamed whether the caller chose the name
   * @throws OperationException of kind BUSY when all one-time sets of this node are unfinished
   */
  synchronized void put(WarmSet set, boolean isNamed) throws OperationException {
    String id = set.getName();
    if (!isNamed
        && !WarmSets.hasPins(set)
        && !WarmSets.hasFreshness(set)
        && !WarmSets.isLasting(set)) {
      id = freeId();
      clusterState.put(
          new RecordKey(STATE, id), ByteString.EMPTY); // The old state belongs to another set.
    }
    if (!clusterState.edit(
        new RecordKey(SET, id), before -> asked(set(before).toBuilder().setSet(set)))) {
      throw new OperationException(
          OperationException.Kind.CONFLICT,
          "the cluster state is full with "
              + clusterState.bytes()
              + " bytes: remove warm sets to make room for "
              + id);
    }
  }

  private String freeId() throws OperationException {
    String node = cluster.view().selfId();
    Map<String, WarmSetEntry> taken =
        all().stream().collect(Collectors.toMap(WarmSetEntry::id, Function.identity()));
    return IntStream.range(0, MAX_ONE_TIME_SETS)
        .mapToObj(number -> node + "/" + number)
        .filter(id -> !taken.containsKey(id) || hasEnded(taken.get(id)))
        .min(
            Comparator.comparingLong(
                id -> taken.containsKey(id) ? taken.get(id).record().getAskedEpochMillis() : 0))
        .orElseThrow(
            () ->
                new OperationException(
                    OperationException.Kind.BUSY,
                    MAX_ONE_TIME_SETS
                        + " warm-ups that "
                        + node
                        + " took are not over: the limit"));
  }

  private static boolean hasEnded(WarmSetEntry entry) {
    Warmup last = entry.last();
    return entry.goal() == Goal.CANCEL || (last != null && WarmSets.isEnd(last.getState()));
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
