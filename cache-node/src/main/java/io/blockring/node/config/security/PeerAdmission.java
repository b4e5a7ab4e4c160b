package io.blockring.node.config.security;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.TokenGate;
import java.time.Duration;
import java.util.List;

/** What a block or control port asks of a caller: the other side of the credentials. */
public sealed interface PeerAdmission {

  /** A caller proves its role anew after this time, so expired credentials lose their use. */
  Duration MAX_CONNECTION_AGE = Duration.ofMinutes(10);

  /** The port asks for nothing. */
  record Everyone() implements PeerAdmission {}

  /** A connection that begins with a {@link io.blockring.client.credentials.TokenHandshake}. */
  record ByToken(TokenGate gate) implements PeerAdmission {}

  /** A connection with a certificate of the cluster's authority. */
  record ByCertificate(PeerTls tls) implements PeerAdmission {}

  /**
   * Asks for credentials of the same cluster.
   *
   * @param names HOST or HOST:PORT under which callers with tokens reach this node through a proxy
   *     or NAT
   */
  static PeerAdmission of(PeerCredentials credentials, String... names) {
    return switch (credentials) {
      case PeerCredentials.None none -> new Everyone();
      case PeerCredentials.Token token ->
          new ByToken(new TokenGate(token.tokens(), List.of(names)));
      case PeerCredentials.Mtls(PeerTls tls) -> new ByCertificate(tls);
    };
  }
}
