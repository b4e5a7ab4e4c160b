package io.blockring.node.config.security;

import io.blockring.client.names.ObjectName;
import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.Secret;
import java.util.List;

/**
 * One set of credentials and its permissions. Its text never shows a secret.
 *
 * @param role what it may do at the admin port: a reader looks, an operator changes the cluster as
 *     well. At the S3 port every role reads, and writers and operators write, as far as their paths
 *     go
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

  /** Whether it may write what it may read, in volumes that are writable. */
  public boolean mayWrite() {
    return role != RoleName.READER;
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

  /** Whether it may read anything in a volume. */
  public boolean maySee(String volume) {
    return !isLimited() || paths.stream().anyMatch(path -> path.startsWith("/" + volume + "/"));
  }
}
