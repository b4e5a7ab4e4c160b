package io.blockring.node.volumes;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.node.config.security.ApiKey;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;

/**
 * A path {@code /volume/key}, split into its volume and its key.
 *
 * @param key a key or a prefix of keys; may be empty
 */
public record VolumePath(VolumeInfo volume, String key) {
  /** The longest path that a request may name, in bytes of UTF-8. */
  public static final int MAX_BYTES = 1200;

  /**
   * Splits a path that is stored or was checked before.
   *
   * @throws ReadException of kind NOT_FOUND when there is no such volume; names those there are
   */
  public static VolumePath of(Namespace namespace, String path) throws ReadException {
    String rest = path.startsWith("/") ? path.substring(1) : path;
    int slash = rest.indexOf('/');
    String name = slash < 0 ? rest : rest.substring(0, slash);
    VolumeInfo volume = namespace.volume(name);
    if (volume == null) {
      throw namespace.noSuchVolume(name);
    }
    return new VolumePath(volume, slash < 0 ? "" : rest.substring(slash + 1));
  }

  /**
   * Splits a path of a request. An error names only the volumes that the asker may see.
   *
   * @param input what the request calls this path
   */
  public static VolumePath of(Namespace namespace, ApiKey asker, String input, String path)
      throws OperationException {
    if (!path.startsWith("/") || path.getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
      throw OperationException.badInput(
          input, path, "/VOLUME/KEY of at most " + MAX_BYTES + " bytes");
    }
    try {
      return of(namespace, path);
    } catch (ReadException e) {
      String known =
          namespace.volumes().stream()
              .map(VolumeInfo::name)
              .filter(asker::maySee)
              .collect(Collectors.joining(", "));
      throw OperationException.notFound(
          "no volume is called '%s'; there is: %s"
              .formatted(path.split("/", 3)[1], known.isEmpty() ? "none" : known));
    }
  }

  /** Whether a key of the same volume is this one or below it; not one that only begins like it. */
  public boolean holds(String otherKey) {
    return key.isEmpty()
        || otherKey.equals(key)
        || otherKey.startsWith(key.endsWith("/") ? key : key + "/");
  }

  /** The path of another key of this volume. */
  public String pathOf(String otherKey) {
    return "/" + volume.name() + "/" + otherKey;
  }
}
