package io.blockring.node.serve.s3;

import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.serve.http.HostNames;

/** The settings of an endpoint in tests. */
final class LoopbackSettings {
  /** No keys, path style and the default limits. */
  static final S3Settings DEFAULT =
      new S3Settings(
          ApiKeys::none,
          false,
          "",
          "us-east-1",
          HostNames.PRIVATE_ONLY,
          _ -> false,
          S3Settings.Limits.of(2));

  private LoopbackSettings() {}
}
