package io.blockring.demo;

import io.blockring.demo.ClusterPlan.VolumePlan;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.yaml.snakeyaml.Yaml;

/** The settings file of a node of a local cluster: the only place here that knows its keys. */
final class NodeConfigFile {
  private NodeConfigFile() {}

  static String text(
      ClusterPlan plan, int index, Path directory, NodePorts ports, List<NodePorts> all) {
    Map<String, Object> root = new TreeMap<>();
    put(root, "cluster.name", "local");
    put(root, "cluster.join", join(plan, all));
    put(root, "cluster.port", ports.cluster());
    put(root, "cluster.slotBits", 18); // A local cluster is small, and its nodes start sooner.
    put(root, "node.id", "node-" + (index + 1));
    put(root, "node.stateDir", directory.resolve("state").toString());
    put(root, "node.weight", plan.weights().get(index));
    put(root, "store.disks", List.of(disk(plan, directory)));
    NodeHost host = NodeHost.of(plan, index + 1);
    put(root, "ports.host", host.bound());
    put(root, "node.host", host.advertised());
    put(root, "ports.s3", ports.s3());
    put(root, "ports.blocks", ports.blocks());
    put(root, "ports.control", ports.control());
    put(root, "ports.admin", ports.admin());
    if (plan.volumes().values().stream().anyMatch(VolumePlan::hasHub)) {
      put(root, "ports.hub", ports.hub());
    }
    plan.settingsOf(index + 1).forEach((key, value) -> put(root, key, value));
    plan.volumes().forEach((name, volume) -> putVolume(root, name, volume));
    return new Yaml().dump(root);
  }

  private static List<String> join(ClusterPlan plan, List<NodePorts> all) {
    List<String> addresses = new ArrayList<>();
    for (NodePorts node : all) {
      String host = NodeHost.of(plan, addresses.size() + 1).advertised();
      addresses.add(host + ":" + node.control());
    }
    return addresses;
  }

  private static Map<String, Object> disk(ClusterPlan plan, Path directory) {
    return new TreeMap<>(
        Map.of(
            "path", directory.resolve("blocks").toString(),
            "budget", plan.storeBudget(),
            "freeSpaceFloor", "64MiB"));
  }

  /** Volume names may have dots, so their keys are not cut there. */
  private static void putVolume(Map<String, Object> root, String name, VolumePlan volume) {
    Map<String, Object> section = section(section(root, "volumes"), name);
    put(section, "origin.url", volume.origin());
    volume.settings().forEach((key, value) -> put(section, key, value));
  }

  private static void put(Map<String, Object> root, String key, Object value) {
    Map<String, Object> at = root;
    String rest = key;
    for (int dot = rest.indexOf('.'); dot >= 0; dot = rest.indexOf('.')) {
      at = section(at, rest.substring(0, dot));
      rest = rest.substring(dot + 1);
    }
    at.put(rest, value);
  }

  @SuppressWarnings("unchecked")
  private static Map<String, Object> section(Map<String, Object> at, String name) {
    return (Map<String, Object>) at.computeIfAbsent(name, _ -> new TreeMap<String, Object>());
  }
}
