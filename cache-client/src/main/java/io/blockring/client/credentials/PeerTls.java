package io.blockring.client.credentials;

import java.io.IOException;
import java.nio.file.Path;

/** TLS both ways between members and clients of one cluster: version 1.3 only. */
public record PeerTls(TlsIdentity identity, PeerAuthority authority) {
  /** The only version of TLS that is allowed. */
  public static final String PROTOCOL = "TLSv1.3";

  /** How long a session may be resumed. A resumed session does not show its certificate again. */
  public static final int SESSION_SECONDS = 600;

  /**
   * @param ca PEM of the authority that signs members and clients of this cluster
   * @throws IOException when a file cannot be used; names it
   */
  public static PeerTls open(Path certificate, Path key, Path ca) throws IOException {
    return new PeerTls(TlsIdentity.open(certificate, key), PeerAuthority.open(ca));
  }
}
