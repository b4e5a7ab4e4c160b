package io.blockring.demo;

import java.io.Closeable;
import java.net.URI;
import java.util.Map;

/** A bucket on loopback that knows what it was asked for. */
public interface CountedBucket extends Closeable {
  /** As in {@code s3://name}. */
  String name();

  /** What a volume's endpoint is set to. */
  URI endpoint();

  /** Credentials for its clients, as every AWS SDK reads them from the environment. */
  Map<String, String> environment();

  /** Everything since the start. */
  OriginTraffic traffic();
}
