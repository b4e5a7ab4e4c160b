package io.blockring.node.admin.api;

import io.blockring.client.read.Namespace;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.RequestKind;
import io.blockring.node.admin.http.Route;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.warm.Warmups;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import java.util.Set;

/** Answers {@code cachectl gate}. */
record GateHandler(Warmups warmups, Namespace namespace, WarmupsHandler.Urls urls) {
  /** Gates have a limit of their own, so that a crowd of pods cannot keep operators out. */
  Route route() {
    Set<String> parameters = Set.of("path", "include", "exclude", "maxAgeMillis", "verified");
    return new Route("GET", "/api/v1/gate", parameters, RequestKind.GATES, this::answer);
  }

  private Warmup answer(Call call) throws OperationException {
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
        warmups.askGate(
            WarmupsHandler.checked(set), call.wholeNumber("maxAgeMillis"), call.asker().name());
    return WarmupsHandler.shown(call, answer);
  }
}
