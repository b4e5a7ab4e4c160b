package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.Settings;
import io.blockring.node.volumes.DeclaredVolumes;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.DeclaredChange.Change;
import io.blockring.wire.v1.DeclaredObject;
import io.blockring.wire.v1.DeclaredObject.Difference;
import io.blockring.wire.v1.DeclaredObject.Kind;
import io.blockring.wire.v1.DeclaredObject.State;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DeclaredObjectsTest {
  private static final Map<String, String> TWO = settings("2");

  @TempDir Path directory;
  private ClusterState clusterState;
  private DeclaredObjects declared;

  @BeforeEach
  void open() throws Exception {
    clusterState = ClusterState.open(directory.resolve("cluster-state"), "a");
    declared = declaredIn(clusterState);
  }

  private static DeclaredObjects declaredIn(ClusterState clusterState) throws Exception {
    var own = Settings.read(List.of("--volumes.own.origin.url=s3://own"), Map.of(), _ -> {});
    return new DeclaredObjects(
        clusterState, Map.of(Kind.VOLUME, new DeclaredVolumes(clusterState, own)));
  }

  private static Map<String, String> settings(String replicas) {
    return Map.of("origin.url", "s3://acme-models", "replicas", replicas);
  }

  private Change put(String owner, Map<String, String> settings) throws OperationException {
    return declared.put(Kind.VOLUME, "models", owner, settings, false).getChange();
  }

  private DeclaredObject models() throws OperationException {
    return declared.one(Kind.VOLUME, "models");
  }

  @Test
  void the_same_again_changes_nothing() throws Exception {
    assertThat(put("platform", TWO)).isEqualTo(Change.CREATED);
    String after = clusterState.fingerprint();
    assertThat(put("platform", TWO)).isEqualTo(Change.UNCHANGED);
    assertThat(clusterState.fingerprint()).isEqualTo(after);
    assertThat(put("platform", settings("3"))).isEqualTo(Change.CHANGED);
  }

  @Test
  void a_dry_run_says_the_same_and_writes_nothing() throws Exception {
    String before = clusterState.fingerprint();
    var would = declared.put(Kind.VOLUME, "models", "platform", TWO, true);
    assertThat(would.getChange()).isEqualTo(Change.CREATED);
    assertThat(would.getDifferencesList())
        .containsExactly(
            difference("origin.url", "", "s3://acme-models"), difference("replicas", "1", "2"));
    assertThat(clusterState.fingerprint()).isEqualTo(before);
  }

  @Test
  void what_somebody_changes_by_hand_is_drift_until_it_is_applied_again() throws Exception {
    put("platform", TWO);
    assertThat(declared.drifted()).isZero();
    put("", settings("3"));
    assertThat(models().getState()).isEqualTo(State.CHANGED);
    assertThat(models().getDifferencesList()).containsExactly(difference("replicas", "2", "3"));
    assertThat(declared.drifted()).isEqualTo(1);

    declared.remove(Kind.VOLUME, "models", "", false);
    assertThat(models().getState()).isEqualTo(State.MISSING);
    assertThat(models().getOwner()).isEqualTo("platform");
    assertThat(put("platform", TWO)).isEqualTo(Change.CREATED);
    assertThat(models().getState()).isEqualTo(State.AS_APPLIED);
  }

  @Test
  void an_owner_cannot_touch_anothers() throws Exception {
    put("platform", TWO);
    for (boolean isDryRun : new boolean[] {true, false}) {
      assertThat(
              catchThrowableOfType(
                      OperationException.class,
                      () -> declared.put(Kind.VOLUME, "models", "team-b", TWO, isDryRun))
                  .kind())
          .isEqualTo(OperationException.Kind.CONFLICT);
    }
    assertThat(
            catchThrowableOfType(
                OperationException.class,
                () -> declared.remove(Kind.VOLUME, "models", "team-b", false)))
        .hasMessageContaining("declared by platform, not by team-b");
    declared.remove(Kind.VOLUME, "models", "platform", false);
    assertThat(declared.all()).isEmpty();
    assertThat(put("team-b", TWO)).isEqualTo(Change.CREATED);
  }

  @Test
  void a_volume_that_does_not_get_on_with_others_is_refused() {
    OperationException shared =
        catchThrowableOfType(
            OperationException.class,
            () -> put("", Map.of("origin.url", "s3://own", "freshness", "always")));
    assertThat(shared.kind()).isEqualTo(OperationException.Kind.INVALID);
    assertThat(shared).hasMessageContaining("'models' and 'own' are one origin");
    assertThat(
            catchThrowableOfType(
                OperationException.class, () -> put("", Map.of("origin.url", "file:///etc"))))
        .hasMessageContaining("security.declaredOrigins");
  }

  @Test
  void another_node_and_the_next_start_know_it_all() throws Exception {
    put("platform", TWO);
    assertThat(declaredIn(ClusterState.open(directory.resolve("cluster-state"), "a")).all())
        .isEqualTo(declared.all());
  }

  private static Difference difference(String key, String before, String after) {
    return Difference.newBuilder().setKey(key).setBefore(before).setAfter(after).build();
  }
}
