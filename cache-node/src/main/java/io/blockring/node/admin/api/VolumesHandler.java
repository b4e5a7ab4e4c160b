package io.blockring.node.admin.api;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.VolumeInfo;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.Volume;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The volumes, and buckets that somebody wants to volume. */
public final class VolumesHandler {
  private final Cluster cluster;
  private final VolumeTable volumes;
  private final AllowedOrigins allowed;
  private final Function<String, @Nullable VolumeSettings> settingsOf;

  /**
   * @param settingsOf the settings of a volume that is open here
   */
  public VolumesHandler(
      Cluster cluster,
      VolumeTable volumes,
      Function<String, @Nullable VolumeSettings> settingsOf,
      AllowedOrigins allowed) {
    this.allowed = allowed;
    this.cluster = cluster;
    this.volumes = volumes;
    this.settingsOf = settingsOf;
  }

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "volumes", this::volumes),
        Route.of("POST", "volumes/{volume}/bypass", this::setBypass),
        Route.of("POST", "origin-probe", call -> OriginProbe.answer(call, allowed)));
  }

  private Map<String, List<Volume>> volumes(Call call) {
    return Map.of(
        "volumes",
        volumes.volumes().stream()
            .filter(volume -> call.asker().maySee(volume.name()))
            .map(this::volume)
            .toList());
  }

  private Volume volume(VolumeInfo volume) {
    long bypassUntil = cluster.view().bypasses().getOrDefault(volume.name(), 0L);
    Volume.Builder message = ControlWire.wire(volume, bypassUntil).toBuilder();
    VolumeSettings settings = settingsOf.apply(volume.name());
    if (settings != null) {
      message
          .setLocation(settings.authoritativeOrigin().url())
          .setEndpoint(settings.authoritativeOrigin().endpoint())
          .setFreshness(settings.freshness().toString())
          .setWritable(settings.writable())
          .setCacheOnWrite(settings.cacheOnWrite());
    }
    return message.build();
  }

  private Volume setBypass(Call call) throws OperationException {
    Call.Fields fields = call.fields(Set.of("on", "forSeconds"));
    Duration length = fields.flag("on") ? fields.seconds("forSeconds", 1) : Duration.ZERO;
    String name = call.variable("volume");
    VolumeTable.Bound bound = volumes.byName(name);
    if (bound == null) {
      throw new OperationException(
          OperationException.Kind.NOT_FOUND, "no volume is called '" + name + "'");
    }
    cluster.setBypass(name, length.isZero() ? 0 : System.currentTimeMillis() + length.toMillis());
    return volume(bound.volume());
  }
}
