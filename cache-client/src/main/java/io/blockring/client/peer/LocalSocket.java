package io.blockring.client.peer;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;

/**
 * The Unix socket of the one node of a host. The node and a reader show their certificates there in
 * a TLS handshake. The node then sends {@link #PLAIN_FROM_HERE}, and both go on without encryption.
 * With tokens, they shake hands as on the port.
 *
 * <p>Whoever listens on the socket could relay that handshake and then send wrong bytes. So both
 * sides use the folder only if it {@linkplain #isSafe is safe}. See ADR 0061.
 *
 * @param folder has the socket, and a file with the address that its node publishes
 */
public record LocalSocket(Path folder) {
  /** The system property that names another folder than {@code /run/blockring}. */
  public static final String PROPERTY = "blockring.runtimeDirectory";

  /** The last encrypted byte of a connection. */
  public static final byte PLAIN_FROM_HERE = '!';

  private static final int WRITABLE_BY_OTHERS = 0b000_010_010;
  private static final int STICKY = 0b1_000_000_000;

  /** Returns the socket of this host, which need not exist. */
  public static LocalSocket ofHost() {
    return new LocalSocket(Path.of(System.getProperty(PROPERTY, "/run/blockring")));
  }

  public Path socket() {
    return folder.resolve("blocks.sock");
  }

  /** The file with the {@link PeerAddress} of the node's block port. */
  public Path addressFile() {
    return folder.resolve("blocks.address");
  }

  /** The file with the node's id. It is empty if the node keeps no local copies. */
  public Path keeperFile() {
    return folder.resolve("copies.member");
  }

  String address() {
    return read(addressFile());
  }

  /** Returns the text of one of these files. Every fault makes it empty. */
  String read(Path file) {
    try {
      return isSafe() ? Files.readString(file) : "";
    } catch (IOException e) {
      return "";
    }
  }

  /**
   * Returns whether the folder exists, only its owner can write to it, and only root or this
   * process's user can have chosen that owner. A symbolic link never passes, as its mode is 0777.
   */
  public boolean isSafe() {
    try {
      if (!folder.isAbsolute() || (stat(folder, "mode") & WRITABLE_BY_OTHERS) != 0) {
        return false;
      }
      int self = stat(Path.of("/proc/self/fd"), "uid");
      for (Path child = folder; child.getParent() != null; child = child.getParent()) {
        int owner = stat(child.getParent(), "uid");
        int mode = stat(child.getParent(), "mode");
        int childOwner = stat(child, "uid");
        // In a folder like /tmp, everybody can make a child, but nobody can replace another's.
        boolean isChildOurs = (mode & STICKY) != 0 && (childOwner == 0 || childOwner == self);
        if ((owner != 0 && owner != self) || ((mode & WRITABLE_BY_OTHERS) != 0 && !isChildOurs)) {
          return false;
        }
      }
      return true;
    } catch (IOException | UnsupportedOperationException e) {
      return false;
    }
  }

  private static int stat(Path path, String field) throws IOException {
    return (int) Files.getAttribute(path, "unix:" + field, LinkOption.NOFOLLOW_LINKS);
  }
}
