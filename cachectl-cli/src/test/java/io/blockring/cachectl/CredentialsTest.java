package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The credentials that cachectl creates, and where it sends its own token. */
class CredentialsTest {
  @TempDir Path directory;
  private final Cli cli = new Cli();

  private Path file(String name) {
    return directory.resolve("new").resolve(name);
  }

  private Cli.Run run(String line) {
    return cli.run(
        Stream.concat(Stream.of(line.split(" ")), Stream.of("--dir=" + file("")))
            .toArray(String[]::new));
  }

  private String permissions(String name) throws IOException {
    return PosixFilePermissions.toString(Files.getPosixFilePermissions(file(name)));
  }

  private X509Certificate certificate(String name) throws Exception {
    try (InputStream in = Files.newInputStream(file(name + ".pem"))) {
      return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  @Test
  void certificates_have_their_role_and_only_a_member_is_a_server() throws Exception {
    assertThat(run("ca init --valid-for 20000d").code()).isZero();
    assertThat(run("ca issue --role member gpu-01 --host 10.0.0.1,*.example -o json").out())
        .contains("\"files\"", "gpu-01-key.pem");
    assertThat(run("ca issue --role reader --valid-for 1d").code()).isZero();

    certificate("ca").checkValidity();
    X509Certificate member = certificate("gpu-01");
    member.verify(certificate("ca").getPublicKey());
    assertThat(member.getSubjectX500Principal().getName()).isEqualTo("CN=gpu-01,OU=member");
    assertThat(member.getSubjectAlternativeNames().toString())
        .contains("[7, 10.0.0.1]", "[2, *.example]", "[2, gpu-01]");
    X509Certificate reader = certificate("reader");
    assertThat(reader.getSubjectX500Principal().getName()).isEqualTo("CN=reader,OU=reader");
    assertThat(reader.getExtendedKeyUsage()).as("clientAuth").containsExactly("1.3.6.1.5.5.7.3.2");
    assertThat(reader.getBasicConstraints()).as("not an authority").isEqualTo(-1);
    assertThat(reader.getNotAfter().toInstant())
        .isBetween(Instant.now(), Instant.now().plus(Duration.ofDays(1)));
    assertThat(permissions("")).isEqualTo("rwx------");
    assertThat(permissions("ca-key.pem")).isEqualTo("rw-------");
  }

  @Test
  void a_readers_token_does_not_contain_the_members_token() throws IOException {
    run("token init");
    run("token issue --role member");
    run("token issue --role reader trainer");

    String members = Files.readString(file("member.token")).strip();
    assertThat(file("node.token")).hasContent(members);
    assertThat(file("trainer.token"))
        .content()
        .startsWith("reader:trainer:")
        .doesNotContain(members);
    assertThat(permissions("trainer.token")).isEqualTo("rw-------");
  }

  @Test
  void nothing_is_replaced_and_a_name_cannot_add_a_role() {
    for (String command : new String[] {"ca", "token"}) {
      assertThat(run(command + " issue --role reader").err()).contains("does not exist");
      assertThat(run(command + " init").code()).isZero();
      assertThat(run(command + " init").code()).isEqualTo(65);
      assertThat(run(command + " issue --role reader x,OU=member").code()).isEqualTo(64);
      assertThat(run(command + " issue --role member --valid-for 4000d").code()).isEqualTo(64);
    }
  }

  @Test
  void the_admin_token_goes_without_tls_to_loopback_only() throws IOException {
    cli.variables.put("CACHECTL_TOKEN", "operators-token");
    try (FakeNode node = new FakeNode()) {
      assertThat(cli.run("nodes", "--address", node.address()).code()).isZero();

      // This address is not loopback, and no packet to it leaves the host.
      String other = node.address().replace("127.0.0.1", "0.0.0.0");
      Cli.Run run = cli.run("nodes", "--address", other);
      assertThat(run.code()).isEqualTo(64);
      assertThat(run.err()).contains("the token would travel in clear", "https://");
    }
  }

  @Test
  void a_token_file_that_everybody_may_read_is_refused() throws IOException {
    Path token = Files.writeString(directory.resolve("token"), "operators-token");
    Files.setPosixFilePermissions(token, PosixFilePermissions.fromString("rw-r--r--"));

    assertThat(cli.run("nodes", "--address=127.0.0.1:1", "--token-file=" + token).err())
        .contains("chmod 600");
  }
}
