package io.blockring.client.cluster;

import com.google.common.net.HostAndPort;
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

  /** Reads {@code HOST[:PORT]}; an IPv6 address is written in brackets. */
  public static ControlAddress parse(String text) {
    HostAndPort parsed = HostAndPort.fromString(text.strip()).requireBracketsForIPv6();
    return new ControlAddress(parsed.getHost(), parsed.getPortOrDefault(DEFAULT_PORT));
  }

  @Override
  public String toString() {
    return (host.contains(":") ? "[" + host + "]" : host) + ":" + port;
  }
}
