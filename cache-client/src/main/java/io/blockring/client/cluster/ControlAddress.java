package io.blockring.client.cluster;

import io.blockring.client.read.Routes;
import java.net.URI;
import java.net.URISyntaxException;

/** Where a node's control port is. */
public record ControlAddress(String host, int port) {
  /** The node of this very process, which is asked without a network. */
  public static final ControlAddress SELF = new ControlAddress("self", 1);

  private static final int DEFAULT_PORT = 7072;

  public ControlAddress {
    if (host.isEmpty() || port < 1 || port > 65_535) {
      throw new IllegalArgumentException("not an address: '" + host + "' port " + port);
    }
  }

  /** Whether this is a host name or an IP address that gRPC can dial. */
  public static boolean isHost(String host) {
    try {
      String parsed = new URI(null, null, host, 1, null, null, null).getHost();
      return host.equals(parsed) || ("[" + host + "]").equals(parsed);
    } catch (URISyntaxException e) {
      return false;
    }
  }

  /** Returns the address of a member's control port. */
  public static ControlAddress of(Routes.Member member) {
    return new ControlAddress(member.host(), member.controlPort());
  }

  /** Reads {@code HOST[:PORT]}, as a user names a node. */
  public static ControlAddress ofNode(String text) {
    String node = text.strip();
    boolean hasPort = node.indexOf(':') >= 0 && !node.endsWith("]");
    return parse(hasPort ? node : node + ":" + DEFAULT_PORT);
  }

  /** Reads {@code HOST:PORT}; an IPv6 address is written in brackets. */
  public static ControlAddress parse(String text) {
    int colon = text.lastIndexOf(':');
    try {
      String host = text.substring(0, Math.max(0, colon));
      boolean isBracketed = host.startsWith("[") && host.endsWith("]");
      return new ControlAddress(
          isBracketed ? host.substring(1, host.length() - 1) : host,
          Integer.parseInt(text.substring(colon + 1)));
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException("'" + text + "' is not HOST:PORT", e);
    }
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
