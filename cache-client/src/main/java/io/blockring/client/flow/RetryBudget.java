package io.blockring.client.flow;

import java.util.function.LongSupplier;

/**
 * Keeps retries and hedged requests to a small part of all requests, so that a server in trouble
 * does not get more load because of its trouble. Safe for many threads.
 */
public final class RetryBudget {
  private final int requestsPerRetry;

  /** Each request adds one token, and each retry costs {@link #requestsPerRetry}. */
  private final TokenBucket tokens;

  /**
   * Creates a full budget.
   *
   * @param perSecond the retries that time alone allows, for a server that gets few requests
   * @param maxSaved how many unused retries are kept
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public RetryBudget(int requestsPerRetry, int perSecond, int maxSaved, LongSupplier nanoTime) {
    this.requestsPerRetry = requestsPerRetry;
    this.tokens =
        new TokenBucket(
            (double) perSecond * requestsPerRetry, (long) maxSaved * requestsPerRetry, nanoTime);
  }

  /** Counts a request that is sent for the first time. */
  public void asked() {
    tokens.giveBack(1);
  }

  /** Takes one retry from the budget, and returns false if there is none. */
  public boolean mayRetry() {
    return tokens.tryTake(requestsPerRetry) == 0;
  }

  /** Counts an extra request that is sent in any case. Later retries pay for it. */
  public void charge() {
    tokens.take(requestsPerRetry);
  }
}
