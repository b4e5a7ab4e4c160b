package io.blockring.node.config;

import static io.blockring.node.config.Settings.check;

import io.blockring.client.units.Durations;
import java.time.Duration;
import java.util.List;

/** Section {@code cluster}: which cluster, how members find each other, how the ring is cut. */
public record ClusterSettings(
    String name, List<JoinEntry> join, int port, Duration grace, int slotBits) {

  public ClusterSettings {
    boolean isName = name.matches("[A-Za-z0-9][A-Za-z0-9._-]{0,62}");
    check(isName, "name", "'" + name + "'", "1 to 63 of letters, digits, dot, dash, underscore");
    PortSettings.checkPort("port", port);
    check(grace.isPositive(), "grace", Durations.format(grace), "above 0");
    boolean isBits = slotBits == 0 || (slotBits >= 10 && slotBits <= 24);
    check(isBits, "slotBits", slotBits, "between 10 and 24, or 0");
  }
}
