package io.blockring.client.credentials;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.flow.OncePerMinute;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The node's side of {@link TokenHandshake}s. Logs one refusal a minute. Safe for many threads. */
public final class TokenGate {
  private static final Logger LOG = LoggerFactory.getLogger(TokenGate.class);
  private static final String FOREIGN = "the token was not made with a secret of this cluster";

  private final Supplier<List<PeerToken>> tokens;
  private final Set<String> names;
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);

  /** Creates the gate of a node that callers also reach under these names. */
  public TokenGate(Supplier<List<PeerToken>> tokens, List<String> names) {
    this.tokens = tokens;
    this.names = Set.copyOf(names);
  }

  /** Begins the handshake of an accepted connection. */
  public TokenHandshake accept(InetSocketAddress local, InetSocketAddress caller) {
    return new Accepted(local, caller);
  }

  private final class Accepted implements TokenHandshake {
    private final InetSocketAddress local;
    private final InetSocketAddress caller;
    private @Nullable PeerToken token;
    private String transcript = "";
    private @Nullable Role role;
    private String name = Role.MEMBER.label();

    Accepted(InetSocketAddress local, InetSocketAddress caller) {
      this.local = local;
      this.caller = caller;
    }

    @Override
    public @Nullable String greeting() {
      return null;
    }

    @Override
    public String answer(String line) throws IOException {
      if (token == null) {
        return proveMembership(line);
      }
      role = check(token, line.split(" ", -1));
      return ACCEPTED;
    }

    private String proveMembership(String greeting) throws IOException {
      String[] words = greeting.split(" ", -1);
      if (words.length != 6 || !words[0].equals(PROTOCOL) || !greeting.matches("\\p{Print}+")) {
        throw refusal("the first line is not a greeting of " + PROTOCOL);
      }
      PeerToken named =
          tokens.get().stream()
              .filter(own -> own.clusterKey().equals(words[1]))
              .findFirst()
              .orElseThrow(() -> refusal(FOREIGN));
      requireOwnAddress(words[3], words[4], words[5]);
      String nonce = PeerToken.random();
      token = named;
      transcript = greeting + "\n" + nonce;
      return nonce + " " + named.sign(transcript);
    }

    /** Otherwise a stranger who is called could relay the handshake, and keep both connections. */
    private void requireOwnAddress(String host, String ip, String port) throws IOException {
      boolean isOwnHost =
          names.contains(host) || ip.equals(PeerToken.encode(local.getAddress().getAddress()));
      String dialled = host + ":" + port;
      if (!(isOwnHost && port.equals(Integer.toString(local.getPort())))
          && !names.contains(dialled)) {
        throw refusal(
            dialled
                + " is not an address of this node: if it is your proxy or load balancer, add it to security.hostNames");
      }
    }

    private Role check(PeerToken own, String[] words) throws IOException {
      String claims = words[0];
      byte[] expected = own.proof(claims, transcript).getBytes(UTF_8);
      if (words.length != 2 || !MessageDigest.isEqual(expected, words[1].getBytes(UTF_8))) {
        throw refusal(FOREIGN);
      }
      if (claims.equals(Role.MEMBER.label())) {
        return Role.MEMBER;
      }
      Matcher reader = PeerToken.READER_CLAIMS.matcher(claims);
      if (!reader.matches()) {
        throw refusal("the token has a role that this node does not know");
      }
      Instant expiry = Instant.ofEpochSecond(Long.parseLong(reader.group(2)));
      if (Instant.now().isAfter(expiry)) {
        throw refusal("the token of " + reader.group(1) + " expired at " + expiry);
      }
      name = reader.group(1);
      return Role.READER;
    }

    @Override
    public String name() {
      return name;
    }

    private IOException refusal(String reason) {
      if (warnings.isDue()) {
        LOG.warn("refused a connection from {} to port {}: {}", caller, local.getPort(), reason);
      }
      return new IOException(reason);
    }

    @Override
    public @Nullable Role role() {
      return role;
    }
  }
}
