package io.blockring.cachectl.init;

import io.blockring.client.credentials.SecretFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What an operator wants installed. Values go into YAML, shell and unit files, so the constructors
 * throw {@link IllegalArgumentException} for characters that mean something there.
 *
 * @param bucket null for a cluster that serves only the Hub
 * @param hub the repositories of the volume {@code /hub}, with commas; empty for no such volume
 * @param writable the URL of the volume {@code /checkpoints}, in the bucket's store; empty for none
 * @param members DNS names or IPv4 addresses; empty for one machine that listens on loopback
 * @param disks the same on every server; empty for a node's default
 */
public record Installation(
    @Nullable Bucket bucket,
    String hub,
    String writable,
    List<Disk> disks,
    List<String> members,
    boolean isNetworkTrusted) {
  static final String ETC = "/etc/blockring";
  public static final String WRITABLE_VOLUME = "checkpoints";

  public Installation {
    require(
        "--hub", hub, "([\\w./*-]+(,[\\w./*-]+)*)?", "repositories as in org/model,org/*, or *");
    if (bucket != null && !hub.isEmpty()) {
      require(
          "--volume", bucket.volume(), "(?!hub$).*", "another name, because --hub takes this one");
    }
    if (!writable.isEmpty()) {
      if (bucket == null) {
        throw new IllegalArgumentException(
            "--writable needs --bucket, whose store and key it uses");
      }
      String scheme = bucket.url().substring(0, bucket.url().indexOf(':'));
      require(
          "--writable",
          writable,
          "(?=s3:|az:|gs:)" + scheme + "://.+",
          "a bucket or a folder in the store of --bucket, which is S3, Azure or Google, as in s3://acme-models/checkpoints");
      require(
          "--volume",
          bucket.volume(),
          "(?!" + WRITABLE_VOLUME + "$).*",
          "another name, because --writable takes this one");
    }
    for (String member : members) {
      require(
          "--members",
          member,
          "(?=.{1,63}$)[a-z0-9]+((\\.|-+)[a-z0-9]+)*",
          "a lower-case DNS name or an IPv4 address, without a port, of at most 63 characters");
    }
    requireDistinct("--members", members.stream().map(Installation::nodeId).toList());
    requireDistinct("--disks", disks.stream().map(Disk::path).toList());
  }

  /**
   * The first volume. {@link #toString} never shows the key.
   *
   * @param key the text of {@code credentials.file}; empty for each server's own identity
   * @param authority certificates in PEM; empty for the host's usual ones
   */
  public record Bucket(
      String volume,
      String url,
      String endpoint,
      String region,
      boolean isPathStyle,
      String key,
      String authority) {
    public Bucket {
      // Only a node knows the schemes, and it is asked when the bucket is tried.
      require(
          "--bucket",
          url,
          "(file:///|(?!file:|https?:)[a-z][a-z0-9]*://).+",
          "a URL such as s3://BUCKET[/PREFIX], az://ACCOUNT/CONTAINER, gs://BUCKET or file:///DIRECTORY");
      require("--volume", volume, "[a-z0-9][a-z0-9.-]{0,62}", "1 to 63 of a-z, 0-9, dot and dash");
      require("--endpoint", endpoint, "(https?://.+)?", "a URL such as https://minio:9000");
    }

    /** Returns a volume in this store, for a node that has the bucket's files in this directory. */
    String settings(String name, String location, String directory) {
      return "  %s:\n    origin:\n      url: %s\n".formatted(quoted(name), quoted(location))
          + (endpoint.isEmpty() ? "" : "      endpoint: " + quoted(endpoint) + "\n")
          + (region.isEmpty() ? "" : "      region: " + quoted(region) + "\n")
          + (isPathStyle ? "      pathStyle: true\n" : "")
          + (authority.isEmpty()
              ? ""
              : "      caFile: " + quoted(directory + "/bucket-ca.pem") + "\n")
          + (key.isEmpty() ? "" : "      credentials: {entry: " + quoted(volume) + "}\n");
    }

    /**
     * Returns the section {@code credentials}, whose entry lets declared volumes use the same key,
     * and the section {@code volumes} with this bucket's volume.
     */
    String sections(String directory) {
      String credentials =
          "credentials:\n  %s: {file: %s}\n"
              .formatted(quoted(volume), quoted(directory + "/bucket.key"));
      return (key.isEmpty() ? "" : credentials) + "volumes:\n" + settings(volume, url, directory);
    }

    @Override
    public String toString() {
      return url;
    }
  }

  /** The node's own directory on a disk, and its budget as a size or a percentage. */
  public record Disk(String path, String budget) {
    /** Reads {@code /DIRECTORY[:BUDGET]}. The node gets a folder there: others may use the rest. */
    public static Disk parse(String text) {
      require(
          "--disks",
          text,
          "(?!/dev/)/[\\w./-]*(:(([1-9][0-9]?|100)%|[1-9][0-9]{0,5}[MGT]i?B))?",
          "a mounted directory with an optional budget, such as /nvme, /nvme:50% or /nvme:2TiB");
      String[] parts = text.split(":", 2);
      return new Disk(
          Path.of(parts[0], "blockring").normalize().toString(),
          parts.length == 2 ? parts[1] : "80%");
    }
  }

  /** The members, or {@code localhost} for one machine. */
  public List<String> servers() {
    return members.isEmpty() ? List.of("localhost") : members;
  }

  /** The names of the volumes. */
  public List<String> volumeNames() {
    return Stream.of(
            bucket == null ? "" : bucket.volume(),
            writable.isEmpty() ? "" : WRITABLE_VOLUME,
            hub.isEmpty() ? "" : "hub")
        .filter(name -> !name.isEmpty())
        .toList();
  }

  /** The name of the key that all users of the servers get. It is also its access key id. */
  String jobKey() {
    return writable.isEmpty() ? "job" : "saver";
  }

  /** Whether all ports speak TLS. Otherwise nodes and mounts have tokens. */
  public boolean isEncrypted() {
    return !members.isEmpty() && !isNetworkTrusted;
  }

  /** The text of a server's {@code node.yaml}. */
  String settings(String server) {
    StringBuilder yaml =
        new StringBuilder("# Written by cachectl init. All keys: docs/reference/settings.md.\n");
    yaml.append("node:\n  id: " + quoted(nodeId(server)) + "\n");
    if (!members.isEmpty()) {
      yaml.append("  host: " + quoted(server) + "\nports:\n  host: 0.0.0.0\n");
      yaml.append(
          "cluster:\n  join: " + members.stream().map(Installation::quoted).toList() + "\n");
    }
    yaml.append("security:\n  keysFile: " + ETC + "/keys.yaml\n");
    if (isEncrypted()) {
      String identity =
          "    certificate: %1$s/node.pem\n    key: %1$s/node-key.pem\n".formatted(ETC);
      yaml.append("  tls:\n" + identity + "  mtls:\n" + identity + "    ca: " + ETC + "/ca.pem\n");
    } else {
      yaml.append("  cluster:\n    tokenFile: " + ETC + "/member.token\n");
      yaml.append(isNetworkTrusted ? "  network: trusted\n" : "");
    }
    yaml.append(disks.isEmpty() ? "" : "store:\n  disks:\n");
    disks.forEach(
        disk -> yaml.append("    - {path: %s, budget: %s}\n".formatted(disk.path, disk.budget)));
    return yaml.append(volumes(ETC)).toString();
  }

  /** Returns the sections {@code credentials} and {@code volumes}. */
  String volumes(String keyDirectory) {
    return (bucket == null ? "volumes:\n" : bucket.sections(keyDirectory))
        + (bucket == null || writable.isEmpty()
            ? ""
            : bucket.settings(WRITABLE_VOLUME, writable, keyDirectory) + "    writable: cached\n")
        + (hub.isEmpty()
            ? ""
            : "  hub:\n    origin:\n      url: hf://\n      repositories: " + quoted(hub) + "\n");
  }

  /** Writes the files that these sections name. */
  void writeBucketFiles(Path directory) throws IOException {
    if (bucket != null && !bucket.key().isEmpty()) {
      SecretFile.create(directory.resolve("bucket.key"), bucket.key());
    }
    if (bucket != null && !bucket.authority().isEmpty()) {
      SecretFile.create(directory.resolve("bucket-ca.pem"), bucket.authority());
    }
  }

  private static String nodeId(String server) {
    return server.replace('.', '-');
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "''") + "'";
  }

  static void require(String option, String value, String pattern, String form) {
    if (!value.matches(pattern)) {
      throw new IllegalArgumentException(
          "%s is '%s', but must be %s".formatted(option, value, form));
    }
  }

  private static void requireDistinct(String option, List<String> values) {
    if (Set.copyOf(values).size() < values.size()) {
      throw new IllegalArgumentException(option + " has an entry twice: " + values);
    }
  }
}
