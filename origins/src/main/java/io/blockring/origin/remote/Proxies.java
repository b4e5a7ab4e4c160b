package io.blockring.origin.remote;

import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the proxy for an address as curl does: from {@code https_proxy}, {@code http_proxy},
 * {@code all_proxy} and {@code no_proxy}, in lower or else upper case. Without a variable, Java's
 * own properties count. This host and the clouds' metadata services are never behind a proxy.
 */
record Proxies(Map<String, String> environment) {
  private static final String NEVER =
      "localhost,127.0.0.0/8,::1,169.254.0.0/16,fd00:ec2::/32,metadata.google.internal";

  /** A name, an address or a network, with an optional port. */
  private static final Pattern EXCEPTION =
      Pattern.compile(
          "(?:\\*?\\.)?(?:\\[(.+)]|([^:/]+|[^/]*:[^/]*:[^/]*))(?:/(\\d{1,3}))?(?::(\\d{1,5}))?");

  /**
   * Returns the proxy's address, with its user and password if it has them; null for none.
   *
   * @throws IllegalArgumentException when the variable is not the address of an HTTP proxy
   */
  @Nullable URI of(URI target) {
    if (isAmong(
        String.valueOf(target.getHost()), port(target), NEVER + "," + variable("no_proxy"))) {
      return null;
    }
    for (String name :
        List.of(target.getScheme().toLowerCase(Locale.ROOT) + "_proxy", "all_proxy")) {
      String value = variable(name);
      // A SOCKS proxy for all protocols is meant for other programs.
      if (!value.isEmpty() && !(name.equals("all_proxy") && value.startsWith("socks"))) {
        return parse(name, value);
      }
    }
    Proxy usual = ProxySelector.getDefault().select(target).getFirst();
    return usual.type() == Proxy.Type.HTTP && usual.address() instanceof InetSocketAddress at
        ? URI.create("http://" + at.getHostString() + ":" + at.getPort())
        : null;
  }

  static int port(URI uri) {
    return uri.getPort() >= 0 ? uri.getPort() : uri.getScheme().equals("https") ? 443 : 80;
  }

  private String variable(String name) {
    String lower = environment.getOrDefault(name, "");
    return (lower.isEmpty() ? environment.getOrDefault(name.toUpperCase(Locale.ROOT), "") : lower)
        .strip();
  }

  /** The message does not repeat the value, which may hold a password. */
  private static URI parse(String name, String value) {
    String refusal = "the variable " + name + " is not http(s)://[user:password@]host[:port]";
    try {
      URI proxy = new URI(value.contains("://") ? value : "http://" + value);
      if (proxy.getHost() == null || !proxy.getScheme().matches("https?")) {
        throw new IllegalArgumentException(refusal);
      }
      return proxy;
    } catch (URISyntaxException _) {
      throw new IllegalArgumentException(refusal);
    }
  }

  /** Whether a list in the form of {@code no_proxy} has a name or an address. */
  static boolean isAmong(String target, int port, String exceptions) {
    String host = target.toLowerCase(Locale.ROOT).replaceAll("^\\[|[].]$", "");
    InetAddress address = literal(host);
    for (String entry : exceptions.toLowerCase(Locale.ROOT).split("[,\\s]+")) {
      Matcher parts = EXCEPTION.matcher(entry);
      if (!parts.matches()
          || (parts.group(4) != null && Integer.parseInt(parts.group(4)) != port)) {
        continue;
      }
      String name = Objects.requireNonNullElse(parts.group(1), parts.group(2));
      boolean isMatch =
          address == null
              ? ("." + host).endsWith("." + name)
              : isInNetwork(address, literal(name), parts.group(3));
      if (isMatch || name.equals("*")) {
        return true;
      }
    }
    return false;
  }

  private static boolean isInNetwork(
      InetAddress address, @Nullable InetAddress network, @Nullable String bits) {
    byte[] bytes = address.getAddress();
    if (network == null || network.getAddress().length != bytes.length) {
      return false;
    }
    int hostBits = bits == null ? 0 : bytes.length * Byte.SIZE - Integer.parseInt(bits);
    return new BigInteger(1, bytes).xor(new BigInteger(1, network.getAddress())).bitLength()
        <= hostBits;
  }

  private static @Nullable InetAddress literal(String host) {
    try {
      return host.matches("[\\d.]+|.*:.*") ? InetAddress.ofLiteral(host) : null;
    } catch (IllegalArgumentException _) {
      return null;
    }
  }
}
