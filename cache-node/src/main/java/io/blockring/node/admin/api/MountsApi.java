package io.blockring.node.admin.api;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.read.Namespace;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.OperationException;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.MountSettings;
import io.blockring.node.volumes.MountTable;
import io.blockring.wire.v1.Mount;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The mounts, and buckets that somebody wants to mount. */
public final class MountsApi {
  private final Cluster cluster;
  private final MountTable mounts;
  private final AllowedOrigins allowed;
  private final Function<String, @Nullable MountSettings> settingsOf;

  /**
   * @param settingsOf the settings of a mount that is open here
   */
  public MountsApi(
      Cluster cluster,
      MountTable mounts,
      Function<String, @Nullable MountSettings> settingsOf,
      AllowedOrigins allowed) {
    this.allowed = allowed;
    this.cluster = cluster;
    this.mounts = mounts;
    this.settingsOf = settingsOf;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "mounts", this::mounts),
        Route.of("POST", "mounts/{mount}/bypass", this::setBypass),
        Route.of("POST", "origin-probe", call -> OriginProbe.answer(call, allowed)));
  }

  private Map<String, List<Mount>> mounts(Call call) {
    return Map.of(
        "mounts",
        mounts.mounts().stream()
            .filter(mount -> call.asker().maySee(mount.name()))
            .map(this::mount)
            .toList());
  }

  private Mount mount(Namespace.Mount mount) {
    long bypassUntil = cluster.view().bypasses().getOrDefault(mount.name(), 0L);
    Mount.Builder message = ControlWire.wire(mount, bypassUntil).toBuilder();
    MountSettings settings = settingsOf.apply(mount.name());
    if (settings != null) {
      message
          .setLocation(settings.truth().url())
          .setEndpoint(settings.truth().endpoint())
          .setFreshness(settings.freshness().toString())
          .setWritable(settings.writable())
          .setCacheOnWrite(settings.cacheOnWrite());
    }
    return message.build();
  }

  private Mount setBypass(Call call) throws OperationException {
    Call.Fields fields = call.fields(Set.of("on", "forSeconds"));
    Duration length = fields.flag("on") ? fields.seconds("forSeconds", 1) : Duration.ZERO;
    String name = call.variable("mount");
    MountTable.Bound bound = mounts.byName(name);
    if (bound == null) {
      throw new OperationException(
          OperationException.Kind.NOT_FOUND, "no mount is called '" + name + "'");
    }
    cluster.setBypass(name, length.isZero() ? 0 : System.currentTimeMillis() + length.toMillis());
    return mount(bound.mount());
  }
}
