package io.blockring.demo;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What a local cluster should be. Immutable; the {@code with} methods give changed copies.
 *
 * @param weights one node for each, {@code node-1} first
 * @param volumes by name
 * @param environment of the node processes, beside the harness's own; credentials go here
 * @param settings of every node by full key ({@code memory.size}), over the harness's own
 * @param storeBudget of every node, like {@code 2GiB}
 * @param jvmFlags of every node
 * @param isProxied whether somebody forwards between the nodes; see {@link NodeHost}
 */
public record ClusterPlan(
    List<Integer> weights,
    Map<String, VolumePlan> volumes,
    Map<String, String> environment,
    Map<String, String> settings,
    String storeBudget,
    List<String> jvmFlags,
    boolean isProxied) {

  /**
   * A name bound to an origin.
   *
   * @param origin {@code s3://BUCKET/PREFIX} or {@code file:///DIR}
   * @param settings of this volume by key ({@code origin.endpoint}, {@code blockBytes})
   */
  public record VolumePlan(String origin, Map<String, String> settings) {
    public VolumePlan {
      settings = Map.copyOf(settings);
    }

    /**
     * A bucket behind an endpoint that wants its name in the path. No request is hedged: runs count
     * the bucket's requests, and a busy machine must not add any.
     */
    public static VolumePlan bucket(String origin, URI endpoint) {
      return new VolumePlan(
              origin, Map.of("origin.endpoint", endpoint.toString(), "origin.pathStyle", "true"))
          .with("origin.hedgeAfter", "10m");
    }

    public VolumePlan with(String key, String value) {
      return new VolumePlan(origin, put(settings, key, value));
    }

    boolean hasHub() {
      return origin.equals("hf://") || settings.containsValue("hf://");
    }
  }

  private static final List<String> JVM_FLAGS =
      List.of(
          "-Xms64m",
          "-Xmx256m",
          "-XX:MaxDirectMemorySize=512m",
          "-XX:+UseSerialGC",
          "-XX:+ExitOnOutOfMemoryError",
          "--enable-native-access=ALL-UNNAMED",
          "--add-opens=java.base/java.lang=ALL-UNNAMED",
          "--sun-misc-unsafe-memory-access=allow");

  /**
   * Every node gets these settings. They are small enough that three nodes fit on a laptop with its
   * default limits.
   */
  private static final Map<String, String> SETTINGS =
      Map.of(
          "memory.size",
          "64MiB",
          "timeouts.shutdownDelay",
          "0s",
          "limits.connections",
          "200",
          "limits.bytesInFlight",
          "128MiB");

  public ClusterPlan {
    weights = List.copyOf(weights);
    volumes = Map.copyOf(volumes);
    environment = Map.copyOf(environment);
    settings = Map.copyOf(settings);
    jvmFlags = List.copyOf(jvmFlags);
  }

  /** Nodes of these weights, without volumes. */
  public static ClusterPlan ofWeights(Integer... weights) {
    return new ClusterPlan(
        List.of(weights), Map.of(), Map.of(), SETTINGS, "2GiB", JVM_FLAGS, false);
  }

  public ClusterPlan withVolume(String name, VolumePlan volume) {
    return new ClusterPlan(
        weights,
        put(volumes, name, volume),
        environment,
        settings,
        storeBudget,
        jvmFlags,
        isProxied);
  }

  public ClusterPlan withEnvironment(Map<String, String> variables) {
    Map<String, String> merged = new LinkedHashMap<>(environment);
    merged.putAll(variables);
    return new ClusterPlan(weights, volumes, merged, settings, storeBudget, jvmFlags, isProxied);
  }

  public ClusterPlan withSetting(String key, String value) {
    return new ClusterPlan(
        weights, volumes, environment, put(settings, key, value), storeBudget, jvmFlags, isProxied);
  }

  /** A setting of one node, counted from 1. It overrides the setting of all nodes. */
  public ClusterPlan withSetting(int node, String key, String value) {
    return withSetting(node + "/" + key, value);
  }

  Map<String, String> settingsOf(int node) {
    String prefix = node + "/";
    Map<String, String> own = new LinkedHashMap<>();
    settings.forEach((key, value) -> {
      if (key.startsWith(prefix)) {
        own.put(key.substring(prefix.length()), value);
      } else if (!key.contains("/")) {
        own.putIfAbsent(key, value);
      }
    });
    return own;
  }

  /** Every read meets the block's owner. */
  public ClusterPlan withoutLocalCopies() {
    return withSetting("store.localCopies", "0%");
  }

  public ClusterPlan withStoreBudget(String size) {
    return new ClusterPlan(weights, volumes, environment, settings, size, jvmFlags, isProxied);
  }

  /** Adds flags; of two that disagree the JVM takes the later. */
  public ClusterPlan withJvmFlags(String... flags) {
    List<String> merged = new ArrayList<>(jvmFlags);
    merged.addAll(List.of(flags));
    return new ClusterPlan(weights, volumes, environment, settings, storeBudget, merged, isProxied);
  }

  /** Nodes that end before the second compiler's work pays, which would take half of their time. */
  public ClusterPlan shortLived() {
    return withJvmFlags("-XX:TieredStopAtLevel=1");
  }

  /** Nodes that are reached only through what forwards to them. */
  public ClusterPlan proxied() {
    return new ClusterPlan(weights, volumes, environment, settings, storeBudget, jvmFlags, true);
  }

  /** The certificate that S3 and admin ports show; null when they speak plain HTTP. */
  @Nullable Path certificate() {
    String file = settings.get("security.tls.certificate");
    return file == null ? null : Path.of(file);
  }

  private static <V> Map<String, V> put(Map<String, V> map, String key, V value) {
    Map<String, V> copy = new LinkedHashMap<>(map);
    copy.put(key, value);
    return copy;
  }
}
