package io.blockring.client.flow;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Allows one log line per source and minute, for at most 100 sources. Safe for many threads. */
public final class OncePerMinute {
  public static final int MAX_SOURCES = 100;

  private final LongSupplier nanoClock;

  @GuardedBy("this")
  private final Map<String, Long> loggedAtNanos = new HashMap<>();

  public OncePerMinute(LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
  }

  /** Returns whether to log now, for a caller that does not tell sources apart. */
  public boolean isDue() {
    return isDue("");
  }

  /** Returns whether to log about this source now. If so, its next minute begins. */
  public synchronized boolean isDue(String source) {
    long now = nanoClock.getAsLong();
    loggedAtNanos.values().removeIf(at -> now - at >= TimeUnit.MINUTES.toNanos(1));
    return loggedAtNanos.size() < MAX_SOURCES && loggedAtNanos.putIfAbsent(source, now) == null;
  }
}
