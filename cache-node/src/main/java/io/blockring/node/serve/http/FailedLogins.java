package io.blockring.node.serve.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.flow.TokenBucket;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Bounds how many failed logins of one address learn what was wrong: 20 at once, then one every 6
 * s. Good credentials never come here, so a guesser cannot lock out other jobs at its address. The
 * length of secrets keeps guessing hopeless. Safe for many threads.
 */
public final class FailedLogins {
  public static final int MAX_BURST = 20;
  public static final Duration ONE_PER = Duration.ofSeconds(6);
  private static final int MAX_ADDRESSES = 10_000;
  private static final Logger LOG = LoggerFactory.getLogger(FailedLogins.class);

  private final String port;
  private final LongSupplier nanoClock;
  private final OncePerMinute warnings;

  /** The allowance of each address, in the order of last use. */
  @GuardedBy("this")
  private final LinkedHashMap<String, TokenBucket> allowed = new LinkedHashMap<>(16, 0.75f, true);

  /**
   * @param port its name in the log
   */
  public FailedLogins(String port, LongSupplier nanoClock) {
    this.port = port;
    this.nanoClock = nanoClock;
    this.warnings = new OncePerMinute(nanoClock);
  }

  /** Counts a failed login. Returns how long the address should wait; zero within its limit. */
  public synchronized Duration add(String address) {
    TokenBucket logins =
        allowed.computeIfAbsent(
            address, _ -> new TokenBucket(1.0 / ONE_PER.toSeconds(), MAX_BURST, nanoClock));
    if (allowed.size() > MAX_ADDRESSES) {
      allowed.pollFirstEntry();
    }
    Duration wait = Duration.ofNanos(logins.tryTake(1));
    if (wait.isPositive() && warnings.isDue(address)) {
      LOG.warn("more than {} failed logins at the {} port from {}", MAX_BURST, port, address);
    }
    return wait;
  }
}
