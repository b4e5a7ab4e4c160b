package io.blockring.node.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.admin.http.OpenApi;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.read.fill.FakeOrigin;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MirrorsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  @Test
  void answers_as_the_openapi_file_says(@TempDir Path directory) throws Exception {
    VolumeSettings set =
        Objects.requireNonNull(
            Settings.read(List.of("--volumes.models.source.url=file:///far"), Map.of(), _ -> {})
                .volumes()
                .get("models"));

    ClusterState clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    try (MemberClient client = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
        Cluster cluster = cluster(clusterState, client);
        Mirrors mirrors = TestVolumes.mirrors(cluster, clusterState)) {
      mirrors.put(TestVolumes.of(set.info("models"), set, new FakeOrigin()));
      Object answer = Map.of("mirrors", mirrors.all());
      OpenApi.assertAnswer("/api/v1/mirrors", answer);
      // cachectl takes no null for it, also of a volume that nobody replicates.
      assertThat(answer.toString()).contains("copied {");
    }
  }

  private static Cluster cluster(ClusterState clusterState, MemberClient client) {
    ClusterSettings settings = new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10);
    Cluster cluster =
        new Cluster(
            settings,
            clusterState,
            new StateAlone(),
            client::exchange,
            List::of,
            SECOND,
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    cluster.start(() -> 5, "", new MemberAddress("127.0.0.1", 1, 2, 3, 4, 0));
    return cluster;
  }
}
