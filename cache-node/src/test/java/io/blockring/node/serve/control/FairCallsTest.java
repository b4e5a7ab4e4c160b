package io.blockring.node.serve.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.TokenNegotiator;
import io.blockring.client.cluster.WireVersion;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.TokenAuthority;
import io.blockring.client.flow.Permits;
import io.blockring.client.read.ReadScope;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.ListReply;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.RevocationRequest;
import io.blockring.wire.v1.Revoked;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.TopologyRequest;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A reader with a good token tries to take the control port from members and other readers. */
@Timeout(120)
@SuppressWarnings("NullAway.Init") // Each test calls start.
class FairCallsTest {
  private static final String HOST = "127.0.0.1";
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final int CALLS = 8;

  @TempDir Path folder;

  private final CompletableFuture<Boolean> origin = new CompletableFuture<>();
  private final AtomicInteger working = new AtomicInteger();
  private final List<AutoCloseable> clients = new ArrayList<>();
  private final CompletableFuture<String> caller = new CompletableFuture<>();
  private int calls = CALLS;
  private TokenAuthority tokens;
  private PeerCredentials member;
  private ControlServer server;
  private ControlAddress address;

  private void start(int connections, Duration stall) throws Exception {
    tokens = new TokenAuthority(folder);
    member = PeerCredentials.ofToken(tokens.init());
    server =
        new ControlServer(
            HOST,
            0,
            PeerAdmission.of(member),
            new ControlServer.Limits(connections, calls, stall),
            new ControlGrpc.ControlImplBase() {
              @Override
              public void getTopology(TopologyRequest request, StreamObserver<Topology> reply) {
                Service.answer(
                    reply,
                    () ->
                        Topology.newBuilder()
                            .setWireVersion(WireVersion.CURRENT)
                            .setFingerprint("x".repeat(1 << 18))
                            .build());
              }
            },
            new Service(NamesGrpc.SERVICE_NAME)
                .on(NamesGrpc.getListMethod(), _ -> ListReply.getDefaultInstance())
                .on(
                    NamesGrpc.getGetPagesMethod(),
                    request -> {
                      caller.complete(
                          CallCheck.IS_READER.get()
                              + " "
                              + ControlService.scope("", "", 0).holder());
                      if (request.getName().equals("slow")) {
                        working.incrementAndGet();
                        origin.join();
                      }
                      return PageReply.getDefaultInstance();
                    })
                .on(
                    NamesGrpc.getAwaitRevocationsMethod(),
                    _ -> {
                      working.incrementAndGet();
                      origin.join();
                      return Revoked.getDefaultInstance();
                    }));
    address = new ControlAddress(HOST, server.start());
  }

  @AfterEach
  void stop() throws Exception {
    origin.complete(true);
    for (AutoCloseable client : clients) {
      client.close();
    }
    server.close();
  }

  private PeerCredentials reader(String name) throws IOException {
    return PeerCredentials.ofToken(tokens.issueReader(name, Instant.now().plusSeconds(3600)));
  }

  private ControlClient client(PeerCredentials credentials) {
    ControlClient client = new ControlClient(credentials, DEADLINE);
    clients.add(client);
    return client;
  }

