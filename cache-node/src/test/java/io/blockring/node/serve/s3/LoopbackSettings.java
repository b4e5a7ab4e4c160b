package io.blockring.node.serve.s3;

import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.serve.http.TestSettings;

/** The settings of an endpoint in tests. */
final class LoopbackSettings {
  /** No keys, path style and the default limits. */
  static final S3Settings DEFAULT =
      new S3Settings(ApiKeys::none, false, "", "us-east-1", _ -> false, TestSettings.OBJECTS);

  private LoopbackSettings() {}
}
