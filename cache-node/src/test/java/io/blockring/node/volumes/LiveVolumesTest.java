package io.blockring.node.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.Settings;
import io.blockring.origin.OriginContext;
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
  @Test
  void a_volume_that_breaks_holds_up_neither_the_start_nor_the_others(@TempDir Path directory)
      throws Exception {
    NodeSettings settings =
        Settings.read(List.of("--security.declaredOrigins=file://" + directory), Map.of(), _ -> {});
    ClusterState clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    DeclaredVolumes declared = new DeclaredVolumes(clusterState, settings);
    for (String name : List.of("broken", "fine")) {
      Path place = Files.createDirectory(directory.resolve(name));
      declared.put(name, Map.of("origin.url", "file://" + place));
    }
    VolumeTable table = new VolumeTable();
    try (Budgets budgets = new Budgets(directory.resolve("budgets"), () -> 1);
        MemberClient control = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
        Cluster cluster = cluster(clusterState, control);
        LiveVolumes live =
            new LiveVolumes(
                "a",
                declared,
                new VolumeFactory(
                    settings, budgets, 4 << 20, _ -> OriginContext.ALONE.members(), () -> ""),
                table,
                TestVolumes.mirrors(cluster, clusterState),
                all -> {
                  if (all.volumes().containsKey("broken")) {
                    throw new IllegalStateException("a fault of ours");
                  }
                },
                _ -> {})) {
      live.start();
      assertThat(table.byName("fine")).isNotNull();
      assertThat(table.byName("broken")).isNull();
      assertThat(live.problems())
          .singleElement()
          .satisfies(problem -> assertThat(problem.getMessage()).contains("a fault of ours"));
    }
  }

  private static Cluster cluster(ClusterState clusterState, MemberClient control) {
    return new Cluster(
        new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10),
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
