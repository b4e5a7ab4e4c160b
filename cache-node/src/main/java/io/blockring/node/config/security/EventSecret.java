package io.blockring.node.config.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.credentials.SecretFile;
import io.blockring.client.credentials.WatchedFiles;
import io.blockring.client.names.Digest;
import java.io.IOException;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;

/** The secret that senders of bucket notifications prove themselves with. */
public record EventSecret(Supplier<String> secret) {
  /** Marks a proof that is the secret itself. */
  public static final String PLAIN = "secret=";

  private static final String SCHEME = "sha256=";
  private static final int MIN_LENGTH = 32;

  /** The secret of a node without such a file. No body counts as signed. */
  public static final EventSecret NONE = new EventSecret(() -> "");

  /**
   * Reads the secret, and again when the file changes.
   *
   * @throws IOException when the file cannot be used; names why, and no secret
   */
  public static EventSecret open(Path file) throws IOException {
    return new EventSecret(WatchedFiles.open(List.of(file), () -> read(file)));
  }

  private static String read(Path file) throws IOException {
    String text = SecretFile.read(file).strip();
    if (text.length() < MIN_LENGTH) {
      throw new IOException(
          file + " has " + text.length() + " characters, a secret has at least " + MIN_LENGTH);
    }
    return text;
  }

  public boolean isGiven() {
    return !secret.get().isEmpty();
  }

  /**
   * Whether a body was signed with the secret.
   *
   * @param signature {@code sha256=} and the HMAC-SHA256 of the body in hex, or {@link #PLAIN} and
   *     the secret
   */
  public boolean isSigned(byte[] body, String signature) {
    String key = secret.get();
    if (key.isEmpty()) {
      return false;
    }
    boolean isPlain = signature.startsWith(PLAIN);
    String given = isPlain ? signature : signature.toLowerCase(Locale.ROOT);
    String mac = HexFormat.of().formatHex(Digest.hmac(key.getBytes(UTF_8), body));
    String right = isPlain ? PLAIN + key : SCHEME + mac;
    return MessageDigest.isEqual(given.getBytes(UTF_8), right.getBytes(UTF_8));
  }
}
