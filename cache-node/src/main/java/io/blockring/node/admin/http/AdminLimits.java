package io.blockring.node.admin.http;

import io.blockring.node.config.LimitSettings;
import java.time.Duration;

/** The limits of the admin API. A test holds {@code docs/reference/openapi.yaml} against them. */
public final class AdminLimits {
  public static final int MAX_BODY_BYTES = 256 * 1024;

  /** The limit for the request line, and again for the headers. */
  public static final int MAX_HEADER_BYTES = 16 * 1024;

  public static final int MAX_CONNECTIONS = LimitSettings.ADMIN_CONNECTIONS;

  /** How far back the history goes. */
  public static final Duration MAX_HISTORY = Duration.ofHours(1);

  public static final int MAX_LIST_ENTRIES = 10_000;
  public static final int DEFAULT_LIST_ENTRIES = 1000;

  /** Levels of directories that get sums of their own. */
  public static final int MAX_DEPTH = 16;

  public static final int MAX_WARMUPS_SHOWN = 1000;
  public static final int MAX_WEIGHT = 1_000_000;

  /** The longest maintenance or bypass. */
  public static final Duration MAX_FOR = Duration.ofDays(7);

  public static final Duration DEFAULT_DEADLINE = Duration.ofSeconds(30);
  public static final Duration MAX_DEADLINE = Duration.ofMinutes(5);

  /** How long a reader of an object may take no byte. */
  public static final Duration MAX_STALL = Duration.ofSeconds(60);

  private AdminLimits() {}
}
