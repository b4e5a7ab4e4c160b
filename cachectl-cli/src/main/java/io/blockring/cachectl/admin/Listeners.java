package io.blockring.cachectl.admin;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/**
 * Finds out who listens on a port of this host. Without TLS a token goes to loopback, and any user
 * can listen there while the node is down.
 *
 * @param sockets the folder with Linux's tables {@code tcp} and {@code tcp6}
 * @param nodeHome belongs to the user of this host's node; without it, nothing is checked
 */
record Listeners(Path sockets, Path nodeHome) {
  static final Listeners OF_THIS_HOST =
      new Listeners(Path.of("/proc/self/net"), Path.of("/var/lib/blockring"));

  private static final String LISTENING = "0A";

  /**
   * Call this after connecting. It trusts the node's user, and root and this user for their
   * tunnels.
   *
   * @throws IOException when somebody else listens, or has accepted the connection and left
   */
  void requireTrusted(int port) throws IOException {
    if (!Files.exists(nodeHome) || !Files.exists(sockets)) {
      return;
    }
    List<String> users = new ArrayList<>();
    for (Path table : List.of(sockets.resolve("tcp"), sockets.resolve("tcp6"))) {
      try (Stream<String> lines = Files.exists(table) ? Files.lines(table) : Stream.empty()) {
        // Listeners come first, and a GPU server has many other sockets.
        lines
            .skip(1)
            .map(line -> line.strip().split(" +"))
            .takeWhile(fields -> fields[3].equals(LISTENING))
            .filter(fields -> fields[1].endsWith(":%04X".formatted(port)))
            .forEach(fields -> users.add(fields[7]));
      }
    }
    if (users.isEmpty() || !List.of("0", ownerOf(nodeHome), ownerOf(sockets)).containsAll(users)) {
      throw new IOException(
          "the token was not sent, because the port belongs to the user ids "
              + users
              + " and not to the node");
    }
  }

  private static String ownerOf(Path path) throws IOException {
    return String.valueOf(Files.getAttribute(path, "unix:uid"));
  }
}
