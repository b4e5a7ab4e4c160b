package io.blockring.cachectl.admin;

import io.blockring.cachectl.CommandFailure;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Where a node's admin API listens.
 *
 * @param host a name or an address; IPv6 without brackets
 * @param isTls whether the port speaks TLS
 */
public record Address(String host, int port, boolean isTls) {
  public static final int DEFAULT_PORT = 7073;
  private static final String FORM = "[http[s]://]HOST[:PORT], IPv6 in brackets";
  private static final Pattern PARTS =
      Pattern.compile("(https?://)?(?:\\[([\\w:.%-]+)]|([\\w.-]+))(?::(\\d{1,5}))?/?");

  /** Parses {@code [http[s]://]HOST[:PORT]}. */
  public static Address parse(String text) throws CommandFailure {
    Matcher parts = PARTS.matcher(text.strip());
    String digits = parts.matches() ? parts.group(4) : "0";
    int port = digits == null ? DEFAULT_PORT : Integer.parseInt(digits);
    if (port < 1 || port > 65_535) {
      throw CommandFailure.usage("address '" + text + "' is not of the form " + FORM);
    }
    String host = parts.group(2) == null ? parts.group(3) : parts.group(2);
    return new Address(host, port, "https://".equals(parts.group(1)));
  }

  /** Parses addresses with commas between them. */
  public static List<Address> parseAll(String text) throws CommandFailure {
    return CommandFailure.map(List.of(text.split(",")), Address::parse);
  }

  /** Returns host and port as a Host header has them. */
  String authority() {
    return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + port;
  }

  @Override
  public String toString() {
    return (isTls ? "https://" : "http://") + authority();
  }
}
