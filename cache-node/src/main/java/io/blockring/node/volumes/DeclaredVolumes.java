package io.blockring.node.volumes;

import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.Declarable;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.cluster.state.StateRecord;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.SettingsException;
import io.blockring.node.config.VolumeOrigin;
import io.blockring.node.config.VolumeSettings;
import io.blockring.wire.v1.DeclaredObject.Difference;
import io.blockring.wire.v1.VolumeRecord;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The volumes of the cluster state: each node opens them when it learns of them. Safe for many
 * threads.
 *
 * @param own this node's settings; a declared volume must not conflict with them
 */
public record DeclaredVolumes(ClusterState clusterState, NodeSettings own) implements Declarable {
  /** The kind of their records. Version 0.2 wrote this word, and its state must stay valid. */
  public static final String KIND = "mount";

  /** Calls back after every change of any of them, on the thread that made it. */
  public void onChange(Runnable listener) {
    clusterState.onChange(KIND, listener);
  }

  @Override
  public SortedMap<String, Map<String, String>> all() {
    SortedMap<String, Map<String, String>> all = new TreeMap<>();
    for (StateRecord record : clusterState.living(KIND)) {
      all.put(record.key().id(), record.read(VolumeRecord.parser()).getSettingsMap());
    }
    return all;
  }

  @Override
  public void check(String name, Map<String, String> settings) throws SettingsException {
    VolumeSettings volume = DeclaredVolume.read(name, settings);
    List<String> problems = new ArrayList<>();
    Map<String, VolumeSettings> others = new HashMap<>(withDeclared().volumes());
    others.put(name, volume);
    try {
      own.withVolumes(others);
    } catch (IllegalArgumentException e) {
      problems.add(e.getMessage());
    }
    for (VolumeOrigin place : volume.places()) {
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
    return DeclaredVolume.changes(before, after);
  }

  /**
   * Returns the node's settings, together with the declared volumes that fit them. A start sizes
   * the node for all of these.
   */
  public NodeSettings withDeclared() {
    NodeSettings all = own;
    for (var entry : all().entrySet()) {
      String name = entry.getKey();
      try {
        Map<String, VolumeSettings> volumes = new HashMap<>(all.volumes());
        if (volumes.putIfAbsent(name, DeclaredVolume.read(name, entry.getValue())) == null) {
          all = all.withVolumes(volumes);
        }
      } catch (SettingsException | IllegalArgumentException e) {
        // The attempt to open this volume reports the problem.
      }
    }
    return all;
  }

  @Override
  public void put(String name, Map<String, String> settings) {
    VolumeRecord body = VolumeRecord.newBuilder().putAllSettings(settings).build();
    clusterState.put(key(name), body.toByteString());
  }

  @Override
  public void remove(String name) {
    clusterState.remove(key(name));
  }

  private static RecordKey key(String name) {
    return new RecordKey(KIND, name);
  }
}
