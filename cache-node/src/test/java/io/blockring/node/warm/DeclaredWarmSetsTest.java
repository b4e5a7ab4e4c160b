package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.admin.api.DeclaredObjects;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.SettingsException;
import io.blockring.wire.v1.DeclaredChange.Change;
import io.blockring.wire.v1.DeclaredObject.Kind;
import io.blockring.wire.v1.DeclaredObject.State;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeclaredWarmSetsTest {
  @TempDir Path directory;
  private final MemberClient client =
      new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
  private Cluster cluster;
  private StoredWarmSets warmSets;
  private DeclaredWarmSets sets;
  private DeclaredObjects declared;

  @BeforeEach
  void open() {
    ClusterState clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    cluster =
        new Cluster(
            new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10),
            clusterState,
            new StateAlone(),
            client::exchange,
            List::of,
            Duration.ofSeconds(1),
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    warmSets = new StoredWarmSets(cluster, clusterState);
    sets = new DeclaredWarmSets(warmSets);
    declared = new DeclaredObjects(clusterState, Map.of(Kind.WARM_SET, sets));
  }

  @AfterEach
  void close() {
    cluster.close();
    client.close();
  }

  @Test
  void a_set_is_as_it_was_applied_however_it_is_written() throws Exception {
    Map<String, String> said = Map.of("paths", "/models\n/data/a, b", "ttl", "0s", "pin", "true");
    assertThat(declared.put(Kind.WARM_SET, "sd", "platform", said, false).getChange())
        .isEqualTo(Change.CREATED);
    assertThat(declared.one(Kind.WARM_SET, "sd").getState()).isEqualTo(State.AS_APPLIED);
    assertThat(sets.all().get("sd"))
        .isEqualTo(Map.of("paths", "/models/\n/data/a, b", "pin", "true"));
    assertThat(declared.put(Kind.WARM_SET, "sd", "platform", said, false).getChange())
        .isEqualTo(Change.UNCHANGED);
    declared.remove(Kind.WARM_SET, "sd", "platform", false);
    assertThat(declared.all()).isEmpty();
  }

  @Test
  void a_freshness_is_the_same_however_it_is_written() throws Exception {
    Map<String, String> said = Map.of("paths", "/models", "freshness", "24h");
    declared.put(Kind.WARM_SET, "sd", "platform", said, false);
    assertThat(sets.all().get("sd")).containsEntry("freshness", "1d");
    assertThat(declared.put(Kind.WARM_SET, "sd", "platform", said, false).getChange())
        .isEqualTo(Change.UNCHANGED);
  }

  @Test
  void one_that_was_cancelled_is_missing_and_comes_back_when_it_is_applied() throws Exception {
    Map<String, String> said = Map.of("paths", "/models");
    declared.put(Kind.WARM_SET, "sd", "platform", said, false);
    warmSets.setGoal("sd", Goal.CANCEL);
    assertThat(declared.one(Kind.WARM_SET, "sd").getState()).isEqualTo(State.MISSING);

    assertThat(declared.put(Kind.WARM_SET, "sd", "platform", said, false).getChange())
        .isEqualTo(Change.CREATED);
    assertThat(warmSets.all().getFirst().record().getGoal()).isEqualTo(Goal.RUN);
  }

  @Test
  void what_cannot_be_is_refused_by_key() {
    assertThat(problems(Map.of("path", "/models"))).contains("warmSets.sd.path").contains("paths");
    assertThat(problems(Map.of("paths", "/m", "priority", "urgent")))
        .contains("warmSets.sd.priority is 'urgent'");
    assertThat(problems(Map.of("paths", "/m", "bytesPerSecond", "soon")))
        .contains("warmSets.sd.bytesPerSecond: 'soon'");
    assertThat(problems(Map.of("paths", "/m", "pin", "yes"))).contains("warmSets.sd.pin: 'yes'");
    assertThat(problems(Map.of("paths", "/m", "replicas", "-1")))
        .contains("warmSets.sd.replicas is '-1'");
    assertThat(problems(Map.of("paths", "/m", "freshness", "immutable", "ttl", "1d")))
        .contains("warmSets.sd.ttl", "cachectl warmup --ttl");
    assertThat(problems(Map.of())).contains("warmSets.sd.paths");
  }

  private String problems(Map<String, String> settings) {
    return String.join(
        "\n",
        catchThrowableOfType(SettingsException.class, () -> sets.check("sd", settings)).problems());
  }
}
