package io.blockring.node.config;

import io.blockring.origin.OriginCredentials;
import java.nio.file.Path;

/** How requests to a bucket are signed. Without any key: by the AWS SDK's default chain. */
public record CredentialSettings(
    String entry,
    boolean anonymous,
    String profile,
    String roleArn,
    String file,
    String accessKeyId,
    Secret secretAccessKey,
    Secret sessionToken) {

  public CredentialSettings {
    boolean isOwn = anonymous || !(profile + roleArn + file + accessKeyId).isEmpty();
    if (!entry.isEmpty() && isOwn) {
      throw new IllegalArgumentException(
          "entry: '" + entry + "' stands for all other keys of credentials");
    }
    Settings.checkBoth(
        "accessKeyId", !accessKeyId.isEmpty(), "secretAccessKey", secretAccessKey.isGiven());
  }

  /** Where the credentials come from; the first of these that is set. */
  public OriginCredentials source() {
    if (anonymous) {
      return new OriginCredentials.Anonymous();
    }
    if (!profile.isEmpty()) {
      return new OriginCredentials.Profile(profile, null);
    }
    if (!file.isEmpty()) {
      return new OriginCredentials.KeyFile(Path.of(file));
    }
    if (!accessKeyId.isEmpty()) {
      return new OriginCredentials.Given(
          accessKeyId,
          secretAccessKey.reveal(),
          sessionToken.isGiven() ? sessionToken.reveal() : null);
    }
    return new OriginCredentials.DefaultChain();
  }
}
