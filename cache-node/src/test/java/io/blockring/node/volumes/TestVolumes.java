package io.blockring.node.volumes;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.TierName;
import io.blockring.mirror.LocalBucket;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.SettingsException;
import io.blockring.node.config.VolumeSettings;
import io.blockring.origin.Origin;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Volumes with default settings over an origin of the test's own. */
public final class TestVolumes {
  private static final VolumeSettings PLAIN = settings("origin.url");
  private static final VolumeSettings MIRROR = settings("source.url");

  private static final Namespace UNUSED =
      (Namespace)
          Proxy.newProxyInstance(
              Namespace.class.getClassLoader(),
              new Class<?>[] {Namespace.class},
              (_, method, _) -> {
                throw new AssertionError(method + " is for mirrors");
              });

  private TestVolumes() {}

  /** Mirrors that copy nothing. */
  public static Mirrors mirrors(Cluster cluster, ClusterState clusterState) {
    return new Mirrors(cluster, clusterState, _ -> null, UNUSED);
  }

  private static VolumeSettings settings(String key) {
    try {
      return DeclaredVolume.read("test", Map.of(key, "file:///nowhere"));
    } catch (SettingsException e) {
      throw new AssertionError(e);
    }
  }

  /** A volume whose origin is never probed. */
  public static Volume of(VolumeInfo info, Origin origin, Duration freshness) {
    return of(info, origin, freshness, TierName.ORIGIN, null, unwatched());
  }

  /** A volume for tests that name its keys by an id of their own. */
  public static Volume of(Origin origin, int blockBytes, Duration freshness) {
    return of(info(blockBytes), origin, freshness);
  }

  public static Volume of(
      VolumeInfo info,
      Origin origin,
      Duration freshness,
      TierName tier,
      @Nullable LocalBucket localBucket,
      BucketHealth health) {
    return new Volume(
        new VolumeInfo(info.name(), info.id(), info.blockBytes(), info.replicas(), freshness),
        tier == TierName.ORIGIN ? PLAIN : MIRROR,
        origin,
        null,
        localBucket,
        health);
  }

  public static Volume of(VolumeInfo info, VolumeSettings settings, Origin origin) {
    return new Volume(info, settings, origin, null, null, unwatched());
  }

  public static VolumeInfo info(int blockBytes) {
    return new VolumeInfo("test", PLAIN.id(), blockBytes, 1, Duration.ZERO);
  }

  private static BucketHealth unwatched() {
    return new BucketHealth(
        "", _ -> {}, () -> 0, BucketHealth.PROBE_TIMEOUT, Duration.ZERO, System::nanoTime);
  }

  /** Returns a table that has these volumes. */
  public static VolumeTable table(List<Volume> volumes) {
    VolumeTable table = new VolumeTable();
    volumes.forEach(volume -> table.put(volume.name(), volume));
    return table;
  }
}
