package io.blockring.node.admin.http;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.node.config.security.ApiKey;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;

/**
 * {@code /volume/key}, taken apart.
 *
 * @param key what follows the volume's name, or the front of it; may be empty
 */
public record VolumePath(VolumeInfo volume, String key) {

  /**
   * Of a path that nobody sent just now.
   *
   * @throws ReadException of kind NOT_FOUND when there is no such volume; names those there are
   */
  public static VolumePath of(Namespace namespace, String path) throws ReadException {
    String rest = path.startsWith("/") ? path.substring(1) : path;
    int slash = rest.indexOf('/');
    String name = slash < 0 ? rest : rest.substring(0, slash);
    VolumeInfo volume = namespace.volume(name);
    if (volume == null) {
      throw new ReadException(
          ReadException.Kind.NOT_FOUND,
          "no volume is called '%s'; there are %s"
              .formatted(name, namespace.volumes().stream().map(VolumeInfo::name).toList()));
    }
    return new VolumePath(volume, slash < 0 ? "" : rest.substring(slash + 1));
  }

  /**
   * Of a path as it was sent.
   *
   * @param input its name in the request
   */
  public static VolumePath of(Namespace namespace, ApiKey asker, String input, String path)
      throws OperationException {
    if (!path.startsWith("/")
        || path.getBytes(StandardCharsets.UTF_8).length > AdminLimits.MAX_PATH_BYTES) {
      throw OperationException.badInput(
          input, path, "/VOLUME/KEY of at most " + AdminLimits.MAX_PATH_BYTES + " bytes");
    }
    try {
      return of(namespace, path);
    } catch (ReadException e) {
      String known =
          namespace.volumes().stream()
              .map(VolumeInfo::name)
              .filter(asker::maySee)
              .collect(Collectors.joining(", "));
      throw new OperationException(
          OperationException.Kind.NOT_FOUND,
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
