package io.blockring.node.admin.api;

import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadScope;
import io.blockring.node.admin.http.AdminLimits;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.MessageJson;
import io.blockring.node.admin.http.Reply;
import io.blockring.node.admin.http.RequestKind;
import io.blockring.node.admin.http.Route;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.warm.JobWarmups;
import io.blockring.node.warm.Warmups;
import io.blockring.warmup.WarmSets;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The endpoints for warm sets. A set is sent and shown as the message that the nodes store. */
public record WarmupsHandler(Warmups warmups, Namespace namespace, Urls urls) {
  /** Turns the name of a repository into a path. */
  public interface Urls {
    /** Returns the folder of the commit that {@code hf://…} means now; any other text as it is. */
    String pathOf(String given, ReadScope scope) throws OperationException;
  }

  public List<Route> routes() {
    Set<String> ofGate = Set.of("path", "include", "exclude", "maxAgeMillis", "verified");
    return List.of(
        // Gates have a limit of their own, so that a crowd of pods cannot keep operators out.
        new Route("GET", "/api/v1/gate", ofGate, RequestKind.GATES, this::gate),
        Route.of("GET", "warmups", call -> Map.of("warmups", newest(call))),
        Route.of("POST", "warmups", this::post),
        Route.of("GET", "warmups/{id}", this::atEnd, "waitMillis"),
        Route.of("GET", "warmups/{id}/history", this::history),
        Route.of("POST", "warmups/{id}/pause", call -> setGoal(call, Goal.PAUSE)),
        Route.of("POST", "warmups/{id}/resume", call -> setGoal(call, Goal.RUN)),
        Route.of("POST", "warmups/{id}/cancel", call -> setGoal(call, Goal.CANCEL)),
        Route.of("DELETE", "warmups/{id}", call -> setGoal(call, Goal.REMOVE)));
  }

  private List<Warmup> newest(Call call) {
    return warmups.all().stream()
        .filter(warmup -> maySee(call, warmup.getSet()))
        .limit(AdminLimits.MAX_WARMUPS_SHOWN)
        .map(warmup -> shown(call, warmup))
        .toList();
  }

  private Warmup atEnd(Call call) throws OperationException, InterruptedException {
    long millis = Math.min(call.wholeNumber("waitMillis"), call.scope().remainingMillis() / 2);
    warmups.awaitEnd(call.variable("id"), set -> maySee(call, set), Duration.ofMillis(millis));
    return visible(call, warmups.one(call.variable("id")));
  }

  private Map<String, List<Warmup>> history(Call call) throws OperationException {
    List<Warmup> runs = new ArrayList<>();
    for (Warmup run : warmups.history(call.variable("id"))) {
      runs.add(visible(call, run));
    }
    return Map.of("runs", runs);
  }

  private Warmup setGoal(Call call, Goal goal) throws OperationException {
    return shown(call, warmups.setGoal(call.variable("id"), goal));
  }

  private static boolean maySee(Call call, WarmSet set) {
    return set.getPathsList().stream().allMatch(call.asker()::mayRead);
  }

  private static Warmup visible(Call call, Warmup warmup) throws OperationException {
    if (!maySee(call, warmup.getSet())) {
      throw Warmups.notFound(warmup.getSet().getName());
    }
    return shown(call, warmup);
  }

  /** A key with paths gets no reasons of failures, which name buckets and members' addresses. */
  static Warmup shown(Call call, Warmup warmup) {
    return call.asker().isLimited() ? warmup.toBuilder().clearFirstFailures().build() : warmup;
  }

  private Reply post(Call call) throws OperationException {
    WarmSet.Builder sent = WarmSet.newBuilder();
    MessageJson.read(Call.object("body", call.body()), sent);
    for (int i = 0; i < Math.min(sent.getPathsCount(), WarmSets.MAX_PATHS); i++) {
      sent.setPaths(i, call.readable(urls.pathOf(sent.getPaths(i), call.scope())));
      VolumePath.of(namespace, call.asker(), "paths", sent.getPaths(i));
    }
    if (sent.getDryRun() || sent.getVerify()) {
      // A dry run looks only once, and must not replace a stored set of this name.
      sent.clearName().clearKeep().clearSchedule().clearTtlSeconds().clearFreshness();
    }
    if (!call.asker().mayChange()) {
      WarmSet set = checked(JobWarmups.allowed(call.asker(), sent));
      return Reply.json(201, shown(call, warmups.putForJob(set)));
    }
    boolean isNamed = !sent.getName().isEmpty();
    if (!isNamed) {
      sent.setName("w-" + ReadScope.newTraceId());
      if (!sent.getFreshness().isEmpty()) {
        sent.setName(WarmSets.nameFor(checked(sent)));
      }
    }
    return Reply.json(201, warmups.put(checked(sent), isNamed));
  }

  static WarmSet checked(WarmSet.Builder sent) throws OperationException {
    try {
      return WarmSets.checked(sent.build());
    } catch (IllegalArgumentException e) {
      throw new OperationException(OperationException.Kind.INVALID, String.valueOf(e.getMessage()));
    }
  }

  private Warmup gate(Call call) throws OperationException {
    String path = call.readable(urls.pathOf(call.parameter("path"), call.scope()));
    VolumePath.of(namespace, call.asker(), "path", path);
    WarmSet.Builder set =
        WarmSet.newBuilder()
            .setName("gate")
            .setDryRun(true)
            .setNeedsHashes(call.parameter("verified", 0, 0, 1) == 1)
            .addPaths(path)
            .addAllInclude(call.parameter("include", "").lines().toList())
            .addAllExclude(call.parameter("exclude", "").lines().toList());
    Warmup answer =
        warmups.askGate(checked(set), call.wholeNumber("maxAgeMillis"), call.asker().name());
    return shown(call, answer);
  }
}
