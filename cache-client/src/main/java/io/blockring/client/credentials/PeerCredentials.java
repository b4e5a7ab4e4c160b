package io.blockring.client.credentials;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;

/**
 * What block and control ports want to see before they answer. The credentials give their holder a
 * {@link Role}. The holder talks only to ports that prove the role member.
 */
public sealed interface PeerCredentials {

  /** The ports ask for nothing. */
  record None() implements PeerCredentials {}

  /** Tokens, for a network without eavesdroppers. A caller uses the first; a node accepts all. */
  record Token(Supplier<List<PeerToken>> tokens) implements PeerCredentials {
    /** Begins the handshake with a node, which was dialled under the name {@code host}. */
    public TokenHandshake connect(String host, InetSocketAddress node) {
      return new TokenHandshake.Caller(tokens.get().getFirst(), host, node);
    }
  }

  /** A certificate of the cluster's authority, both ways. */
  record Mtls(PeerTls tls) implements PeerCredentials {}

  /** The holder's role. Ports that ask for nothing take everybody for a member. */
  default Role role() {
    return switch (this) {
      case None none -> Role.MEMBER;
      case Token token -> token.tokens().get().getFirst().role();
      case Mtls(PeerTls tls) -> Role.of(tls.identity().getCertificateChain("")[0]);
    };
  }

  static PeerCredentials none() {
    return new None();
  }

  /**
   * @param file from {@code cachectl token}, permissions 0600 or 0640; read again when it changes
   */
  static PeerCredentials ofToken(Path file) throws IOException {
    return new Token(WatchedFiles.open(List.of(file), () -> PeerToken.read(file)));
  }

  /**
   * @param certificate PEM, with the chain behind it
   * @param key PEM, PKCS #8, permissions 0600 or 0640
   * @param ca PEM of the authority of this cluster
   */
  static PeerCredentials ofCertificate(Path certificate, Path key, Path ca) throws IOException {
    return new Mtls(PeerTls.open(certificate, key, ca));
  }
}
