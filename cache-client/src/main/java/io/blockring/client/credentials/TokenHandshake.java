package io.blockring.client.credentials;

import java.io.IOException;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/**
 * One side of the four lines that begin a connection between holders of tokens. The node proves its
 * role first. Both proofs cover both nonces and the dialled address, so neither proof is of use on
 * another connection. See ADR 0030.
 *
 * <pre>
 * caller: BLOCKRING/1 PUBLIC_KEY NONCE HOST IP PORT
 * node:   NONCE SIGNATURE
 * caller: CLAIMS HMAC
 * node:   ok
 * </pre>
 *
 * The node may answer {@code refused: REASON} instead.
 */
public interface TokenHandshake {
  String PROTOCOL = "BLOCKRING/1";
  String ACCEPTED = "ok";
  String REFUSED = "refused: ";
  String NOT_A_MEMBER = "the other end has not proved that it is a member of this token's cluster";
  int MAX_LINE_BYTES = 1024;

  /** The first line; null on the node's side. */
  @Nullable String greeting();

  /**
   * Takes a line and returns the line to send, if any.
   *
   * @throws IOException when the connection must end; the other end may see the message
   */
  @Nullable String answer(String line) throws IOException;

  /** The role of the other end; null until the handshake is complete. */
  @Nullable Role role();

  /** The name in the token of a reader at the other end, or else {@code member}. */
  default String name() {
    return Role.MEMBER.label();
  }

  /** The caller's side. {@link TokenGate} has the node's side. */
  final class Caller implements TokenHandshake {
    private final PeerToken token;
    private final String greeting;
    private boolean isNodeProved;
    private @Nullable Role role;

    Caller(PeerToken token, String host, InetSocketAddress node) {
      this.token = token;
      String ip = PeerToken.encode(node.getAddress().getAddress());
      String port = Integer.toString(node.getPort());
      greeting = String.join(" ", PROTOCOL, token.clusterKey(), PeerToken.random(), host, ip, port);
    }

    @Override
    public String greeting() {
      return greeting;
    }

    @Override
    public @Nullable String answer(String line) throws IOException {
      if (line.startsWith(REFUSED)) {
        throw new IOException(line.replaceAll("\\P{Print}", "?"));
      }
      if (isNodeProved && line.equals(ACCEPTED)) {
        role = Role.MEMBER;
        return null;
      }
      String[] words = line.split(" ", -1);
      String transcript = greeting + "\n" + words[0];
      if (isNodeProved || words.length != 2 || !token.isSignedByMember(transcript, words[1])) {
        throw new IOException(NOT_A_MEMBER);
      }
      isNodeProved = true;
      return token.claims() + " " + token.proof(token.claims(), transcript);
    }

    @Override
    public @Nullable Role role() {
      return role;
    }
  }
}
