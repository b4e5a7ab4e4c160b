package io.blockring.client.cluster;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.net.ProtocolException;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** A node's control port did not answer a call. Says nothing about any object. */
public final class ControlException extends IOException {
  private static final long serialVersionUID = 1L;

  private static final Set<String> TLS_REFUSALS =
      Set.of("SSLHandshakeException", "OpenSslHandshakeException", "NotSslRecordException");

  /** What the caller does about it. */
  public enum Kind {
    /** There is no connection, or no keep-alive on it. The node may be gone: ask another. */
    SILENT,
    /** The caller's deadline passed, or it was interrupted. That says nothing about the node. */
    GIVEN_UP,
    /** The node could not answer, but it lives: ask another. */
    UNAVAILABLE,
    /** The node has too much in flight: come back later. */
    BUSY,
    /** The node does not take this request: another cluster, an unknown volume, a bad value. */
    REFUSED
  }

  private final Kind kind;

  public ControlException(Kind kind, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /**
   * Whether a node was reached, but one side did not accept the other's credentials. A TLS port
   * tells a caller without TLS nothing; see {@link TlsProbe}.
   */
  public boolean isAboutCredentials() {
    return isAboutCredentials(this);
  }

  private static boolean isAboutCredentials(@Nullable Throwable failure) {
    return switch (failure) {
      case null -> false;
      case ProtocolException refused -> true;
      // Not every SSLException: a handshake may be merely slow.
      case SSLException tls when TLS_REFUSALS.contains(tls.getClass().getSimpleName()) -> true;
      // In TLS 1.3, a node refuses a certificate after the caller's handshake has ended.
      case SSLException tls
          when String.valueOf(tls.getMessage()).matches(".*(_ALERT_|fatal alert).*") ->
          true;
      case StatusRuntimeException call
          when call.getStatus().getCode() == Status.Code.UNAUTHENTICATED ->
          true;
      default ->
          isAboutCredentials(failure.getCause())
              || Stream.of(failure.getSuppressed()).anyMatch(other -> isAboutCredentials(other));
    };
  }

  public Kind kind() {
    return kind;
  }
}
