package io.blockring.node.admin.api;

import io.blockring.node.admin.http.AdminLimits;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.stats.ClusterSeries;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.volumes.OperationException;
import io.blockring.ring.Ring;
import io.blockring.ring.RingMember;
import io.blockring.wire.v1.RingPlan;
import io.blockring.wire.v1.RingShare;
import io.blockring.wire.v1.RingStatus;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsSample;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * Shows the ring as it is, and as it would be after a change of its members.
 *
 * @param rateBytes the bytes per second that a forecast assumes for a member that names no rate
 * @param writesNeed accepts the ids of the members without whose vote no save would work
 */
public record RingHandler(
    Cluster cluster, Gatherer gatherer, long rateBytes, Predicate<String> writesNeed) {
  private static final String NO_SAVES =
      "no save would work without %s. Start or remove the nodes that are down";

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "ring", call -> ring()),
        Route.of("GET", "ring/plan", this::plan, "add", "remove", "weight", "drain", "remove-now"));
  }

  private RingStatus ring() throws InterruptedException {
    Gatherer.Gathered gathered = gatherer.recent();
    ClusterView view = cluster.view();
    List<RingMember> all = view.ring().members();
    long bytes = 0;
    long slots = 0;
    for (RingMember member : all) {
      Stats stats = gathered.byNode().get(member.id());
      bytes += Forecast.ownedBytes(ClusterSeries.latest(stats));
      slots += stats == null ? 0 : view.ring().loadOf(member.id());
    }
    double bytesOfSlot = (double) bytes / Math.max(1, slots);
    return RingStatus.newBuilder()
        .setEpoch(view.epoch())
        .setFingerprint(view.ring().fingerprint())
        .setSlots(view.ring().parameters().slotCount())
        .addAllMembers(all.stream().map(one -> share(view, one, gathered, bytesOfSlot)).toList())
        .addAllUnanswered(gathered.unanswered())
        .build();
  }

  private static RingShare share(
      ClusterView view, RingMember member, Gatherer.Gathered gathered, double bytesOfSlot) {
    String id = member.id();
    int slots = view.ring().loadOf(id);
    RingShare.Builder share =
        RingShare.newBuilder()
            .setId(id)
            .setWeight(member.weight())
            .setSlots(slots)
            .setOwnedPercent(Percent.of(slots, view.ring().parameters().slotCount()))
            .setHeldSlots(view.heldSlots().getOrDefault(id, new RoaringBitmap()).getCardinality());
    view.member(id).ifPresent(known -> share.setHandoff(NodesHandler.handoff(known, gathered)));
    Stats stats = gathered.byNode().get(id);
    if (stats != null) {
      StatsSample latest = ClusterSeries.latest(stats);
      long expected = Math.round(bytesOfSlot * slots);
      share
          .setStats(latest)
          .setFillPercent(Percent.of(latest.getStoreUsedBytes(), latest.getStoreCapacityBytes()))
          .setExpectedFillPercent(Percent.of(expected, latest.getStoreCapacityBytes()));
    }
    return share.build();
  }

  /** Each parameter is a list with commas, which neither ids nor numbers contain. */
  private RingPlan plan(Call call) throws OperationException, InterruptedException {
    ClusterView view = cluster.view();
    Map<String, RingMember> members = members(view);
    for (String item : items(call, "weight")) {
      int equals = item.indexOf('=');
      if (equals < 1) {
        throw OperationException.badInput("parameter weight", item, "ID=WEIGHT");
      }
      int weight = weight(item.substring(equals + 1));
      Member member = NodesHandler.member(view, item.substring(0, equals));
      members.put(member.id(), weighing(member, weight));
    }
    for (String id : items(call, "remove")) {
      members.remove(NodesHandler.member(view, id).id());
    }
    for (String id : items(call, "drain")) {
      members.put(id, weighing(NodesHandler.drainable(NodesHandler.member(view, id)), 0));
    }
    for (String id : items(call, "remove-now")) {
      members.remove(NodesHandler.removable(NodesHandler.member(view, id)).id());
    }
    for (String item : items(call, "add")) {
      RingMember added = added(item);
      if (view.member(added.id()).isPresent()) {
        throw OperationException.conflict("node " + added.id() + " is a member already");
      }
      members.put(added.id(), added);
    }
    RingPlan.Builder plan = plan(view, members).toBuilder();
    refusalToDrain(items(call, "drain")).ifPresent(plan::setRefusal);
    return plan.build();
  }

  /** Returns why one of these members must not be stopped now. */
  Optional<String> refusalToDrain(List<String> ids) {
    return ids.stream().filter(writesNeed).findFirst().map(NO_SAVES::formatted);
  }

  /** Reads the members' records, because the ring in use may be half a second behind them. */
  private static Map<String, RingMember> members(ClusterView view) {
    Map<String, RingMember> members = new TreeMap<>();
    view.members().forEach(member -> members.put(member.id(), weighing(member, member.weight())));
    return members;
  }

  /** Returns the member as the ring would have it with this weight. */
  static RingMember weighing(Member member, int weight) {
    return new RingMember(member.id(), member.isDraining() ? 0 : weight, member.zone());
  }

  /** Refuses a change after which members would not have room for their pins. */
  void requireRoom(Consumer<Map<String, RingMember>> change)
      throws OperationException, InterruptedException {
    ClusterView view = cluster.view();
    Map<String, RingMember> members = members(view);
    change.accept(members);
    String refusal = plan(view, members).getRefusal();
    if (!refusal.isEmpty()) {
      throw refusedUnlessForced(refusal);
    }
  }

  /**
   * @param refusal says what would be lost, what to check, and the safe way
   */
  static OperationException refusedUnlessForced(String refusal) {
    return OperationException.conflict(
        refusal + ". To accept the loss instead, add --force (in the API: force)");
  }

  private RingPlan plan(ClusterView view, Map<String, RingMember> members)
      throws OperationException, InterruptedException {
    Map<String, StatsSample> stores = new HashMap<>();
    Map<String, Stats> stats = gatherer.recent().byNode();
    stats.forEach((id, all) -> stores.put(id, ClusterSeries.latest(all)));
    for (RingMember member : members.values()) {
      if (view.member(member.id()).isEmpty()) {
        // Weights are GiB of SSD unless somebody pinned them.
        long budget = (long) member.weight() << 30;
        stores.put(member.id(), StatsSample.newBuilder().setStoreCapacityBytes(budget).build());
      }
    }
    try {
      Ring after = view.ring().with(members.values());
      return new Forecast(view.ring(), after, stores, view.heldSlots())
          .plan(id -> rate(stats.get(id)));
    } catch (IllegalArgumentException e) {
      throw OperationException.conflict(String.valueOf(e.getMessage()));
    }
  }

  private long rate(@Nullable Stats stats) {
    return stats == null || stats.getHandoffBytesPerSecond() <= 0
        ? rateBytes
        : stats.getHandoffBytesPerSecond();
  }

  private static RingMember added(String item) throws OperationException {
    String[] parts = item.split(":", 3);
    if (parts.length < 2 || parts[0].isEmpty()) {
      throw OperationException.badInput("parameter add", item, "ID:WEIGHT or ID:WEIGHT:ZONE");
    }
    String zone = parts.length == 3 ? parts[2] : "";
    return new RingMember(parts[0], weight(parts[1]), zone);
  }

  private static int weight(String number) throws OperationException {
    return (int) Call.number("weight", number, 0, AdminLimits.MAX_WEIGHT);
  }

  private static List<String> items(Call call, String parameter) {
    String list = call.parameter(parameter, "");
    return list.isEmpty() ? List.of() : Arrays.asList(list.split(",", -1));
  }
}
