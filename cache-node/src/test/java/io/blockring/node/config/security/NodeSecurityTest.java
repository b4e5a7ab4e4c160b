package io.blockring.node.config.security;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.node.config.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class NodeSecurityTest {
  private static NodeSecurity open(String... settings) throws Exception {
    List<String> flags = Stream.of(settings).map(one -> "--security." + one).toList();
    return NodeSecurity.open(Settings.read(flags, Map.of(), _ -> {}).security(), "node");
  }

  @Test
  void without_settings_nobody_is_asked_anything() throws Exception {
    NodeSecurity security = open();

    assertThat(security.scheme()).isEqualTo("http");
    assertThat(security.keys().get().isEmpty()).isTrue();
    assertThat(security.events().isGiven()).isFalse();
    assertThat(security.admission()).isInstanceOf(PeerAdmission.Everyone.class);
  }

  @Test
  void each_file_closes_its_door(@TempDir Path folder) throws Exception {
    Certificates certificates = new Certificates(folder);
    String certificate = "tls.certificate=" + certificates.issue("node");
    String key = "tls.key=" + certificates.key("node");
    String token = "t".repeat(32);
    Path secret = Files.writeString(Files.createTempFile(folder, "events", ""), token);
    Path keys =
        Files.writeString(
            Files.createTempFile(folder, "keys", ""),
            "keys: {job: {role: reader, token: " + token + "}}");

    NodeSecurity security =
        open(
            certificate,
            key,
            "m" + certificate,
            "m" + key,
            "mtls.ca=" + certificates.ca,
            "keysFile=" + keys,
            "eventsSecretFile=" + secret);

    assertThat(security.scheme()).isEqualTo("https");
    assertThat(requireNonNull(security.keys().get().ofToken(token)).name()).isEqualTo("job");
    assertThat(security.events().isGiven()).isTrue();
    assertThat(security.admission()).isInstanceOf(PeerAdmission.ByCertificate.class);
  }
}
