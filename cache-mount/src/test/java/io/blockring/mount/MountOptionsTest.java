package io.blockring.mount;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

class MountOptionsTest {
  private static MountOptions parse(String... arguments) {
    MountOptions options = new MountOptions();
    Mount.withUnits(new CommandLine(options)).parseArgs(Mount.withNewNames(arguments));
    return options;
  }

  private static List<ControlAddress> nodes(MountOptions options, Map<String, String> environment)
      throws MountFailure {
    options.cluster.fillIn(environment);
    return options.cluster.nodes();
  }

  @ParameterizedTest
  @CsvSource({"/,'',''", "/models,models,''", "/models/,models,''", "/models/sd/v1,models,sd/v1/"})
  void a_path_is_a_volume_and_a_prefix(String path, String volume, String prefix) throws Exception {
    MountOptions options = parse(path, "/mnt");
    options.check();
    assertThat(options.volume()).isEqualTo(volume);
    assertThat(options.prefix()).isEqualTo(prefix);
  }

  @Test
  void nodes_come_from_the_option_then_the_environment_then_this_host() throws Exception {
    assertThat(nodes(parse("/m", "/mnt", "--node", "a,b:1,[::1]:2"), Map.of("CACHECTL_NODE", "x")))
        .containsExactly(
            new ControlAddress("a", 7072),
            new ControlAddress("b", 1),
            new ControlAddress("::1", 2));
    assertThat(nodes(parse("/m", "/mnt"), Map.of("CACHECTL_NODE", "x, y:9")))
        .containsExactly(new ControlAddress("x", 7072), new ControlAddress("y", 9));
    assertThat(nodes(parse("/m", "/mnt"), Map.of()))
        .containsExactly(new ControlAddress("127.0.0.1", 7072));
  }

  @ParameterizedTest
  @CsvSource({
    "models,--memory=64MiB,what to mount is a path as /models",
    "/a//b,--memory=64MiB,what to mount is a path as /models",
    "/m,--memory=1MiB,--memory is 1MiB",
    "/m,--mode=0999,--mode is 0999",
    "/m,--uid=-1,--uid is -1",
    "/m,--timeout=1ms,--timeout is 1 ms",
    "/m,--timeout=601s,--timeout is 601000 ms",
    "/m,--freshness=3601s,--freshness is 3601 s",
    "/m,--kernel-read-ahead=1KiB,--kernel-read-ahead is 1KiB"
  })
  void a_wrong_value_is_named(String path, String option, String message) {
    assertThatThrownBy(() -> parse(path, "/mnt", option).check())
        .isInstanceOf(MountFailure.class)
        .hasMessageStartingWith(message);
  }

  @ParameterizedTest
  @CsvSource({
    "--mtls-certificate=c --mtls-key=k,are only used together",
    "--local-dir=/nvme,are only used together",
    "--local-dir=/mnt/copies --local-size=1GiB,an absolute path outside /mnt",
    "--file-cache-dir=/nvme,are only used together",
    "--file-cache-dir=/mnt/copies --file-cache-size=1GiB,an absolute path outside /mnt",
    "--mtls-ca=a,are only used together",
    "--mtls-certificate=c --mtls-key=k --mtls-ca=a --token-file=t,two ways for one purpose"
  })
  void options_that_do_not_fit_together_are_refused(String options, String message) {
    assertThatThrownBy(() -> parse(("/m /mnt " + options).split(" ", -1)).check())
        .isInstanceOf(MountFailure.class)
        .hasMessageContaining(message);
  }

