package io.blockring.demo;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.Environment;
import io.blockring.cachectl.command.Cachectl;
import io.blockring.client.credentials.PemFile;
import io.blockring.client.credentials.SecretFile;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.KeysFileSettings.Key.RoleName;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A node accepts what {@code cachectl init} writes. packaging/install-test.sh starts such nodes.
 */
class InitTest {
  @TempDir Path work;
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private String typed = "";

  /** The program that stands in for {@code cachectl serve --check}. */
  private String check = "true";

  private int init(String arguments) {
    PrintStream out = new PrintStream(printed, true, UTF_8);
    var keyboard = new ByteArrayInputStream(typed.getBytes(UTF_8));
    return Cachectl.run(
        new Environment(Map.of("CACHECTL_LAUNCHER", check), out, out, false, keyboard, _ -> {}),
        ("init --dir " + work + " " + arguments).split(" "));
  }

  private Path file(String server, String name) {
    return work.resolve("servers", server, "etc", name);
  }

  private NodeSettings settings(String server) throws Exception {
    Settings.readKeys("keys.yaml", SecretFile.read(file(server, "keys.yaml")));
    return Settings.read(List.of("--config=" + file(server, "node.yaml")), Map.of(), _ -> {});
  }

  @Test
  void servers_get_tls_on_all_ports_and_never_the_key_of_the_authority() throws Exception {
    assertThat(init("--bucket s3://acme --members gpu-01,10.0.0.2 --disks /a:1GiB,/b:2GiB"))
        .isZero();
    NodeSettings second = settings("10.0.0.2");
    assertThat(second.advertisedHost()).isEqualTo("10.0.0.2");
    assertThat(second.cluster().join()).hasSize(2);
    assertThat(second.store().budgetBytes(second.node())).isEqualTo(3L << 30);
    assertThat(second.security().tls().isOn() && second.security().mtls().isOn()).isTrue();
    assertThat(second.security().network()).hasToString("UNTRUSTED");
    assertThat(file("gpu-01", "").toFile().list())
        .containsExactlyInAnyOrder(
            "node.yaml",
            "keys.yaml",
            "mount.env",
            "cachectl.env",
            "ca.pem",
            "node.pem",
            "node-key.pem",
            "reader.pem",
            "reader-key.pem");
    assertThat(printed.toString(UTF_8))
        .contains("ssh gpu-01", "ssh 10.0.0.2")
        .doesNotContain(SecretFile.read(work.resolve("operator.token")).strip());
  }

  @Test
  void answers_replace_flags_and_one_machine_has_keys_on_loopback() throws Exception {
    Path key = SecretFile.create(work.resolve("key"), "id\nsecret\n");
    typed = "s3://acme/jürgen's\nhttp://minio:9000\n\neu-1\n" + key + "\n\n\n\n";
    assertThat(init("")).isZero();
    NodeSettings node = settings("localhost");
    assertThat(node.ports().host()).isEqualTo("127.0.0.1");
    assertThat(node.security().keysFile()).isNotEmpty();
    assertThat(node.volumes().values())
        .singleElement()
        .extracting(
            "origin.url",
            "origin.options.region",
            "origin.options.pathStyle",
            "origin.credentials.entry")
        .containsExactly("s3://acme/jürgen's", "eu-1", "true", "models");
    assertThat(node.credentials().get("models"))
        .extracting("options.file")
        .isEqualTo("/etc/blockring/bucket.key");
    Map<String, String> second =
        Map.of(
            "origin.url",
            "s3://second",
            "origin.endpoint",
            "http://minio:9000",
            "origin.credentials.entry",
            "models");
    assertThat(new AllowedOrigins(node).refusal(DeclaredVolume.read("second", second).origin()))
        .isNull();
    Map<String, String> misspelt = new HashMap<>(second);
    misspelt.put("origin.credentials.entry", "modls");
    assertThat(new AllowedOrigins(node).refusal(DeclaredVolume.read("second", misspelt).origin()))
        .contains("'modls'", "[models]")
        .doesNotContain("declaredOrigins");
    assertThat(SecretFile.read(file("localhost", "bucket.key"))).isEqualTo("id\nsecret\n");
  }

