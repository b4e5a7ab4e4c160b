package io.blockring.node.config.security;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.TlsProbe;
import io.blockring.client.cluster.TokenNegotiator;
import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.credentials.TokenHandshake;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Page;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Digest;
import io.blockring.client.peer.PeerAddress;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.ReadScope;
import io.blockring.node.TestedNode;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.DoctorGrpc;
import io.blockring.wire.v1.MemberRecord;
import io.blockring.wire.v1.MountsGrpc;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Topology;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

/** A reader and a stranger try to pass for a member of a running node, with tokens and with TLS. */
@Timeout(240)
class RolesTest {
  private static final String HOST = "127.0.0.1";
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final Instant TOMORROW = Instant.now().plus(Duration.ofDays(1));
  private static final String NEEDS_MEMBER = "needs the role member";

  private record Secured(TestedNode node, PeerCredentials member, PeerCredentials reader) {}

  @TempDir private static Path folder;
  private static TokenAuthority tokens;
  private static CertificateAuthority authority;
  private static Secured byToken;
  private static Secured byCertificate;

  @BeforeAll
  static void start() throws Exception {
    Files.writeString(Files.createDirectory(folder.resolve("bucket")).resolve("model"), "true");
    Files.createDirectories(folder.resolve("token/state"));
    String volume = "--volumes.models.origin.url=file://" + folder.resolve("bucket");
    tokens = new TokenAuthority(folder);
    Path token = tokens.init();
    byToken =
        new Secured(
            new TestedNode(
                folder.resolve("token"),
                volume,
                "--security.cluster.tokenFile=" + token,
                "--security.hostNames=balancer:443"),
            PeerCredentials.ofToken(token),
            PeerCredentials.ofToken(tokens.issueReader("reader", TOMORROW)));

    authority = new CertificateAuthority(folder);
    Path ca = authority.init(TOMORROW.plusSeconds(60));
    Path member = authority.issue(Role.MEMBER, "node", List.of(), TOMORROW);
    // Only the role counts, and not the name.
    authority.issue(Role.READER, "member", List.of(), TOMORROW);
    byCertificate =
        new Secured(
            new TestedNode(
                folder.resolve("tls"),
                volume,
                "--security.mtls.certificate=" + member,
                "--security.mtls.key=" + authority.key("node"),
                "--security.mtls.ca=" + ca),
            certified("node"),
            certified("member"));
  }

  private static PeerCredentials certified(String name) throws IOException {
    return PeerCredentials.ofCertificate(
        authority.certificate(name), authority.key(name), authority.certificate("ca"));
  }

  @AfterAll
  static void stop() {
    modes().forEach(mode -> mode.node.close());
  }

  static List<Secured> modes() {
    return List.of(byToken, byCertificate);
  }

  @ParameterizedTest
  @MethodSource("modes")
  void a_reader_cannot_write_itself_into_the_ring(Secured mode) throws Exception {
    MemberRecord body =
        MemberRecord.newBuilder()
            .setWeight(1_000_000)
            .setHost(HOST)
            .setBlockPort(1)
            .setControlPort(2)
            .setS3Port(3)
            .setAdminPort(4)
            .build();
    StateExchange.Builder attack =
        StateExchange.newBuilder().setCluster("blockring").setFromMember("evil");
    attack
        .addRecordsBuilder()
        .setBody(body.toByteString())
        .getStampBuilder()
        .setKind("member")
        .setId("evil")
        .setVersion(1)
        .setAuthor("evil");

    try (MemberClient reader = new MemberClient(mode.reader, ControlClient.SILENCE)) {
      assertThatThrownBy(() -> reader.exchange(mode.node.control(), attack.build(), DEADLINE))
          .hasMessageContaining(NEEDS_MEMBER);
      assertThat(
              reader
                  .topology(mode.node.control(), Topology.getDefaultInstance(), DEADLINE)
                  .getMembersCount())
          .isOne();
    }
  }

  @ParameterizedTest
  @MethodSource("modes")
  void a_reader_may_call_five_methods_and_no_other(Secured mode) {
    assertThat(allowedMethods(mode.node, mode.reader))
        .containsExactlyInAnyOrder("GetTopology", "GetPages", "AwaitRevocations", "List", "Report");
    assertThat(allowedMethods(mode.node, mode.member))
        .contains(
            "ExchangeState",
            "OfferBlocks",
            "OfferPages",
            "FetchFirst",
            "MarkWrite",
            "GetVote",
            "Fence");
  }

