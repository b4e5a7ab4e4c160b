package io.blockring.node.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.read.Namespace;
import io.blockring.node.admin.metrics.Metrics;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.Settings;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Volumes of the cluster state on a node that has none of its own. */
@Timeout(120)
class LiveVolumesTest {
  private static final Namespace UNUSED =
      (Namespace)
          Proxy.newProxyInstance(
              Namespace.class.getClassLoader(),
              new Class<?>[] {Namespace.class},
              (_, method, _) -> {
                throw new AssertionError(method + " is for mirrors");
              });

  @Test
  void a_volume_that_breaks_holds_up_neither_the_start_nor_the_others(@TempDir Path directory)
      throws Exception {
    NodeSettings settings =
        Settings.read(List.of("--security.declaredOrigins=file://" + directory), Map.of());
    ClusterState clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    DeclaredVolumes declared = new DeclaredVolumes(clusterState, settings);
    for (String name : List.of("broken", "fine")) {
      Path place = Files.createDirectory(directory.resolve(name));
      declared.put(name, Map.of("origin.url", "file://" + place));
    }
    try (Metrics metrics = new Metrics();
        Budgets budgets = new Budgets(directory.resolve("budgets"), () -> 1);
        VolumeBindings bindings = new VolumeBindings(settings, budgets, metrics);
        MemberClient control = new MemberClient(PeerCredentials.none());
        Cluster cluster = cluster(clusterState, control);
        Mirrors mirrors = new Mirrors(cluster, clusterState);
        LiveVolumes live =
            new LiveVolumes(
                "a",
                settings,
                declared,
                bindings,
                4 << 20,
                all -> {
                  if (all.volumes().containsKey("broken")) {
                    throw new IllegalStateException("a fault of ours");
                  }
                },
                new LiveVolumes.Mirroring(mirrors, UNUSED, metrics));
        AutoCloseable following = live.follow()) {
      assertThat(following).isNotNull();
      assertThat(bindings.table().byName("fine")).isNotNull();
      assertThat(bindings.table().byName("broken")).isNull();
      assertThat(live.problems())
          .singleElement()
          .satisfies(problem -> assertThat(problem.getMessage()).contains("a fault of ours"));
    }
  }

  private static Cluster cluster(ClusterState clusterState, MemberClient control) {
    return new Cluster(
        new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10, 20_000, 0),
        clusterState,
        new StateAlone(),
        control::exchange,
        List::of,
        Duration.ofSeconds(1),
        () -> true,
        System::nanoTime,
        System::currentTimeMillis);
  }
}
