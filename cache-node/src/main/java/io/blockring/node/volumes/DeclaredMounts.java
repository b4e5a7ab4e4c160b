package io.blockring.node.volumes;

import com.google.protobuf.InvalidProtocolBufferException;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.Declarable;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.DeclaredMount;
import io.blockring.node.config.MountOrigin;
import io.blockring.node.config.MountSettings;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.SettingsException;
import io.blockring.wire.v1.DeclaredObject.Difference;
import io.blockring.wire.v1.MountRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The mounts of the cluster state: each node opens them when it learns of them. Safe for many
 * threads.
 *
 * @param own settings of this node, whose mounts the declared ones must get on with
 */
public record DeclaredMounts(ClusterState clusterState, NodeSettings own) implements Declarable {
  private static final String KIND = "mount";

  /** Calls back after every change of any of them, on the thread that made it. */
  public void onChange(Runnable listener) {
    clusterState.onChange(
        changed -> {
          if (changed.stream().anyMatch(key -> key.kind().equals(KIND))) {
            listener.run();
          }
        });
  }

  @Override
  public SortedMap<String, Map<String, String>> all() {
    SortedMap<String, Map<String, String>> all = new TreeMap<>();
    for (StateRecord record : clusterState.living(KIND)) {
      all.put(record.key().id(), settings(record));
    }
    return all;
  }

  @Override
  public void check(String name, Map<String, String> settings) throws SettingsException {
    MountSettings mount = DeclaredMount.read(name, settings);
    List<String> problems = new ArrayList<>();
    Map<String, MountSettings> others = new HashMap<>(withDeclared().mounts());
    others.put(name, mount);
    try {
      own.withMounts(others);
    } catch (IllegalArgumentException e) {
      problems.add(e.getMessage());
    }
    for (MountOrigin place : mount.places()) {
      String refusal = new AllowedOrigins(own).refusal(place);
      if (refusal != null) {
        problems.add(refusal);
      }
    }
    if (!problems.isEmpty()) {
      throw new SettingsException(problems);
    }
  }

  @Override
  public List<Difference> differences(
      String name, @Nullable Map<String, String> before, Map<String, String> after) {
    return DeclaredMount.changes(before, after);
  }

  /**
   * The node's settings with those mounts of the cluster state that fit them: what its start must
   * know.
   */
  public NodeSettings withDeclared() {
    NodeSettings all = own;
    for (var entry : all().entrySet()) {
      String name = entry.getKey();
      try {
        Map<String, MountSettings> mounts = new HashMap<>(all.mounts());
        if (mounts.putIfAbsent(name, DeclaredMount.read(name, entry.getValue())) == null) {
          all = all.withMounts(mounts);
        }
      } catch (SettingsException | IllegalArgumentException e) {
        // Reported among the problems of this node when it is to be opened.
      }
    }
    return all;
  }

  @Override
  public void put(String name, Map<String, String> settings) {
    MountRecord body = MountRecord.newBuilder().putAllSettings(settings).build();
    clusterState.put(key(name), body.toByteString());
  }

  @Override
  public void remove(String name) {
    clusterState.remove(key(name));
  }

  private static RecordKey key(String name) {
    return new RecordKey(KIND, name);
  }

  /** A damaged body says nothing, and a mount without a place has a problem of its own. */
  private static Map<String, String> settings(StateRecord record) {
    try {
      return MountRecord.parseFrom(record.body()).getSettingsMap();
    } catch (InvalidProtocolBufferException e) {
      return Map.of();
    }
  }
}