  @Test
  void a_client_can_tell_refused_credentials_from_a_node_that_is_away(@TempDir Path other)
      throws Exception {
    PeerCredentials token = PeerCredentials.ofToken(new TokenAuthority(other).init());
    CertificateAuthority foreign = new CertificateAuthority(other);
    Path ca = foreign.init(TOMORROW.plusSeconds(60));
    PeerCredentials certificate =
        PeerCredentials.ofCertificate(
            foreign.issue(Role.READER, "r", List.of(), TOMORROW), foreign.key("r"), ca);
    for (PeerCredentials wrong : List.of(PeerCredentials.none(), token, certificate)) {
      assertThat(failure(wrong, new ControlAddress(HOST, 1)).isAboutCredentials()).isFalse();
      assertThat(failure(wrong, byToken.node.control()).isAboutCredentials()).isTrue();
    }
    assertThat(failure(certificate, byCertificate.node.control()).isAboutCredentials()).isTrue();
    assertThat(TlsProbe.speaksTls(byCertificate.node.control(), DEADLINE)).isTrue();
    assertThat(TlsProbe.speaksTls(byToken.node.control(), DEADLINE)).isFalse();
  }

  private static ControlException failure(PeerCredentials credentials, ControlAddress node) {
    try (MemberClient client = new MemberClient(credentials, ControlClient.SILENCE)) {
      return catchThrowableOfType(
          ControlException.class,
          () -> client.topology(node, Topology.getDefaultInstance(), DEADLINE));
    }
  }

