package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import io.blockring.cachectl.FakeNode.Reply;
import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.Role;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Which nodes are asked, in which order, and what is said when none answers. */
@Timeout(120)
class ReachingNodesTest {
  @TempDir Path directory;
  private final Cli cli = new Cli();

  @BeforeEach
  void useOwnConfiguration() {
    cli.variables.put("XDG_CONFIG_HOME", directory.toString());
  }

  private static String closedAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  @Test
  void the_next_address_is_asked_when_one_refuses() throws IOException {
    try (FakeNode node = new FakeNode()) {
      String addresses = closedAddress() + "," + node.address();
      assertThat(cli.run("nodes", "--address", addresses).code()).isZero();
      assertThat(cli.run("--address", addresses, "node", "remove", "gpu-03").code()).isZero();
    }
  }

  @Test
  void when_no_node_answers_every_address_is_named_with_what_it_said() throws IOException {
    String closed = closedAddress();
    Cli.Run run = cli.run("status", "--address", closed + ",no-such-host.invalid");
    assertThat(run.code()).isEqualTo(69);
    assertThat(run.err())
        .startsWith("cachectl: no node answers; tried\n  http://" + closed + ": Connection refused")
        .contains("\n  http://no-such-host.invalid:7073: no such host");
  }

  @Test
  void a_node_that_says_nothing_is_given_up_after_the_timeout() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      String address = "127.0.0.1:" + silent.getLocalPort();
      Cli.Run run = cli.run("status", "--address", address, "--timeout", "10ms");
      assertThat(run.code()).isEqualTo(69);
      assertThat(run.err()).contains(address + ": no answer within 10 ms");
    }
  }

  @Test
  void the_next_address_is_asked_when_one_hangs_up_in_the_tls_handshake() throws Exception {
    try (ServerSocket stopping = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        FakeNode node = new FakeNode()) {
      String addresses = "https://127.0.0.1:" + stopping.getLocalPort() + "," + node.address();
      var run = CompletableFuture.supplyAsync(() -> cli.run("nodes", "--address", addresses));
      stopping.setSoTimeout(100_000);
      try (Socket accepted = stopping.accept()) {
        accepted.shutdownOutput();
        assertThat(run.get().code()).as(run.get().err()).isZero();
      }
    }
  }

  @Test
  void a_question_is_repeated_elsewhere_but_an_order_is_not() throws IOException {
    try (RawNode broken = new RawNode("");
        FakeNode node = new FakeNode()) {
      String addresses = broken.address() + "," + node.address();
      assertThat(cli.run("nodes", "--address", addresses).code()).isZero();
      Cli.Run order = cli.run("node", "weight", "gpu-01", "5", "--address", addresses);
      assertThat(order.code()).isEqualTo(69);
      assertThat(order.err()).contains("it may have been done");
      assertThat(broken.requests).hasValue(2);
      assertThat(node.requests).hasSize(1);
    }
  }

  @Test
  void a_warm_up_is_started_elsewhere_and_a_lasting_one_has_a_name_for_that() throws IOException {
    try (RawNode broken = new RawNode("");
        FakeNode node = new FakeNode()) {
      String addresses = broken.address() + "," + node.address();
      assertThat(cli.run("warmup", "/models/sd", "--address", addresses).code()).isZero();
      assertThat(cli.run("warmup", "/models/sd", "--pin", "--address", addresses).code()).isZero();
      assertThat(broken.requests).hasValue(2);
      assertThat(node.requests.getFirst()).doesNotContain("name");
      assertThat(node.requests.getLast()).containsPattern("\"name\":\"w-[0-9a-f]{16}\"");
    }
  }

  @Test
  void what_is_not_a_node_is_told() throws IOException {
    for (String answer :
        new String[] {
          "SSH-2.0-OpenSSH_9.2\r\n",
          "HTTP/1.1 200 OK\r\n\r\n{}",
          "HTTP/1.1 200 OK\r\ncontent-length: -2\r\n\r\n{}",
          "HTTP/1.1 200 OK\r\ncontent-length: 5\r\n\r\nhello",
          "HTTP/1.1 200 OK\r\ncontent-length: 2\r\n\r\n{}",
          "HTTP/1.1 502 Bad\r\ncontent-length: 6\r\n\r\n<html>"
        }) {
      try (RawNode node = new RawNode(answer)) {
        Cli.Run run = cli.run("status", "--address", node.address());
        assertThat(run.code()).as(answer + run.err()).isEqualTo(76);
        assertThat(run.out()).isEmpty();
      }
    }
  }

  @Test
  void the_nodes_errors_have_exit_codes_of_their_own() throws IOException {
    Map<String, Integer> codes =
        Map.ofEntries(
            Map.entry("bad_input", 64),
            Map.entry("range", 64),
            Map.entry("conflict", 65),
            Map.entry("not_found", 66),
            Map.entry("unavailable", 69),
            Map.entry("deadline", 69),
            Map.entry("internal", 70),
            Map.entry("busy", 75),
            Map.entry("throttled", 75),
            Map.entry("denied", 77),
            Map.entry("changed", 5),
            Map.entry("method_not_allowed", 76));
    try (FakeNode node = new FakeNode()) {
      for (var entry : codes.entrySet()) {
        node.script("GET /api/v1/nodes", Reply.error(500, entry.getKey()));
        Cli.Run run = cli.run("nodes", "--address", node.address());
        assertThat(run.code()).as(entry.getKey()).isEqualTo(entry.getValue());
        assertThat(run.err()).startsWith("cachectl: because of 42");
      }
    }
  }

  @Test
  void contexts_are_made_chosen_and_forgotten() throws IOException {
    try (FakeNode node = new FakeNode()) {
      assertThat(cli.run("context", "set", "prod", closedAddress(), node.address()).code())
          .isZero();
      assertThat(cli.run("context", "set", "test", closedAddress()).code()).isZero();
      assertThat(cli.run("nodes").code()).as("the first made is current").isZero();
      assertThat(cli.run("context", "use", "test").code()).isZero();
      assertThat(cli.run("nodes").code()).isEqualTo(69);
      assertThat(cli.run("nodes", "--context", "prod").code()).isZero();
      cli.variables.put("CACHECTL_CONTEXT", "prod");
      assertThat(cli.run("nodes").code()).isZero();
      cli.variables.put("CACHECTL_ADDRESS", closedAddress());
      assertThat(cli.run("nodes").code()).as("an address beats a context").isEqualTo(69);
      cli.variables.clear();
      useOwnConfiguration();
      assertThat(cli.run("context", "list").out()).contains("*  test").contains("   prod");
      assertThat(cli.run("context", "remove", "test").code()).isZero();
      assertThat(cli.run("context", "list", "-o", "json").out())
          .startsWith("{\"name\":\"prod\",\"isCurrent\":false,\"addresses\":[");
    }
  }

  @Test
  void a_server_knows_its_cluster_and_gives_its_token_to_no_other() throws IOException {
    try (FakeNode node = new FakeNode()) {
      cli.variables.put("CACHECTL_ETC", directory.toString());
      String defaults = "CACHECTL_ADDRESS=" + node.address() + "\nCACHECTL_TOKEN=";
      Files.createDirectory(directory.resolve("jobs"));
      Files.writeString(directory.resolve("jobs/cachectl.env"), defaults + "of-jobs");
      assertThat(cli.run("nodes").code()).isZero();
      Files.writeString(directory.resolve("cachectl.env"), defaults + "of-root");
      assertThat(cli.run("nodes").code()).isZero();
      assertThat(cli.run("nodes", "--address", node.address()).code()).isZero();
      assertThat(node.authorizations)
          .containsExactly("Bearer of-jobs", "Bearer of-root", "Bearer of-root");
      try (FakeNode other = new FakeNode()) {
        assertThat(cli.run("nodes", "--address", other.address() + "," + node.address()).code())
            .isZero();
        assertThat(other.authorizations).containsOnlyNulls();
      }
    }
  }

  @Test
  void a_context_finds_its_files_from_every_folder() throws IOException {
    cli.run(
        "context set prod gpu-01 --ca-file=ca.pem --token-file=a --reader-token-file=b".split(" "));

    Path here = Path.of("").toAbsolutePath();
    assertThat(Files.readString(directory.resolve("blockring/config.yaml")))
        .contains(here + "/ca.pem", here + "/a", here + "/b");
  }

  @Test
  void contexts_that_are_not_there_are_told_with_those_that_are() {
    assertThat(cli.run("context", "set", "prod", "gpu-01").code()).isZero();
    Cli.Run run = cli.run("nodes", "--context", "prd");
    assertThat(run.code()).isEqualTo(66);
    assertThat(run.err()).contains("no context is called 'prd'").contains("there is: [prod]");
  }

  @Test
  void a_wrong_configuration_file_is_never_half_understood() throws IOException {
    Path file = directory.resolve("blockring").resolve("config.yaml");
    Files.createDirectories(file.getParent());
    for (String wrong :
        new String[] {
          "contexts: [",
          "contexts: {prod: {address: [a]}}",
          "contexts: {prod: {addresses: []}}",
          "contexts: {prod: {addresses: a}}",
          "current: prod",
          "contexts: {prod: }",
          "- a",
          "x: 1",
          "contexts: !!java.net.URL [\"http://127.0.0.1\"]"
        }) {
      Files.writeString(file, wrong);
      Cli.Run run = cli.run("nodes");
      assertThat(run.code()).as(wrong + ": " + run.err()).isEqualTo(78);
      assertThat(run.err()).startsWith("cachectl: " + file);
      assertThat(Files.readString(file)).isEqualTo(wrong);
    }
  }

  @Test
  void addresses_are_checked_before_anything_is_sent() {
    for (String wrong :
        new String[] {
          "ftp://gpu-01", "user:secret@gpu-01", "gpu-01:0", "gpu-01:x", "gpu 01", "::1", "", "a/b"
        }) {
      Cli.Run run = cli.run("context", "set", "x", wrong);
      assertThat(run.code()).as(wrong).isEqualTo(64);
    }
    for (String right : new String[] {"gpu-01", "http://gpu-01:1/", "[::1]:7073", "10.0.0.1"}) {
      assertThat(cli.run("context", "set", "x", right).code()).as(right).isZero();
    }
  }

  @Test
  void a_wrong_command_line_ends_with_64_and_says_what_is_meant() {
    assertThat(cli.run("statsu").err()).contains("Did you mean:").contains("cachectl status");
    for (String[] wrong :
        new String[][] {
          {},
          {"node"},
          {"warmup"},
          {"status", "extra"},
          {"node", "weight", "gpu-01", "much"},
          {"node", "maintenance", "gpu-01", "--for", "soon"},
          {"node", "maintenance", "gpu-01"},
          {"status", "--timeout", "6m"},
          {"status", "--timeout", "0s"},
          {"status", "-o", "xml"},
          {"ls", "/models", "--limit", "0"}
        }) {
      Cli.Run run = cli.run(wrong);
      assertThat(run.code()).as(String.join(" ", wrong) + run.err()).isEqualTo(64);
      assertThat(run.out()).isEmpty();
      assertThat(run.err()).startsWith("cachectl: ");
    }
  }

  @Test
  void options_may_stand_before_and_after_the_command() throws IOException {
    try (FakeNode node = new FakeNode()) {
      String json = node.example("GET /api/v1/nodes") + "\n";
      assertThat(cli.run("--address", node.address(), "-o", "json", "nodes").out()).isEqualTo(json);
      assertThat(cli.run("nodes", "--address", node.address(), "-o", "json").out()).isEqualTo(json);
    }
  }

  @Test
  void a_value_that_is_also_a_commands_name_is_a_value() {
    assertThat(cli.run("context", "set", "nodes", "127.0.0.1:1").code()).isZero();
    assertThat(cli.run("--context", "nodes", "status").err()).contains("http://127.0.0.1:1");
  }

  @Test
  void an_address_keeps_the_servers_token_where_its_authority_vouches_for_the_node()
      throws Exception {
    try (FakeNode own = nodeWithTls("own");
        FakeNode other = nodeWithTls("other");
        FakeNode plain = new FakeNode()) {
      cli.variables.put("CACHECTL_ETC", directory.toString());
      Files.writeString(
          directory.resolve("cachectl.env"),
          "CACHECTL_ADDRESS=https://%s\nCACHECTL_TOKEN=of-root\nCACHECTL_CA_FILE=%s/own/ca.pem"
              .formatted(own.address().replace("127.0.0.1", "gpu-02.invalid"), directory));
      assertThat(cli.run("nodes", "--address", own.address()).err()).isEmpty();
      assertThat(own.authorizations).containsExactly("Bearer of-root");

      String foreign = "--address=https://" + other.address();
      assertThat(cli.run("nodes", foreign).err()).contains("not trusted");
      cli.run("nodes", foreign, "--ca-file=" + directory + "/other/ca.pem");
      cli.run("nodes", "--address", plain.address());
      assertThat(other.authorizations).containsOnlyNulls();
      assertThat(plain.authorizations).containsOnlyNulls();
    }
  }

  @Test
  void an_expired_certificate_is_named_and_the_next_node_is_tried() throws Exception {
    Path files = directory.resolve("old");
    CertificateAuthority authority = new CertificateAuthority(files);
    String ca = "--ca-file=" + authority.init(Instant.now().plusSeconds(3_600));
    authority.issue(Role.MEMBER, "node", List.of(), Instant.now().minusSeconds(5));
    try (FakeNode expired = nodeWithTls(files);
        FakeNode next = new FakeNode()) {
      String address = "--address=https://" + expired.address();
      assertThat(cli.run("nodes", ca, address).err()).contains("its certificate has expired");
      assertThat(cli.run("nodes", ca, address + ",http://" + next.address()).code()).isZero();
    }
  }

  private FakeNode nodeWithTls(String cluster) throws Exception {
    Path files = directory.resolve(cluster);
    cli.run("ca", "init", "--dir=" + files);
    cli.run("ca", "issue", "--role=member", "--dir=" + files);
    return nodeWithTls(files);
  }

  private FakeNode nodeWithTls(Path files) throws Exception {
    SSLContext tls = SSLContext.getInstance("TLS");
    KeyStore store = KeyStore.getInstance("JKS");
    store.load(null, null);
    byte[] key =
        Base64.getMimeDecoder()
            .decode(Files.readString(files.resolve("node-key.pem")).replaceAll("-----.*", ""));
    try (InputStream pem = Files.newInputStream(files.resolve("node.pem"))) {
      Certificate[] chain = {CertificateFactory.getInstance("X.509").generateCertificate(pem)};
      store.setKeyEntry(
          "node",
          KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(key)),
          new char[1],
          chain);
    }
    KeyManagerFactory keys = KeyManagerFactory.getInstance("SunX509");
    keys.init(store, new char[1]);
    tls.init(keys.getKeyManagers(), null, null);
    HttpsServer server = HttpsServer.create();
    server.setHttpsConfigurator(new HttpsConfigurator(tls));
    return new FakeNode(server);
  }
}
