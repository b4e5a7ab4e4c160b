package io.blockring.node.admin.api;

import io.blockring.client.cluster.ControlWire;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.config.VolumeSettings;
import io.blockring.node.volumes.Mirrors;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.MirrorStatus;
import io.blockring.wire.v1.VolumeStatus;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Shows and bypasses volumes, and shows mirrors. */
public record VolumesHandler(Cluster cluster, VolumeTable volumes, Mirrors mirrors) {

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "volumes", this::volumes),
        Route.of("POST", "volumes/{volume}/bypass", this::setBypass),
        Route.of(
            "GET",
            "mirrors",
            _ -> Map.of("mirrors", mirrors.all().stream().map(VolumesHandler::judged).toList())));
  }

  private Map<String, List<VolumeStatus>> volumes(Call call) {
    return Map.of(
        "volumes",
        volumes.all().stream()
            .filter(volume -> call.asker().maySee(volume.name()))
            .map(this::message)
            .toList());
  }

  private VolumeStatus message(Volume volume) {
    VolumeSettings settings = volume.settings();
    return ControlWire.wire(volume.info()).toBuilder()
        .setBypassUntilEpochMillis(cluster.view().bypasses().getOrDefault(volume.name(), 0L))
        .setLocation(settings.authoritativeOrigin().url())
        .setEndpoint(settings.authoritativeOrigin().endpoint())
        .setFreshness(settings.freshness().toString())
        .setWritable(settings.writable())
        .setCacheOnWrite(settings.cacheOnWrite())
        .build();
  }

  private VolumeStatus setBypass(Call call) throws OperationException {
    Call.Fields fields = call.fields("on", "forSeconds");
    Duration length = fields.flag("on") ? fields.seconds("forSeconds", 1) : Duration.ZERO;
    String name = call.variable("volume");
    Volume volume = volumes.byName(name);
    if (volume == null) {
      throw OperationException.notFound("no volume is called '" + name + "'");
    }
    cluster.setBypass(name, length.isZero() ? 0 : System.currentTimeMillis() + length.toMillis());
    return message(volume);
  }

  /** Adds the words that the console and cachectl show. */
  static MirrorStatus judged(MirrorStatus mirror) {
    String verdict = mirror.getState().name().toLowerCase(Locale.ROOT);
    if (mirror.getSourceState() == MirrorStatus.Bucket.LEFT_ALONE) {
      verdict = "source fails";
    } else if (mirror.getOriginState() == MirrorStatus.Bucket.LEFT_ALONE) {
      verdict = "own bucket fails";
    } else if (mirror.getState() == MirrorStatus.State.WAITING && mirror.hasLag()) {
      verdict = mirror.getLag().getObjects() == 0 ? "up to date" : "behind";
    }
    return mirror.toBuilder().setVerdict(verdict).build();
  }
}
