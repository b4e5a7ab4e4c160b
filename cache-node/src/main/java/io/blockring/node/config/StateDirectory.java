package io.blockring.node.config;

import io.blockring.client.credentials.SecretFile;
import io.blockring.client.host.DirectoryLock;
import io.blockring.client.host.DurableFile;
import io.blockring.client.names.Crcs;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HexFormat;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory with what a node must not lose: its id, its cluster state. It is locked against a
 * second process while it is open. The id in it names this node for ever, whatever its address.
 */
public record StateDirectory(Path path, FileChannel lockFile, String nodeId)
    implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(StateDirectory.class);
  private static final int STICKY = 01000;
  private static final String ID = "[a-z0-9][a-z0-9-]{0,62}";

  /**
   * Locks the directory (made if it is not there) and reads the node's id, or makes one at the
   * first start.
   *
   * @param wantedId the id in the settings; empty to accept the stored one
   * @throws StartException when another process has it, the id is unreadable, or another one is
   *     wanted
   */
  public static StateDirectory open(Path path, String wantedId) throws StartException {
    if (!wantedId.isEmpty() && !wantedId.matches(ID)) {
      throw new StartException(
          "node.id '%s' is not 1 to 63 of a-z, 0-9 and dash, starting without a dash"
              .formatted(wantedId));
    }
    try {
      SecretFile.createDirectories(path);
      FileChannel lockFile = DirectoryLock.take(path, Duration.ZERO);
      if (lockFile == null) {
        throw new StartException(
            "node.stateDir " + path + " is in use by another process: two nodes cannot share it");
      }
      try {
        restrict(path, "rwx------");
        restrict(path.resolve(DirectoryLock.FILE), "rw-------");
        return new StateDirectory(path, lockFile, readOrMakeId(path.resolve("node-id"), wantedId));
      } catch (StartException | IOException e) {
        lockFile.close();
        throw e;
      }
    } catch (IOException e) {
      throw new StartException("node.stateDir " + path + " cannot be used: " + e, e);
    }
  }

  /** The state has the names of all volumes' objects. A directory such as /tmp is left as it is. */
  private static void restrict(Path path, String permissions) {
    try {
      if (((int) Files.getAttribute(path, "unix:mode") & STICKY) == 0) {
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString(permissions));
      }
    } catch (IOException e) {
      // The directory may belong to another user. The files in it are private all the same.
      LOG.warn("{} cannot get permissions {}: {}", path, permissions, e.getMessage());
    }
  }

  private static String readOrMakeId(Path file, String wantedId)
      throws StartException, IOException {
    if (!Files.exists(file)) {
      String random = HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextLong(), 12);
      String id = wantedId.isEmpty() ? "n-" + random : wantedId;
      DurableFile.replace(file, withChecksum(id).getBytes(StandardCharsets.UTF_8));
      return id;
    }
    String text = Files.readString(file);
    String id = text.lines().findFirst().orElse("");
    if (!text.equals(withChecksum(id))) {
      throw new StartException(
          file
              + " is damaged: restore it, or remove it to join as a new node whose blocks will be"
              + " fetched again");
    }
    if (!wantedId.isEmpty() && !wantedId.equals(id)) {
      throw new StartException(
          ("node.id is set to %s, but %s says %s: its blocks were placed under that id; remove the"
                  + " setting, or use an empty stateDir")
              .formatted(wantedId, file, id));
    }
    return id;
  }

  private static String withChecksum(String id) {
    int crc = Crcs.of(StandardCharsets.UTF_8.encode(id));
    return id + "\n" + HexFormat.of().toHexDigits(crc) + "\n";
  }

  /** Removes a folder that the version before has left. A failure only costs room. */
  public void removeObsolete(String name) {
    Path folder = path.resolve(name);
    try (Stream<Path> files = Files.exists(folder) ? Files.walk(folder) : Stream.empty()) {
      for (Path file : files.toList().reversed()) {
        Files.delete(file);
      }
    } catch (IOException | UncheckedIOException e) {
      LOG.warn("{} is no longer needed, and could not be removed: {}", folder, e.toString());
    }
  }

  /** Lets another process use the directory. */
  @Override
  public void close() throws IOException {
    lockFile.close();
  }
}
