package io.blockring.origin.remote;

import java.io.IOException;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;

/**
 * Keeps a server's redirects away from internal addresses.
 *
 * @param upstream the server that the operator has named
 * @param allowed the setting {@code redirectHosts}, in the form of {@code no_proxy}
 */
public record Fence(URI upstream, String allowed) {
  private static final String LOCAL = "0.0.0.0/8,127.0.0.0/8,169.254.0.0/16,::/96,fe80::/10";

  /** Some clouds have their metadata services outside the usual private networks. */
  private static final String PRIVATE =
      "10.0.0.0/8,172.16.0.0/12,192.168.0.0/16,100.64.0.0/10,192.0.0.0/24,198.18.0.0/15,"
          + "168.63.129.16,224.0.0.0/3,fc00::/6,64:ff9b:1::/48";

  /** A request was not sent. Asking again does not help. */
  public static final class Closed extends IOException {
    private static final long serialVersionUID = 1L;

    Closed(URI server, String why) {
      super(
          "a redirect leads to %s, %s, and the setting redirectHosts does not allow that"
              .formatted(server, why));
    }
  }

  /** Whether an address has the upstream's scheme, host and port. */
  public boolean isUpstream(URI uri) {
    return upstream.getScheme().equalsIgnoreCase(uri.getScheme())
        && upstream.getHost().equalsIgnoreCase(uri.getHost())
        && Proxies.port(upstream) == Proxies.port(uri);
  }

  /** Checks the addresses that a connection will use. A second look-up could give others. */
  void check(URI server, List<InetAddress> addresses) throws IOException {
    if (isNamed(server)) {
      return;
    }
    boolean isUpstreamsHost = upstream.getHost().equalsIgnoreCase(server.getHost());
    for (InetAddress address : addresses) {
      String literal = InetAddress.getByAddress(address.getAddress()).getHostAddress();
      boolean isPrivate =
          Proxies.isAmong(literal, 0, PRIVATE)
              || NetworkInterface.getByInetAddress(address) != null;
      if ((Proxies.isAmong(literal, 0, LOCAL) || (isPrivate && !isUpstreamsHost))
          && !Proxies.isAmong(literal, Proxies.port(server), allowed)) {
        throw new Closed(server, "which has the internal address " + literal);
      }
    }
  }

  /** A proxy looks the name up itself, so only a certificate shows whom it has reached. */
  void checkBehindProxy(URI server, HostNetwork network) throws IOException {
    if (isNamed(server)) {
      return;
    }
    if (!server.getScheme().equals("https")) {
      throw new Closed(server, "which a proxy would reach without TLS");
    }
    try {
      check(server, network.addresses(server.getHost()));
    } catch (UnknownHostException _) {
      // Many hosts behind a proxy know no public names.
    }
  }

  private boolean isNamed(URI server) {
    return isUpstream(server) || Proxies.isAmong(server.getHost(), Proxies.port(server), allowed);
  }
}