  private static List<String> allowedMethods(TestedNode node, PeerCredentials credentials) {
    ChannelCredentials transport =
        credentials instanceof PeerCredentials.Mtls(PeerTls tls)
            ? TlsChannelCredentials.newBuilder()
                .keyManager(tls.identity())
                .trustManager(tls.authority())
                .build()
            : null;
    int port = node.control().port();
    NettyChannelBuilder builder =
        transport == null
            ? NettyChannelBuilder.forAddress(HOST, port)
            : NettyChannelBuilder.forAddress(HOST, port, transport);
    if (credentials instanceof PeerCredentials.Token token) {
      InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
          builder, () -> new TokenNegotiator((_, to) -> token.connect(HOST, to)));
    }
    ManagedChannel channel = builder.proxyDetector(_ -> null).build();
    try {
      return Stream.of(
              ControlGrpc.getServiceDescriptor(),
              BlocksGrpc.getServiceDescriptor(),
              DoctorGrpc.getServiceDescriptor(),
              MountsGrpc.getServiceDescriptor(),
              NamesGrpc.getServiceDescriptor())
          .flatMap(service -> service.getMethods().stream())
          .filter(method -> isAllowed(channel, method))
          .map(method -> requireNonNull(method.getBareMethodName()))
          .toList();
    } finally {
      channel.shutdownNow();
    }
  }

  private static <Q, R> boolean isAllowed(ManagedChannel channel, MethodDescriptor<Q, R> method) {
    Q empty = method.parseRequest(InputStream.nullInputStream());
    Throwable failure =
        catchThrowable(
            () -> ClientCalls.blockingUnaryCall(channel, method, CallOptions.DEFAULT, empty));
    return !String.valueOf(failure).contains(NEEDS_MEMBER);
  }

  @ParameterizedTest
  @MethodSource("modes")
  void a_reader_reads_blocks_and_cannot_ask_for_them_as_a_member(Secured mode) throws Exception {
    String block;
    try (MemberClient control = new MemberClient(mode.reader, DEADLINE)) {
      String volume =
          control
              .topology(mode.node.control(), Topology.getDefaultInstance(), DEADLINE)
              .getVolumes(0)
              .getId();
      PageRequest request =
          PageRequest.newBuilder()
              .setVolumeId(volume)
              .setName("model")
              .setNeed(PageRequest.Need.STAT)
              .build();
      PageReply reply = control.pages(mode.node.control(), request, ReadScope.forReader(60_000));
      Fact fact = requireNonNull(Page.of(reply.getPages(0)).fact("model"));
      block =
          "GET /v1/blocks/%s/0/model HTTP/1.1\r\nx-blockring-identity: %s\r\n"
              .formatted(volume, requireNonNull(fact.details()).identity());
    }
    assertThat(ask(mode.node, mode.reader, block)).startsWith("HTTP/1.1 200").endsWith("true");

    for (String request :
        List.of(
            block + "x-blockring-kind: fill\r\n",
            block + "x-blockring-member: gpu-02\r\n",
            "GET /v1/held/" + "0".repeat(32) + "/0 HTTP/1.1\r\n")) {
      assertThat(ask(mode.node, mode.reader, request)).startsWith("HTTP/1.1 403");
      assertThat(ask(mode.node, mode.member, request)).containsPattern("^HTTP/1.1 (200|404)");
    }
  }

  private static String ask(TestedNode node, PeerCredentials credentials, String request)
      throws Exception {
    int port = node.address.blockPort();
    SocketFactory sockets = SocketFactory.getDefault();
    if (credentials instanceof PeerCredentials.Mtls(PeerTls tls)) {
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(new KeyManager[] {tls.identity()}, new TrustManager[] {tls.authority()}, null);
      sockets = context.getSocketFactory();
    }
    try (Wire wire = new Wire(sockets.createSocket(HOST, port))) {
      if (credentials instanceof PeerCredentials.Token) {
        wire.shake(caller(credentials, HOST, port));
      }
      String status =
          wire.say(request + "host: 127.0.0.1\r\nx-blockring-size: 4\r\nconnection: close\r\n\r");
      return status + wire.in.readAllAsString();
    }
  }

  @Test
  void a_reader_cannot_change_the_role_or_the_expiry_of_its_token() throws Exception {
    Path expired = tokens.issueReader("expired", Instant.ofEpochSecond(1000));
    assertThatThrownBy(() -> shake(PeerCredentials.ofToken(expired)))
        .hasMessageContaining("expired at 1970");
    Files.writeString(expired, Files.readString(expired).replace(":1000:", ":99999999999:"));
    assertThatThrownBy(() -> shake(PeerCredentials.ofToken(expired)))
        .hasMessageContaining("not made with a secret");

    int port = byToken.node.control().port();
    TokenHandshake reader = caller(byToken.reader, HOST, port);
    try (Wire wire = Wire.to(port)) {
      String proof = requireNonNull(reader.answer(wire.say(reader.greeting())));
      assertThat(wire.say(proof.replaceFirst("\\S+", "member"))).startsWith("refused");
    }
  }

  @Test
  void a_members_handshake_that_was_seen_on_the_wire_is_of_no_use() throws Exception {
    for (int port : List.of(byToken.node.control().port(), byToken.node.address.blockPort())) {
      try (Wire member = Wire.to(port);
          Wire thief = Wire.to(port)) {
        List<String> seen = member.shake(caller(byToken.member, HOST, port));
        assertThat(thief.say(seen.getFirst())).doesNotStartWith("refused");
        assertThat(thief.say(seen.getLast())).startsWith("refused");
      }
    }
  }

  /** The impostor has the victim's own reader token, and a real node to ask for signatures. */
  @ParameterizedTest
  @CsvSource({"true,true", "true,false", "false,true", "false,false"})
  void an_impostor_gets_a_greeting_and_nothing_else(boolean isMember, boolean isControl)
      throws Exception {
    PeerCredentials victim = isMember ? byToken.member : byToken.reader;
    int port = byToken.node.control().port();
    try (ServerSocket impostor = new ServerSocket(0, 8, InetAddress.getByName(HOST))) {
      FutureTask<String> outcome =
          new FutureTask<>(() -> dial(victim, isControl, impostor.getLocalPort()));
      Thread.ofVirtual().start(outcome);
      try (Wire caller = new Wire(impostor.accept());
          Wire relay = Wire.to(port);
          Wire own = Wire.to(port)) {
        String greeting = caller.in.readLine();
        assertThat(relay.say(greeting)).contains("is not an address of this node");
        String signature = own.say(greeting.replaceFirst("\\d+$", "" + port));
        assertThat(signature).doesNotStartWith("refused");
        assertThat(caller.say(signature)).as("what the caller sends next").isEmpty();
      }
      assertThat(outcome.get()).contains(TokenHandshake.NOT_A_MEMBER);
    }
  }

  private static String dial(PeerCredentials credentials, boolean isControl, int port)
      throws IOException {
    if (isControl) {
      try (MemberClient client = new MemberClient(credentials, ControlClient.SILENCE)) {
        return String.valueOf(
            catchThrowable(() ->
                client.topology(
                    new ControlAddress(HOST, port), Topology.getDefaultInstance(), DEADLINE)));
      }
    }
    try (PeerClient client = new PeerClient(PeerSettings.of(DEADLINE), credentials, (_, _) -> {})) {
      BlockKey key = new BlockKey(Digest.of("any"), 0);
      return client
          .readHeld(
              new PeerAddress(HOST, port),
              key,
              4,
              new ByteSink.IntoBuffer(ByteBuffer.allocate(4)),
              ReadScope.forReader(60_000))
          .toString();
    }
  }

  @Test
  void a_server_without_a_members_certificate_is_asked_nothing() throws Exception {
    // The authority's own certificate is trusted and has no limit on its use, but it has no role.
    for (PeerCredentials shown : List.of(byCertificate.reader, certified("ca"))) {
      try (ControlServer impostor =
          new ControlServer(HOST, 0, PeerAdmission.of(shown), ControlServer.Limits.of(64))) {
        int port = impostor.start();
        for (PeerCredentials victim : List.of(byCertificate.reader, byCertificate.member)) {
          assertThat(dial(victim, true, port)).contains("UNAVAILABLE");
          // BoringSSL does not even show a certificate whose key may only sign certificates.
          assertThat(dial(victim, false, port))
              .contains(shown.equals(byCertificate.reader) ? "key usage" : "TLS handshake");
        }
      }
    }
  }

  @Test
  void a_node_answers_under_the_name_of_its_load_balancer() throws Exception {
    try (Wire wire = Wire.to(byToken.node.control().port())) {
      TokenHandshake caller = caller(byToken.reader, "balancer", 443);
      wire.shake(caller);
      assertThat(caller.role()).isEqualTo(Role.MEMBER);
    }
  }

  @Test
  void a_second_token_is_accepted_until_its_line_is_removed() throws Exception {
    TokenAuthority next = new TokenAuthority(folder.resolve("next"));
    Path file = folder.resolve("member.token");
    String first = Files.readString(file);
    Files.writeString(file, first + Files.readString(next.init()));
    PeerCredentials reader = PeerCredentials.ofToken(next.issueReader("reader", TOMORROW));
    while (catchThrowable(() -> shake(reader)) != null) {
      Thread.sleep(100);
    }
    shake(byToken.reader);

    Files.writeString(file, first);
    while (!String.valueOf(catchThrowable(() -> shake(reader))).contains("not made with")) {
      Thread.sleep(100);
    }
  }

  @Test
  void a_node_does_not_start_with_a_readers_or_a_short_token() throws IOException {
    String flag = "--security.cluster.tokenFile=";
    Path weak = SecretFile.create(folder.resolve("weak"), "hunter2");
    assertThatThrownBy(() -> new TestedNode(folder.resolve("a"), flag + weak))
        .hasMessageContaining("7 characters, at least 32")
        .hasMessageNotContaining("hunter2");
    assertThatThrownBy(
            () -> new TestedNode(folder.resolve("b"), flag + folder.resolve("reader.token")))
        .hasMessageContaining("is a reader's token");
  }

  @Test
  void other_users_cannot_read_the_state() throws IOException {
    for (String name : List.of("", "lock", "node-id", "cluster-state")) {
      var permissions = Files.getPosixFilePermissions(folder.resolve("token/state/" + name));
      assertThat(PosixFilePermissions.toString(permissions)).as(name).endsWith("------");
    }
  }

  private static TokenHandshake caller(PeerCredentials token, String host, int port) {
    return ((PeerCredentials.Token) token).connect(host, new InetSocketAddress(HOST, port));
  }

  private static void shake(PeerCredentials token) throws IOException {
    int port = byToken.node.address.blockPort();
    try (Wire wire = Wire.to(port)) {
      wire.shake(caller(token, HOST, port));
    }
  }

  private record Wire(Socket socket, BufferedReader in) implements AutoCloseable {
    Wire(Socket socket) throws IOException {
      this(socket, new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII)));
      socket.setSoTimeout((int) DEADLINE.toMillis());
    }

    static Wire to(int port) throws IOException {
      return new Wire(new Socket(HOST, port));
    }

    /** Returns the answer; empty when the other end closes the connection. */
    String say(@Nullable String line) throws IOException {
      socket.getOutputStream().write((line + "\n").getBytes(US_ASCII));
      return Objects.toString(in.readLine(), "");
    }

    /** Returns the lines that the caller sent. */
    List<String> shake(TokenHandshake caller) throws IOException {
      List<String> sent = new ArrayList<>();
      for (String line = caller.greeting(); line != null; line = caller.answer(say(line))) {
        sent.add(line);
      }
      return sent;
    }

    @Override
    public void close() throws IOException {
      socket.close();
    }
  }
}
