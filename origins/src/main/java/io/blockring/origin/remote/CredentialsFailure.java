package io.blockring.origin.remote;

import io.blockring.client.read.OriginException;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** Credentials could not be had. The message says from where, never what was found there. */
public final class CredentialsFailure extends RuntimeException {
  private static final long serialVersionUID = 1L;

  final boolean isOutage;

  /**
   * @param isLocal the source is this machine: asking again will not help
   */
  public CredentialsFailure(String message, boolean isLocal, @Nullable Throwable cause) {
    super(message, cause);
    this.isOutage = !isLocal && OriginException.find(IOException.class, cause) != null;
  }

  /** Creates the failure of a token service that has answered with this status. */
  public CredentialsFailure(String message, int status, Throwable cause) {
    super(message, cause);
    this.isOutage = status >= 500 || status == 429;
  }
}
