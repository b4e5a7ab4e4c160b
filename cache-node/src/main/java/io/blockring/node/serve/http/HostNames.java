package io.blockring.node.serve.http;

import io.netty.util.NetUtil;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The values of {@code Host} that a port without credentials answers. A web page can make its own
 * name lead to a node (DNS rebinding). Such a name is registered in the public DNS, so addresses,
 * names without a dot and names in private domains are safe.
 *
 * @param names further names of this node; a name that starts with a dot stands for all below it
 */
public record HostNames(List<String> names) {
  private static final List<String> PRIVATE_DOMAINS =
      List.of(".localhost", ".internal", ".svc", ".cluster.local");

  public HostNames {
    names = names.stream().map(name -> name.toLowerCase(Locale.ROOT)).toList();
  }

  /** Also allows a domain and all names in it. An empty domain adds nothing. */
  public HostNames withDomain(String domain) {
    return domain.isEmpty()
        ? this
        : new HostNames(Stream.concat(names.stream(), Stream.of(domain, "." + domain)).toList());
  }

  /**
   * Returns why a request is refused, or null when it is not.
   *
   * @param header with or without a port; null when it is missing, which no browser does
   */
  public @Nullable String refusal(@Nullable String header) {
    if (header == null || header.startsWith("[")) {
      return null;
    }
    int colon = header.indexOf(':');
    String host = (colon < 0 ? header : header.substring(0, colon)).toLowerCase(Locale.ROOT);
    boolean isKnown =
        host.indexOf('.') < 0
            || NetUtil.isValidIpV4Address(host)
            || names.contains(host)
            || names.stream().anyMatch(name -> name.startsWith(".") && host.endsWith(name))
            || PRIVATE_DOMAINS.stream().anyMatch(host::endsWith);
    return isKnown
        ? null
        : "this node is not known as '" + host + "': add it to security.hostNames if it is";
  }
}