  @Test
  void a_second_run_adds_a_server_to_the_same_cluster_and_replaces_nothing() throws Exception {
    assertThat(init("--bucket s3://acme --trusted-network --members a")).isZero();
    Files.writeString(file("a", "node.yaml"), "edited");
    assertThat(init("--bucket s3://acme --trusted-network --members a")).isEqualTo(65);
    assertThat(init("--bucket s3://acme --members a,b")).isEqualTo(65);
    assertThat(init("--bucket s3://acme --trusted-network --members a,b")).isZero();
    assertThat(settings("b").security().cluster().isOn()).isTrue();
    assertThat(printed.toString(UTF_8)).containsOnlyOnce("The others keep their own dates");
    assertThat(file("a", "node.yaml")).hasContent("edited");
    assertThat(file("b", "member.token")).hasSameTextualContentAs(file("a", "member.token"));
    assertThat(file("b", "keys.yaml")).hasSameTextualContentAs(file("a", "keys.yaml"));
  }

  @Test
  void all_users_get_a_key_that_writes_only_where_it_was_asked_for() throws Exception {
    assertThat(init("--bucket s3://acme --members a")).isZero();
    assertThat(init("--bucket s3://acme --writable s3://acme/out --members a,b,c,d,e")).isZero();

    assertThat(keyOfJobs("a").role()).isEqualTo(RoleName.READER);
    assertThat(keyOfJobs("d").role()).isEqualTo(RoleName.WRITER);
    assertThat(settings("d").volumes())
        .extractingByKeys("models", "checkpoints")
        .extracting("writable")
        .containsExactly(false, true);
    assertThat(file("d", "../jobs/cachectl.env"))
        .content()
        .contains("ADDRESS=https://127.0.0.1,https://e,https://a,https://b\n");
    String operator = SecretFile.read(work.resolve("operator.token")).strip();
    assertThat(file("d", "cachectl.env")).content().contains(operator);
    assertThat(file("d", "../jobs").toFile().listFiles())
        .hasSize(3)
        .allSatisfy(one -> assertThat(one).content().doesNotContain(operator));
  }

  @Test
  void mounts_get_a_key_that_no_job_has_also_in_a_cluster_from_before_owners() throws Exception {
    String saver = "the-token-that-all-users-have";
    SecretFile.create(work.resolve("saver.token"), saver);
    SecretFile.create(
        work.resolve("keys.yaml"), "keys:\n  saver: {role: writer, token: " + saver + "}");

    assertThat(init("--bucket s3://acme --writable s3://acme/out --members a")).isZero();

    String token = SecretFile.read(file("a", "write.token")).strip();
    assertThat(ApiKeys.open(file("a", "keys.yaml")).get().ofToken(token))
        .extracting("role")
        .isEqualTo(RoleName.MOUNT);
    assertThat(keyOfJobs("a").mayStateUser()).isFalse();
    assertThat(file("a", "../jobs").toFile().listFiles())
        .allSatisfy(one -> assertThat(one).content().doesNotContain(token));
  }

  private ApiKey keyOfJobs(String server) throws Exception {
    Properties variables = new Properties();
    variables.load(new StringReader(Files.readString(file(server, "../jobs/cachectl.env"))));
    return Objects.requireNonNull(
        ApiKeys.open(file(server, "keys.yaml"))
            .get()
            .ofToken(variables.getProperty("CACHECTL_TOKEN")));
  }

  @Test
  void wrong_values_and_an_unreadable_bucket_leave_no_file() {
    for (String wrong :
        List.of(
            "--members ../a",
            "--members a,a",
            "--disks /dev/sda",
            "--disks /a';x",
            "--disks /a:101%",
            "--writable gs://other",
            "--writable s3://acme/out --volume checkpoints",
            "--writable s3://acme/out --kubernetes ml",
            "--volume A")) {
      assertThat(init("--bucket s3://acme " + wrong)).as(wrong).isEqualTo(64);
    }
    assertThat(init("")).isEqualTo(64);
    check = "false";
    assertThat(init("--bucket s3://acme --writable s3://typo")).isEqualTo(69);
    assertThat(printed.toString(UTF_8)).contains("s3://acme or s3://typo cannot be read");
    assertThat(work).isEmptyDirectory();
    assertThat(init("--bucket s3://acme --no-check")).isZero();
  }

  @Test
  void a_buckets_authority_in_binary_form_is_refused(@TempDir Path other) throws Exception {
    assertThat(init("--bucket s3://acme --members a")).isZero();
    Path pem = file("a", "ca.pem");
    Path der = Files.write(other.resolve("ca.der"), PemFile.certificates(pem)[0].getEncoded());

    assertThat(init("--bucket s3://acme --members a,b --bucket-ca " + der)).isEqualTo(78);
    assertThat(printed.toString(UTF_8)).contains(der + " has no certificate in PEM form");
    assertThat(init("--bucket s3://acme --members a,b --bucket-ca " + pem)).isZero();
    assertThat(file("b", "bucket-ca.pem")).hasSameTextualContentAs(pem);
  }
}