  /** Opens a connection that takes 1 KiB of each answer until a call asks for its message. */
  private ManagedChannel connect(PeerCredentials credentials) {
    PeerCredentials.Token token = (PeerCredentials.Token) credentials;
    NettyChannelBuilder builder = NettyChannelBuilder.forAddress(HOST, address.port());
    InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
        builder, () -> new TokenNegotiator((_, to) -> token.connect(HOST, to)));
    ManagedChannel channel = builder.proxyDetector(_ -> null).flowControlWindow(1024).build();
    clients.add(channel::shutdownNow);
    return channel;
  }

  /** Sends only the head of a call. gRPC flushes that for a stream of requests. */
  private static <Q, R> ClientCall<Q, R> begin(
      ManagedChannel channel, MethodDescriptor<Q, R> method, List<R> replies) {
    ClientCall<Q, R> call =
        channel.newCall(
            method.toBuilder().setType(MethodDescriptor.MethodType.BIDI_STREAMING).build(),
            CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(R reply) {
            replies.add(reply);
          }
        },
        new Metadata());
    return call;
  }

  private static ClientCall<?, ?> ask(
      ManagedChannel channel, String name, List<PageReply> replies) {
    ClientCall<PageRequest, PageReply> call =
        begin(channel, NamesGrpc.getGetPagesMethod(), replies);
    call.sendMessage(PageRequest.newBuilder().setName(name).build());
    call.halfClose();
    call.request(Integer.MAX_VALUE);
    return call;
  }

  private Permits readers() {
    return server.pools().getFirst();
  }

  private void awaitReaders(int inUse, int waiting) throws InterruptedException {
    Eventually.within(
        DEADLINE,
        () -> readers().stats().inUse() == inUse && readers().stats().waiting() == waiting,
        readers()::stats);
  }

  private void awaitNoConnection() throws InterruptedException {
    ConnectionLimit connections = server.connectionLimit();
    Eventually.within(DEADLINE, () -> connections.open() == 0, connections::open);
  }

  @Test
  void silent_calls_keep_out_neither_members_nor_other_readers_and_their_holder_is_named()
      throws Exception {
    start(16, Duration.ofHours(1));
    ManagedChannel greedy = connect(reader("greedy"));
    for (int i = 0; i < 100; i++) {
      begin(greedy, ControlGrpc.getGetTopologyMethod(), new ArrayList<>());
    }
    awaitReaders(7, 93);

    assertThat(
            client(member)
                .topology(address, Topology.getDefaultInstance(), DEADLINE)
                .getFingerprint())
        .isNotEmpty();
    assertThat(
            client(reader("other"))
                .topology(address, Topology.getDefaultInstance(), DEADLINE)
                .getFingerprint())
        .isNotEmpty();
    Eventually.within(DEADLINE, () -> readers().shortage() != null, readers()::stats);
    assertThat(readers().shortage()).contains("greedy at 127.0.0.1 holds 7 of 8");
  }

  @Test
  void members_have_room_when_readers_have_all_of_theirs() throws Exception {
    start(16, DEADLINE);
    for (String name : List.of("one", "two")) {
      ManagedChannel channel = connect(reader(name));
      for (int i = 0; i < CALLS; i++) {
        ask(channel, "slow", new CopyOnWriteArrayList<>());
      }
    }
    awaitReaders(CALLS, CALLS);

    ControlClient own = client(member);
    assertThat(own.topology(address, Topology.getDefaultInstance(), DEADLINE).getFingerprint())
        .isNotEmpty();
    assertThat(own.pages(address, PageRequest.getDefaultInstance(), ReadScope.forReader(60_000)))
        .isNotNull();
  }

  @Test
  void the_long_polls_of_a_thousand_mounts_take_none_of_the_readers_room() throws Exception {
    calls = 4096;
    start(16, DEADLINE);
    ManagedChannel fleet = connect(reader("fleet"));
    for (int i = 0; i < 1000; i++) {
      var poll = begin(fleet, NamesGrpc.getAwaitRevocationsMethod(), new ArrayList<>());
      poll.sendMessage(RevocationRequest.getDefaultInstance());
      poll.halfClose();
    }
    Eventually.within(DEADLINE, () -> working.get() == 1000, working::get);
    assertThat(readers().stats().inUse()).isZero();

    begin(fleet, NamesGrpc.getListMethod(), new ArrayList<>());
    awaitReaders(4096 / 128, 0); // A listing counts for its large answer.
  }

  @Test
  void members_get_half_of_the_connections_from_readers_who_cannot_take_them_back()
      throws Exception {
    start(4, DEADLINE);
    for (int i = 0; i < 4; i++) {
      client(reader("reader-" + i)).topology(address, Topology.getDefaultInstance(), DEADLINE);
    }
    client(member).topology(address, Topology.getDefaultInstance(), DEADLINE);
    client(member).topology(address, Topology.getDefaultInstance(), DEADLINE);

    assertThatThrownBy(
            () -> client(reader("late")).topology(address, Topology.getDefaultInstance(), DEADLINE))
        .hasMessageContaining("4 connections");
    assertThat(server.connectionLimit().shortage()).contains("the control port is full: reader-");
  }

  @Test
  void a_caller_that_never_sends_its_request_loses_its_connection() throws Exception {
    start(16, Duration.ofSeconds(2));
    stallUntilDisconnected(
        channel -> begin(channel, ControlGrpc.getGetTopologyMethod(), new ArrayList<>()));
  }

  @Test
  void a_caller_that_never_takes_its_answer_loses_its_connection() throws Exception {
    start(16, Duration.ofSeconds(2));
    stallUntilDisconnected(channel -> {
      var call = begin(channel, ControlGrpc.getGetTopologyMethod(), new ArrayList<>());
      call.sendMessage(TopologyRequest.getDefaultInstance());
      call.halfClose();
    });
  }

  /** Tries until the call gets in: on a busy machine the short timeout may end the handshake. */
  private void stallUntilDisconnected(Consumer<ManagedChannel> stall) throws Exception {
    PeerCredentials silent = reader("silent");
    Set<ConnectivityState> alive = Set.of(ConnectivityState.CONNECTING, ConnectivityState.READY);
    while (true) {
      ManagedChannel channel = connect(silent);
      stall.accept(channel);
      Eventually.within(
          DEADLINE,
          () -> readers().stats().inUse() > 0 || !alive.contains(channel.getState(false)),
          readers()::stats);
      if (readers().stats().inUse() > 0) {
        break;
      }
      channel.shutdownNow();
    }
    awaitNoConnection();
    awaitReaders(0, 0);
  }

  @Test
  void a_call_waits_with_keep_alives_behind_work_whose_callers_have_left() throws Exception {
    start(16, DEADLINE);
    ManagedChannel channel = connect(reader("mount"));
    List<ClientCall<?, ?>> slow =
        Stream.<ClientCall<?, ?>>generate(() -> ask(channel, "slow", new ArrayList<>()))
            .limit(7)
            .toList();
    Eventually.within(DEADLINE, () -> working.get() == 7, working::get);
    slow.forEach(call -> call.cancel("left", null));

    List<PageReply> replies = new CopyOnWriteArrayList<>();
    ask(channel, "quick", replies);
    Eventually.within(DEADLINE, () -> replies.size() >= 2, () -> replies);
    assertThat(replies).allMatch(PageReply::getIsWorking);

    origin.complete(true);
    Eventually.within(DEADLINE, () -> !replies.getLast().getIsWorking(), () -> replies);
    awaitReaders(0, 0);
  }

  @Test
  void work_with_keep_alives_knows_its_caller_and_uses_that_share() throws Exception {
    start(16, Duration.ofHours(1));
    ask(connect(reader("alice")), "k", new ArrayList<>());
    assertThat(caller.get()).startsWith("true ").contains("alice");
  }
}
