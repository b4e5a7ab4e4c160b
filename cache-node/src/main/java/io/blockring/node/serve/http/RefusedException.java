package io.blockring.node.serve.http;

import io.blockring.client.peer.Refusal;
import io.blockring.client.peer.Trouble;
import java.time.Duration;

/** A request that a port refuses. It is frequent, so it has no stack trace. */
public final class RefusedException extends Exception {
  private static final long serialVersionUID = 1L;

  public final Refusal refusal;

  public RefusedException(Refusal refusal, String message) {
    super(message, null, false, false);
    this.refusal = refusal;
  }

  /** Returns the refusal as the block port sends it. */
  public Trouble trouble() {
    Duration retryAfter = Duration.ofSeconds(refusal == Refusal.BUSY ? 1 : 0);
    return new Trouble(refusal, String.valueOf(getMessage()), retryAfter, null);
  }
}
