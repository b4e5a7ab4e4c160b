package io.blockring.node.config;

import static io.blockring.node.config.Settings.check;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.HashMap;
import java.util.Map;

/** Section {@code ports}: where this node listens. */
public record PortSettings(String host, int s3, int blocks, int control, int admin, int hub) {

  public PortSettings {
    Map<Integer, String> taken = new HashMap<>();
    take("s3", s3, taken);
    take("blocks", blocks, taken);
    take("control", control, taken);
    take("admin", admin, taken);
    checkPort("hub", hub); // Most nodes never open it.
  }

  private static void take(String key, int port, Map<Integer, String> taken) {
    checkPort(key, port);
    String other = taken.putIfAbsent(port, key);
    check(other == null || port == 0, key, port, "free: it is the port of ports." + other);
  }

  static void checkPort(String key, int port) {
    check(port >= 0 && port <= 65_535, key, port, "between 0 (any free port) and 65535");
  }

  /** Whether only processes of this host can connect; false also when the name is unknown. */
  public boolean isLoopback() {
    try {
      return InetAddress.getByName(host).isLoopbackAddress();
    } catch (UnknownHostException e) {
      return false;
    }
  }
}
