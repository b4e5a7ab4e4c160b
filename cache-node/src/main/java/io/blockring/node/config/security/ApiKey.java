package io.blockring.node.config.security;

import io.blockring.client.names.ObjectName;
import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.Secret;
import java.util.List;

/**
 * One set of credentials and its permissions. Its text never shows a secret.
 *
 * @param role a monitor sees figures, names and residency. A reader also gets bytes and warms up, a
 *     writer also writes, a mount does so for its users, and an operator also changes the cluster.
 *     The paths bound all but the operator
 * @param accessKeyId for S3 signatures; empty when it has none
 * @param secretAccessKey belongs to {@code accessKeyId}
 * @param token for the admin port; not given when it has none
 * @param paths folders {@code /volume/a/b/} below which it may read, each with a slash at its end;
 *     empty: everything
 */
public record ApiKey(
    String name,
    RoleName role,
    String accessKeyId,
    Secret secretAccessKey,
    Secret token,
    List<String> paths) {

  /** Any caller of a node that has no keys. */
  public static final ApiKey ANYONE =
      new ApiKey("anyone", RoleName.OPERATOR, "", new Secret(""), new Secret(""), List.of());

  public ApiKey {
    paths = paths.stream().map(path -> path.endsWith("/") ? path : path + "/").toList();
  }

  public boolean isLimited() {
    return !paths.isEmpty();
  }

  /** Whether it gets the bytes of the objects that it may see. Every port that sends some asks. */
  public boolean mayGetBytes() {
    return role != RoleName.MONITOR;
  }

  /** Whether it may write what it may read, in volumes that are writable. */
  public boolean mayWrite() {
    return role == RoleName.WRITER || mayStateUser();
  }

  /** Whether a node believes the user that a change names. */
  public boolean mayStateUser() {
    return role == RoleName.MOUNT || role == RoleName.OPERATOR;
  }

  public boolean mayChange() {
    return role == RoleName.OPERATOR;
  }

  /**
   * Whether it may read this, and list what begins with this.
   *
   * @param path {@code /volume/key}. A segment {@code ..} lies outside all paths. Origins refuse
   *     that segment too, but a node of an earlier release may fetch or have cached such a key.
   */
  public boolean mayRead(String path) {
    return !isLimited()
        || (paths.stream().anyMatch(path::startsWith) && !ObjectName.hasParentSegment(path));
  }

  /** Returns why it may not use a path for a write. */
  public String whyNot(String path) {
    return "key %s has the paths %s, not %s".formatted(name, String.join(", ", paths), path);
  }

  /** Whether it may read anything in a volume. */
  public boolean maySee(String volume) {
    return !isLimited() || paths.stream().anyMatch(path -> path.startsWith("/" + volume + "/"));
  }
}
