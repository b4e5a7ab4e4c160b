package io.blockring.node.admin.api;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.names.Digest;
import io.blockring.client.read.Namespace;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.RequestLimit;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.warm.Warmups;
import io.blockring.warmup.GateChecks;
import io.blockring.wire.v1.GateRequest;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import java.time.Duration;
import java.util.Set;

/** Answers {@code cachectl gate}. One member checks each path, whichever nodes the pods ask. */
public record GateHandler(
    Cluster cluster, ControlClient control, Namespace namespace, GateChecks checks) {
  private static final Duration TIMEOUT = Duration.ofSeconds(1);

  /** Gates have a limit of their own, so that a crowd of pods cannot keep operators out. */
  public Route route() {
    Set<String> parameters = Set.of("path", "include", "exclude", "maxAgeMillis");
    return new Route("GET", "/api/v1/gate", parameters, RequestLimit.Kind.GATES, this::answer);
  }

  private Warmup answer(Call call) throws OperationException {
    String path = call.parameter("path");
    if (!call.asker().mayRead(path) && !path.endsWith("/")) {
      path += "/"; // A key for a folder learns nothing of a file with the folder's name.
    }
    call.requireMayRead(path);
    VolumePath.of(namespace, call.asker(), "path", path);
    WarmSet.Builder set =
        WarmSet.newBuilder()
            .setName("gate")
            .setDryRun(true)
            .addPaths(path)
            .addAllInclude(call.parameter("include", "").lines().toList())
            .addAllExclude(call.parameter("exclude", "").lines().toList());
    Warmup answer = ask(Warmups.checked(set), call.wholeNumber("maxAgeMillis"));
    // Reasons name buckets and members' addresses.
    return call.asker().isLimited() ? answer.toBuilder().clearFirstFailures().build() : answer;
  }

  private Warmup ask(WarmSet set, long maxAgeMillis) {
    Member checker = cluster.view().owner(Digest.of("gate", set.getPaths(0)).high()).orElse(null);
    if (checker != null && !checker.isSelf()) {
      try {
        GateRequest request =
            GateRequest.newBuilder().setSet(set).setMaxAgeMillis(maxAgeMillis).build();
        return control.checkGate(checker.address().control(), request, TIMEOUT);
      } catch (ControlException e) {
        // That member is busy, dead or of an older version. This node can check as well.
      }
    }
    return checks.ask(set, Duration.ofMillis(maxAgeMillis));
  }
}