  @Test
  void credentials_are_read_from_the_files_and_a_wrong_file_is_named() throws Exception {
    assertThat(parse("/m", "/mnt").cluster.credentials()).isEqualTo(PeerCredentials.none());
    MountOptions certificate =
        parse("/m", "/mnt", "--mtls-certificate=no.pem", "--mtls-key=no.key", "--mtls-ca=no.ca");
    certificate.check();
    assertThatThrownBy(certificate.cluster::credentials)
        .isInstanceOf(MountFailure.class)
        .hasMessageContaining("--mtls-…: ")
        .hasMessageContaining("no.");
    assertThatThrownBy(() -> parse("/m", "/mnt", "--token-file=no.secret").cluster.credentials())
        .isInstanceOf(MountFailure.class)
        .hasMessageContaining("--token-file: ")
        .hasMessageContaining("no.secret");
  }

  @Test
  void a_context_gives_hosts_and_a_readers_token_unless_options_do(@TempDir Path home)
      throws Exception {
    TokenAuthority tokens = new TokenAuthority(home);
    tokens.init();
    Path reader = tokens.issueReader("r", Instant.now().plusSeconds(86_400));
    Files.writeString(
        Files.createDirectory(home.resolve("blockring")).resolve("config.yaml"),
        """
        current: prod
        contexts:
          prod: {addresses: ["https://a:7073/", "[::1]"], tokenFile: /key, readerTokenFile: /reader}
          admin: {addresses: [b], tokenFile: /key}
          job: {addresses: [c], tokenFile: "%s"}
        """
            .formatted(reader));
    assertThat(filledIn(home, "--zone=z")).isEqualTo("--token-file=/reader --node=a,[::1]");
    assertThat(filledIn(home, "--token-file=t")).isEqualTo("--node=a,[::1]");
    assertThat(filledIn(home, "--context=admin")).isEqualTo("--node=b");
    assertThat(filledIn(home, "--context=job")).isEqualTo("--token-file=" + reader + " --node=c");
    assertThat(filledIn(home, "--node=x")).isEmpty();
    assertThatThrownBy(() -> filledIn(home, "--context=no"))
        .isInstanceOf(MountFailure.class)
        .hasMessageContaining("no context is called 'no'");
  }

  @Test
  void a_server_gives_its_nodes_and_credentials_unless_options_name_any(@TempDir Path home)
      throws Exception {
    String connection = "--node=a,b --mtls-ca=/ca --mtls-certificate=/c --mtls-key=/k";
    Files.writeString(
        home.resolve("mount.env"),
        "MOUNT_CONNECTION=" + connection + "\nMOUNT_OPTIONS=--allow-other\n");
    assertThat(filledIn(home, "--zone=z")).isEqualTo(connection);
    MountOptions options = parse("/m", "/mnt", "--zone=z");
    assertThat(nodes(options, Map.of("CACHECTL_ETC", "" + home))).hasSize(2);
    assertThat(options.cluster.zone).isEqualTo("z");
    assertThat(filledIn(home, "--node=x")).isEmpty();
    assertThat(filledIn(home, "--token-file=t")).isEqualTo("--node=127.0.0.1");
  }

  private static String filledIn(Path home, String option) throws MountFailure {
    return String.join(
        " ",
        parse("/m", "/mnt", option)
            .cluster
            .fillIn(Map.of("XDG_CONFIG_HOME", "" + home, "CACHECTL_ETC", "" + home)));
  }

  @Test
  void a_size_in_an_unknown_unit_and_a_wrong_address_are_refused() {
    assertThatThrownBy(() -> parse("/m", "/mnt", "--memory=64MX"))
        .hasMessageContaining("'64MX' is not a size");
    assertThatThrownBy(() -> nodes(parse("/m", "/mnt", "--node=a:b"), Map.of()))
        .hasMessageContaining("not 'a:b'");
  }

  @ParameterizedTest
  @CsvSource({"--allow-other,30,30", "--writable,300,30", "--writable --timeout=2s,2,2"})
  void a_writable_mount_waits_through_a_short_outage(String given, int seconds, int brief) {
    MountOptions options = parse(("/m /mnt " + given).split(" "));
    assertThat(options.timeout()).hasSeconds(seconds);
    assertThat(options.briefTimeout()).hasSeconds(brief);
  }
}
