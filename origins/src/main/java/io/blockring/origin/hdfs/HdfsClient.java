package io.blockring.origin.hdfs;

import io.blockring.client.names.Identity;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.ObjectChecksum.Algorithm;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.remote.FileSystemOrigin;
import java.io.Closeable;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The few calls of Hadoop's {@code DFSClient} that an origin needs. All of them block. */
final class HdfsClient implements Closeable {
  /**
   * A file or directory as the name node knows it.
   *
   * @param size of a file that is being written: only the bytes that the name node was told of
   */
  record Status(
      String name, boolean isFile, boolean hasChildren, long id, long size, long modifiedMillis)
      implements FileSystemOrigin.File {
    /**
     * Names bytes that cannot change, even while the file is being written: a writer only appends,
     * an overwrite makes a new id, and a truncation sets the time.
     */
    @Override
    public Identity identity() {
      return new Identity(Identity.Kind.FILE, id + "-" + size + "-" + modifiedMillis);
    }
  }

  /** Some children of a directory, in the name node's order. */
  record Batch(List<Status> children, boolean isLast) {}

  private final Hadoop hadoop;
  private final Object client;
  private final String description;

  /** Logs in, but sends nothing to HDFS. A URI without a host means {@code fs.defaultFS}. */
  HdfsClient(Hadoop hadoop, URI named, OriginLimits limits) throws Exception {
    this.hadoop = hadoop;
    Object settings = hadoop.create("hdfs.HdfsConfiguration");
    for (Map.Entry<String, Object> setting : overrides(limits).entrySet()) {
      hadoop.call(settings, "set", setting.getKey(), setting.getValue().toString());
    }
    URI uri =
        named.getAuthority() != null
            ? named
            : (URI) hadoop.get(hadoop.type("fs.FileSystem"), "getDefaultUri", settings);
    if (!"hdfs".equals(uri.getScheme())) {
      throw new IOException("the URL names no name node, and fs.defaultFS is " + uri);
    }
    String key = "^dfs\\.namenode\\.rpc-address\\.\\Q" + uri.getAuthority() + "\\E(\\.|$)";
    Map<?, ?> addresses = (Map<?, ?>) hadoop.get(settings, "getValByRegex", key);
    this.description =
        "name node %s, user %s"
            .formatted(addresses.isEmpty() ? uri.getAuthority() : addresses.values(), logIn());
    this.client = hadoop.create("hdfs.DFSClient", uri, settings);
  }

  /**
   * The origin repeats requests itself. Hadoop's own time-outs end before an attempt does, because
   * only they make it turn to another name node or data node.
   */
  private static Map<String, Object> overrides(OriginLimits limits) {
    long silenceMillis = limits.firstByteTimeout().toMillis() * 3 / 4 + 1;
    return Map.of(
        "ipc.client.connect.timeout", limits.connectTimeout().toMillis(),
        "ipc.client.rpc-timeout.ms", silenceMillis,
        "dfs.client.socket-timeout", silenceMillis,
        "ipc.client.connect.max.retries", 0,
        "ipc.client.connect.max.retries.on.timeouts", 0,
        "ipc.client.connect.max.retries.on.sasl", 0,
        "dfs.client.retry.max.attempts", 0,
        "dfs.client.max.block.acquire.failures", 0,
        "dfs.checksum.combine.mode", "COMPOSITE_CRC");
  }

  /** Logs in as Hadoop's commands do, or renews that login. Returns the user. */
  private Object logIn() throws Exception {
    Class<?> users = hadoop.type("security.UserGroupInformation");
    try {
      Object user = hadoop.get(users, "getCurrentUser");
      if ((boolean) hadoop.get(user, "isFromKeytab")) {
        hadoop.call(user, "checkTGTAndReloginFromKeytab");
      } else if ((boolean) hadoop.get(user, "hasKerberosCredentials")) {
        hadoop.call(user, "reloginFromTicketCache");
      } else if ((boolean) hadoop.get(users, "isSecurityEnabled")) {
        hadoop.call(users, "setLoginUser", new @Nullable Object[1]); // A ticket may have come.
      }
      return hadoop.get(users, "getCurrentUser");
    } catch (UnsupportedOperationException e) {
      throw new IllegalArgumentException(
          "the host's Hadoop client %s does not run on Java 25: use 3.4.3 or later"
              .formatted(hadoop.get(hadoop.type("util.VersionInfo"), "getVersion")),
          e);
    }
  }

  /** Returns null if nothing has this path. */
  @Nullable Status status(String path) throws Exception {
    Object found = find("getFileInfo", path);
    return found == null ? null : read(found);
  }

  /** Returns the children after a name, which need not exist; null without the directory. */
  @Nullable Batch list(String path, String after) throws Exception {
    Object found = find("listPaths", path, after.getBytes(StandardCharsets.UTF_8));
    if (found == null) {
      return null;
    }
    List<Status> children = new ArrayList<>();
    for (Object child : (Object[]) hadoop.get(found, "getPartialListing")) {
      children.add(read(child));
    }
    return new Batch(children, !(boolean) hadoop.get(found, "hasMore"));
  }

  /** The name node calls a path that leads through a file a denial. */
  private @Nullable Object find(String method, Object... arguments) throws Exception {
    try {
      return hadoop.call(client, method, arguments);
    } catch (IOException e) {
      if (String.valueOf(e.getMessage()).contains(" (is not a directory)")) {
        return null;
      }
      throw e;
    }
  }

  private Status read(Object status) throws Exception {
    return new Status(
        (String) hadoop.get(status, "getLocalName"),
        (boolean) hadoop.get(status, "isFile"),
        (int) hadoop.get(status, "getChildrenNum") != 0,
        (long) hadoop.get(status, "getFileId"),
        (long) hadoop.get(status, "getLen"),
        (long) hadoop.get(status, "getModificationTime"));
  }

  /** Opens a file for {@link #readFully}. The wrapper decrypts a file in an encryption zone. */
  Closeable open(String path) throws Exception {
    Object stream = hadoop.get(client, "open", path);
    return (Closeable) hadoop.get(client, "createWrappedInputStream", stream);
  }

  void readFully(Closeable file, long position, byte[] target, int length) throws Exception {
    hadoop.call(file, "readFully", position, target, 0, length);
  }

  /** Lets the data nodes combine their CRCs. Those of an encrypted file are not of its content. */
  @Nullable ObjectChecksum checksum(String path, long size) throws Exception {
    Object status = find("getFileInfo", path);
    if (status == null
        || hadoop.call(status, "getFileEncryptionInfo") != null
        || !(boolean) hadoop.get(client, "isFileClosed", path)) {
      return null;
    }
    Object sum = hadoop.get(client, "getFileChecksumWithCombineMode", path, size);
    String value = Base64.getEncoder().encodeToString((byte[]) hadoop.get(sum, "getBytes"));
    return switch ((String) hadoop.get(sum, "getAlgorithmName")) {
      case "COMPOSITE-CRC32C" -> new ObjectChecksum(Algorithm.CRC32C, value);
      case "COMPOSITE-CRC32" -> new ObjectChecksum(Algorithm.CRC32, value);
      default -> null;
    };
  }

  @Override
  public void close() throws IOException {
    ((Closeable) client).close();
  }

  @Override
  public String toString() {
    return description;
  }
}
