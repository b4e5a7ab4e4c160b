package io.blockring.node;

import io.blockring.node.admin.doctor.OriginProbe;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.StartException;
import io.blockring.node.config.VolumeOrigin;
import io.blockring.node.config.security.NodeSecurity;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import java.util.function.Consumer;

/**
 * {@code serve --check}: tries the security files and the volumes of a node's settings. It opens no
 * port and no disk.
 */
final class StartCheck {
  private StartCheck() {}

  /** Reports a line for each step. Each bucket has a minute to answer. */
  static boolean passes(NodeSettings settings, Consumer<String> report) {
    boolean passes = true;
    try {
      NodeSecurity.open(settings.security(), settings.advertisedHost());
    } catch (StartException e) {
      report.accept(String.valueOf(e.getMessage()));
      passes = false;
    }
    for (var volume : settings.volumes().entrySet()) {
      for (VolumeOrigin place : volume.getValue().places()) {
        String subject = "/%s (%s): ".formatted(volume.getKey(), place.url());
        long deadlineNanos = System.nanoTime() + NodeSettings.Timeouts.READ.toNanos();
        try {
          OriginSettings origin = place.settings(settings, volume.getValue());
          for (var step : OriginProbe.probe(origin, new OriginCounters(), deadlineNanos)) {
            report.accept(
                subject + step.name() + (step.works() ? " works: " : " fails: ") + step.message());
            passes &= step.works();
          }
        } catch (IllegalArgumentException e) {
          report.accept(subject + e.getMessage());
          passes = false;
        }
      }
    }
    return passes;
  }
}
