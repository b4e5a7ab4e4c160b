package io.blockring.node.config;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * One place to look for other members.
 *
 * @param name a host, or the file's path
 * @param port the control port there; 0: this node's own {@code ports.control}
 */
public record JoinEntry(Kind kind, String name, int port) {

  /** An IPv6 address can have a port only if it stands in brackets. */
  private static final Pattern ADDRESS =
      Pattern.compile("(dns:)?+([\\w.%-]+|\\[[\\w.:%-]+]|(?=.*:.*:)[\\w.:%-]+)(?::(\\d{1,9}))?");

  /** How the name is looked up. */
  public enum Kind {
    /** Every address that the name has. */
    DNS,
    /** One host on a line, with a port or without; {@code #} starts a comment. */
    FILE,
    /** One host. */
    HOST
  }

  /** Reads {@code dns:NAME}, {@code dns:NAME:PORT}, {@code file:PATH}, {@code HOST:PORT}, HOST. */
  public static JoinEntry parse(String text) {
    if (text.startsWith("file:") && text.length() > "file:".length()) {
      return new JoinEntry(Kind.FILE, text.substring("file:".length()), 0);
    }
    Matcher parts = ADDRESS.matcher(text);
    if (!parts.matches()) {
      throw new IllegalArgumentException(
          "'" + text + "' is none of dns:NAME, file:PATH, HOST, HOST:PORT");
    }
    int port = parts.group(3) == null ? 0 : Integer.parseInt(parts.group(3));
    if (parts.group(3) != null && (port < 1 || port > 65_535)) {
      throw new IllegalArgumentException("'" + text + "': its port is not between 1 and 65535");
    }
    String host = parts.group(2).replaceAll("[\\[\\]]", "");
    return new JoinEntry(parts.group(1) == null ? Kind.HOST : Kind.DNS, host, port);
  }

  @Override
  public String toString() {
    String host = name.contains(":") && kind != Kind.FILE ? "[" + name + "]" : name;
    String address = port == 0 ? host : host + ":" + port;
    return switch (kind) {
      case DNS -> "dns:" + address;
      case FILE -> "file:" + name;
      case HOST -> address;
    };
  }
}
