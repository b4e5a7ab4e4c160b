package io.blockring.client.credentials;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.names.Digest;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.spec.NamedParameterSpec;
import java.security.spec.X509EncodedKeySpec;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * One line of a token file. A token never travels: a {@link TokenHandshake} proves it.
 *
 * <p>The members' token is any secret of at least 32 characters. The cluster's Ed25519 key and all
 * readers' keys are derived from it. A reader's token is {@code reader:NAME:EXPIRY:PUBLIC_KEY:KEY},
 * so a reader can check a member's signature and cannot make one.
 */
public final class PeerToken {
  private static final String NAME = "[\\w.-]{1,64}";

  /** Groups: the name, and the expiry in seconds since 1970. */
  static final Pattern READER_CLAIMS = Pattern.compile("reader:(" + NAME + "):(\\d{1,12})");

  private static final Pattern READER =
      Pattern.compile("(?<claims>" + READER_CLAIMS + "):(?<cluster>[\\w-]+):(?<key>[\\w-]{43})");
  private static final String ALGORITHM = "Ed25519";
  private static final int MIN_CHARACTERS = 32;
  private static final int MAX_TOKENS = 4;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final String claims;
  private final String key;
  private final PublicKey clusterKey;
  private final @Nullable PrivateKey signingKey;

  private PeerToken(
      String claims, String key, PublicKey clusterKey, @Nullable PrivateKey signingKey) {
    this.claims = claims;
    this.key = key;
    this.clusterKey = clusterKey;
    this.signingKey = signingKey;
  }

  /** 256 random bits as text: a new token for members, or a nonce. */
  static String random() {
    byte[] bytes = new byte[32];
    RANDOM.nextBytes(bytes);
    return encode(bytes);
  }

  /**
   * Reads 1 to 4 tokens, one in a line.
   *
   * @throws IOException names the file and what to change, never a token
   */
  static List<PeerToken> read(Path file) throws IOException {
    List<String> lines =
        SecretFile.read(file).lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
    if (lines.isEmpty() || lines.size() > MAX_TOKENS) {
      throw new IOException(
          file + " has " + lines.size() + " tokens, one in a line; 1 to " + MAX_TOKENS);
    }
    List<PeerToken> tokens = new ArrayList<>();
    for (String line : lines) {
      if (line.length() < MIN_CHARACTERS) {
        throw new IOException(
            "%s has a token of %s characters, at least %s are needed: cachectl token init"
                .formatted(file, line.length(), MIN_CHARACTERS));
      }
      try {
        tokens.add(line.startsWith("reader:") ? ofReader(line) : ofMember(line));
      } catch (GeneralSecurityException | IllegalArgumentException e) {
        throw new IOException(file + " has a damaged token: cachectl token issue makes a new one");
      }
    }
    return List.copyOf(tokens);
  }

  private static PeerToken ofMember(String secret) throws GeneralSecurityException {
    byte[] seed = decode(mac(secret, "blockring signing key"));
    KeyPairGenerator generator = KeyPairGenerator.getInstance(ALGORITHM);
    // An Ed25519 private key is its seed. The JDK has no other way from a seed to the public key.
    generator.initialize(
        NamedParameterSpec.ED25519,
        new SecureRandom() {
          @Override
          public void nextBytes(byte[] bytes) {
            System.arraycopy(seed, 0, bytes, 0, bytes.length);
          }
        });
    KeyPair pair = generator.generateKeyPair();
    return new PeerToken(Role.MEMBER.label(), secret, pair.getPublic(), pair.getPrivate());
  }

  private static PeerToken ofReader(String line) throws GeneralSecurityException {
    Matcher parts = READER.matcher(line);
    if (!parts.matches()) {
      throw new IllegalArgumentException("not a reader's token");
    }
    PublicKey cluster =
        KeyFactory.getInstance(ALGORITHM)
            .generatePublic(new X509EncodedKeySpec(decode(parts.group("cluster"))));
    return new PeerToken(parts.group("claims"), parts.group("key"), cluster, null);
  }

  public Role role() {
    return signingKey == null ? Role.READER : Role.MEMBER;
  }

  static void requireName(String name) {
    if (!name.matches(NAME)) {
      throw new IllegalArgumentException("'" + name + "' is not 1 to 64 of A-Z a-z 0-9 . _ -");
    }
  }

  /** Makes the text of a reader's token. */
  String issueReader(String name, Instant expiry) {
    String issued = "reader:" + name + ":" + expiry.getEpochSecond();
    if (role() != Role.MEMBER) {
      throw new IllegalArgumentException("a reader's token cannot issue tokens");
    }
    return String.join(":", issued, clusterKey(), keyOf(issued));
  }

  String claims() {
    return claims;
  }

  /** The cluster's public key. */
  String clusterKey() {
    return encode(clusterKey.getEncoded());
  }

  /** The proof of a caller with these claims. Only members can compute the proofs of others. */
  String proof(String callerClaims, String transcript) {
    return mac(keyOf(callerClaims), "blockring caller\n" + transcript);
  }

  private String keyOf(String holder) {
    return holder.equals(claims) ? key : mac(key, "blockring reader key\n" + holder);
  }

  String sign(String transcript) throws IOException {
    try {
      Signature signature = Signature.getInstance(ALGORITHM);
      signature.initSign(signingKey);
      signature.update(transcript.getBytes(UTF_8));
      return encode(signature.sign());
    } catch (GeneralSecurityException e) {
      throw new IOException("the node's own token is not a member's", e);
    }
  }

  boolean isSignedByMember(String transcript, String given) {
    try {
      Signature signature = Signature.getInstance(ALGORITHM);
      signature.initVerify(clusterKey);
      signature.update(transcript.getBytes(UTF_8));
      return signature.verify(decode(given));
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      return false;
    }
  }

  private static String mac(String key, String message) {
    return encode(Digest.hmac(key.getBytes(UTF_8), message.getBytes(UTF_8)));
  }

  static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }

  private static byte[] decode(String text) {
    return Base64.getUrlDecoder().decode(text);
  }

  @Override
  public String toString() {
    return "PeerToken[" + claims + "]";
  }
}
