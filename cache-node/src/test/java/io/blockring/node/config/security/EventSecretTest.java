package io.blockring.node.config.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.Digest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EventSecretTest {
  private static final String SECRET = "s".repeat(32);
  private static final byte[] BODY = {1, 2};

  @TempDir private Path folder;

  private EventSecret open(String text) throws IOException {
    return EventSecret.open(Files.writeString(Files.createTempFile(folder, "events", ""), text));
  }

  @Test
  void only_the_secret_or_its_hmac_of_this_body_is_a_proof() throws IOException {
    EventSecret secret = open(SECRET + "\n");
    String hmac =
        HexFormat.of().formatHex(Digest.hmac(SECRET.getBytes(StandardCharsets.UTF_8), BODY));

    assertThat(secret.isGiven()).isTrue();
    assertThat(List.of("sha256=" + hmac, "secret=" + SECRET))
        .allMatch(proof -> secret.isSigned(BODY, proof));
    assertThat(List.of("sha512=" + hmac, "sha256=", "sha256=zz", "secret=s", SECRET))
        .noneMatch(proof -> secret.isSigned(BODY, proof));
    assertThat(secret.isSigned(new byte[2], "sha256=" + hmac)).isFalse();
  }

  @Test
  void without_a_long_secret_nothing_is_signed() {
    assertThat(EventSecret.NONE.isGiven()).isFalse();
    assertThat(EventSecret.NONE.isSigned(BODY, "secret=")).isFalse();
    assertThatThrownBy(() -> open(SECRET.substring(1))).hasMessageContaining("31 characters");
  }
}
