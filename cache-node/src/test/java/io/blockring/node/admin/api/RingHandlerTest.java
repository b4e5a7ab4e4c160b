package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.membership.Views;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.security.ApiKey;
import io.blockring.wire.v1.RingPlan;
import io.blockring.wire.v1.RingShare;
import io.blockring.wire.v1.RingStatus;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsSample;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node alone in its cluster, with half of its 8 GiB full. */
class RingHandlerTest {
  private static final long GIB = 1L << 30;

  @TempDir Path directory;
  private Cluster cluster;
  private List<Route> routes;

  @BeforeEach
  void start() {
    cluster =
        new Cluster(
            new ClusterSettings("test", List.of(), 0, Duration.ofMinutes(10), 12),
            ClusterState.open(directory.resolve("cluster-state"), "a"),
            new StateAlone(),
            (peer, message, deadline) -> {
              throw new IOException("nobody else");
            },
            List::of,
            Duration.ofSeconds(2),
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    cluster.start(() -> 8, "", new MemberAddress("127.0.0.1", 1, 2, 3, 4, 0));
    StatsSample half =
        StatsSample.newBuilder().setStoreUsedBytes(4 * GIB).setStoreCapacityBytes(8 * GIB).build();
    Stats stats = Stats.newBuilder().addSamples(half).build();
    Gatherer gatherer =
        new Gatherer(
            () -> List.of(Views.member("a", Member.Liveness.ALIVE, true)),
            (node, request, deadline) -> stats);
    routes = new RingHandler(cluster, gatherer, 1 << 30, _ -> false).routes();
  }

  @AfterEach
  void stop() {
    cluster.close();
  }

  private Object ask(int route, String... query) throws Exception {
    Map<String, String> parameters = new HashMap<>();
    for (int i = 0; i < query.length; i += 2) {
      parameters.put(query[i], query[i + 1]);
    }
    Call call = new Call(Map.of(), parameters, new byte[0], null, null, "", 0, ApiKey.ANYONE);
    return routes.get(route).handler().answer(call);
  }

  private RingPlan plan(String... query) throws Exception {
    return (RingPlan) ask(1, query);
  }

  @Test
  void shows_what_is_where_and_what_should_be() throws Exception {
    RingShare share = ((RingStatus) ask(0)).getMembers(0);
    assertThat(share.getSlots()).isEqualTo(4096);
    assertThat(share.getFillPercent()).isEqualTo(50);
    assertThat(share.getExpectedFillPercent()).isEqualTo(50);
  }

  @Test
  void a_new_node_takes_its_part_of_the_bytes() throws Exception {
    RingPlan plan = plan("add", "b:8");
    assertThat(plan.getBytesToMove()).isBetween(19 * GIB / 10, 21 * GIB / 10);
    assertThat(plan.getRefusal()).isEmpty();
    assertThat(cluster.view().ring().members()).as("nothing changes").hasSize(1);
    assertThat(plan("add", "b:1", "remove", "a").getBytesToEvict()).isEqualTo(3 * GIB);
  }

  @Test
  void names_who_is_no_member_and_who_is_one_already() {
    assertThatThrownBy(() -> plan("weight", "x=1")).hasMessage("no member has the id 'x'");
    assertThatThrownBy(() -> plan("remove", "x")).hasMessage("no member has the id 'x'");
    assertThatThrownBy(() -> plan("add", "a:1")).hasMessage("node a is a member already");
  }

  @Test
  void the_last_weight_is_not_taken_away() throws Exception {
    assertThat(plan("weight", "a=0").getRefusal())
        .isEqualTo(
            "no member would have weight: every read would go to the bucket. Check the"
                + " weights with cachectl nodes. First add a node, undrain one, or give one a"
                + " weight");
  }

  @Test
  void the_dry_run_of_a_removal_refuses_a_live_node_as_the_removal_does() {
    assertThatThrownBy(() -> plan("remove-now", "a")).hasMessageStartingWith("node a is alive");
  }
}
