package io.blockring.node.serve.control;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.cluster.ClusterWatch;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Page;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.peer.TlsEngines;
import io.blockring.client.read.ByteBudget;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.MemoryTier;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Tier;
import io.blockring.client.read.TierName;
import io.blockring.node.TestMetadata;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.StartException;
import io.blockring.node.config.VolumeSettings.Freshness;
import io.blockring.node.config.security.Certificates;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.metadata.FirstBlocks;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.node.read.fill.FakeStore;
import io.blockring.node.read.fill.FillCounters;
import io.blockring.node.read.fill.Fills;
import io.blockring.node.read.fill.FixedTiers;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.OriginSource;
import io.blockring.store.CellChecksums;
import io.blockring.wire.v1.BlockOfferReply;
import io.blockring.wire.v1.BlockOfferReply.Outcome;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.FillRequest;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.KeepBlocksReply;
import io.blockring.wire.v1.KeepBlocksRequest;
import io.blockring.wire.v1.ListRequest;
import io.blockring.wire.v1.OfferedBlock;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.PageRequest.Need;
import io.blockring.wire.v1.StateExchange;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.StatsRequest;
import io.blockring.wire.v1.StatsSample;
import io.blockring.wire.v1.Topology;
import io.blockring.wire.v1.Warmup;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLHandshakeException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.roaringbitmap.RoaringBitmap;

class ControlPortTest {
  private static final Duration DEADLINE = Duration.ofSeconds(60);
  private static final VolumeInfo VOLUME = FakeMember.VOLUME;

  /** Another name of the same bytes. */
  private static final VolumeInfo ALIAS =
      new VolumeInfo("alias", VOLUME.id(), VOLUME.blockBytes(), 1, Duration.ZERO);

  @TempDir Path directory;
  private final FakeOrigin origin = new FakeOrigin();
  private final BucketHealth health =
      new BucketHealth("m", _ -> {}, () -> 0, DEADLINE, Duration.ofHours(1), () -> 0);
  private final VolumeTable volumes =
      TestVolumes.table(
          List.of(
              TestVolumes.of(VOLUME, origin, Freshness.FOREVER, TierName.ORIGIN, null, health),
              TestVolumes.of(ALIAS, origin, Freshness.FOREVER, TierName.ORIGIN, null, health)));
  private final FakeStore store = new FakeStore();
  private final MemoryTier memory = new MemoryTier(1 << 20, 1 << 16);
  private final MemberClient client =
      new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
  private Duration handshakeTimeout = DEADLINE;
  private volatile Consumer<BlockRange> commit = _ -> {};
  private final List<MetadataCache> caches = new ArrayList<>();
  private ClusterState state;
  private Cluster cluster;
  private ControlServer server;
  private ControlAddress address;

  @BeforeEach
  void start() throws Exception {
    ClusterSettings settings = new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(1), 10);
    state = ClusterState.open(directory.resolve("cluster-state"), "gpu-01");
    cluster =
        new Cluster(
            settings,
            state,
            new StateAlone(),
            client::exchange,
            List::of,
            DEADLINE,
            () -> true,
            System::nanoTime,
            System::currentTimeMillis);
    server = newServer(0);
    int port = server.start();
    address = new ControlAddress("127.0.0.1", port);
    cluster.start(() -> 5, "a", new MemberAddress("127.0.0.1", 7071, port, 7070, 7073, 0));
  }

  private ControlServer newServer(int port) {
    return newServer(port, new PeerAdmission.Everyone());
  }

  private ControlServer newServer(int port, PeerAdmission admission) {
    ByteBudget buffers = new ByteBudget(8L * VOLUME.blockBytes(), VOLUME.blockBytes());
    Fills fills =
        new Fills(
            buffers,
            store,
            new FixedTiers(
                List.of(), List.of(new Tier("bucket", new OriginSource(origin, TierName.ORIGIN)))),
            new Fills.Limits(DEADLINE, DEADLINE, DEADLINE),
            new FillCounters(),
            List.of());
    MetadataCache metadata =
        new TestMetadata(cluster, state, client)
            .open(
                directory.resolve("metadata-" + caches.size()),
                volumes,
                new FirstBlocks.Blocks(
                    key -> store.contains(key) || fills.isRunning(key), fills::adopt));
    caches.add(metadata);
    return new ControlServer(
        "127.0.0.1",
        port,
        admission,
        new ControlServer.Limits(4, 8, handshakeTimeout),
        new ControlService(
            cluster,
            volumes,
            request -> stats(Duration.ofMillis(request.getWindowMillis())),
            _ -> Warmup.getDefaultInstance()),
        new NamesService(volumes, metadata),
        new BlockService(
            volumes,
            metadata,
            store,
            fills,
            block -> commit.accept(block),
            memory,
            Thread.ofVirtual().factory()));
  }

  /** One sample whose time is the window; a window of 0 breaks it. */
  private static Stats stats(Duration window) {
    if (window.isZero()) {
      throw new IllegalStateException("broken");
    }
    return Stats.newBuilder()
        .addSamples(StatsSample.newBuilder().setEpochMillis(window.toMillis()))
        .build();
  }

  @AfterEach
  void stop() {
    cluster.close();
    server.close();
    caches.forEach(MetadataCache::close);
    client.close();
  }

  private PeerCredentials ofSecret(String secret) throws IOException {
    Path file = Files.writeString(directory.resolve("secret-" + secret.charAt(0)), secret);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-------"));
    return PeerCredentials.ofToken(file);
  }

  @Test
  void with_a_cluster_secret_only_who_has_it_is_answered() throws Exception {
    PeerCredentials members = ofSecret("0123456789-0123456789-0123456789");
    PeerCredentials strangers = ofSecret("9876543210-9876543210-9876543210");
    try (ControlServer closed = newServer(0, PeerAdmission.of(members))) {
      ControlAddress there = new ControlAddress("127.0.0.1", closed.start());
      try (MemberClient member = new MemberClient(members, ControlClient.SILENCE);
          MemberClient stranger = new MemberClient(strangers, ControlClient.SILENCE)) {
        assertThat(member.topology(there, Topology.getDefaultInstance(), DEADLINE).hasRing())
            .isTrue();
        assertThatThrownBy(() -> client.topology(there, Topology.getDefaultInstance(), DEADLINE))
            .hasMessageContaining("UNAUTHENTICATED: this port needs a token of its cluster");
        assertThatThrownBy(() -> stranger.topology(there, Topology.getDefaultInstance(), DEADLINE))
            .hasMessageContaining("not made with a secret of this cluster");
        assertThatThrownBy(() -> member.topology(address, Topology.getDefaultInstance(), DEADLINE))
            .as("a port without a token")
            .hasMessageContaining("has not proved that it is a member");
        Eventually.within(
            DEADLINE,
            () -> closed.pools().stream().allMatch(pool -> pool.stats().inUse() == 0),
            () -> "calls are running");
      }
    }
  }

  @Test
  void with_certificates_only_who_has_one_of_the_authority_is_answered() throws Exception {
    Certificates ours = new Certificates(directory.resolve("ours"));
    Certificates others = new Certificates(directory.resolve("others"));
    PeerCredentials members =
        PeerCredentials.ofCertificate(ours.issue("node"), ours.key("node"), ours.ca);
    PeerCredentials strangers =
        PeerCredentials.ofCertificate(others.issue("node"), others.key("node"), ours.ca);
    try (ControlServer closed = newServer(0, PeerAdmission.of(members))) {
      ControlAddress there = new ControlAddress("127.0.0.1", closed.start());
      try (MemberClient member = new MemberClient(members, ControlClient.SILENCE);
          MemberClient stranger = new MemberClient(strangers, ControlClient.SILENCE)) {
        assertThat(member.topology(there, Topology.getDefaultInstance(), DEADLINE).hasRing())
            .isTrue();
        for (MemberClient refused : List.of(client, stranger)) {
          assertThatThrownBy(() -> refused.topology(there, Topology.getDefaultInstance(), DEADLINE))
              .isInstanceOfSatisfying(
                  ControlException.class,
                  e -> assertThat(e.kind()).isEqualTo(ControlException.Kind.SILENT));
        }
      }
    }
  }

  @Test
  void with_certificates_tls_is_1_3_and_a_session_ends_after_10_minutes() throws Exception {
    Certificates ours = new Certificates(directory.resolve("ours"));
    PeerTls tls = PeerTls.open(ours.issue("node"), ours.key("node"), ours.ca);
    assertThat(TlsEngines.ofControlPort(tls).sessionTimeout()).isEqualTo(600);
    SSLContext member = SSLContext.getInstance("TLS");
    member.init(new KeyManager[] {tls.identity()}, new TrustManager[] {tls.authority()}, null);
    try (ControlServer closed = newServer(0, new PeerAdmission.ByCertificate(tls))) {
      int port = closed.start();
      handshake(member, port, "TLSv1.3");
      assertThatThrownBy(() -> handshake(member, port, "TLSv1.2"))
          .isInstanceOf(SSLHandshakeException.class)
          .hasMessageContaining("protocol_version");
    }
  }

  private static void handshake(SSLContext context, int port, String protocol) throws IOException {
    try (SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket("127.0.0.1", port)) {
      socket.setSoTimeout((int) DEADLINE.toMillis());
      SSLParameters parameters = socket.getSSLParameters();
      parameters.setProtocols(new String[] {protocol});
      parameters.setApplicationProtocols(new String[] {"h2"});
      socket.setSSLParameters(parameters);
      socket.startHandshake();
    }
  }

  @Test
  @Timeout(120)
  void one_connection_more_than_may_be_open_is_refused_until_another_ends() throws Exception {
    List<MemberClient> clients = new ArrayList<>();
    try (MemberClient late = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      for (int i = 0; i < 4; i++) {
        clients.add(new MemberClient(PeerCredentials.none(), ControlClient.SILENCE));
        clients.getLast().topology(address, Topology.getDefaultInstance(), DEADLINE);
      }
      assertThat(server.connectionLimit().open()).isEqualTo(4);
      assertThatThrownBy(() -> late.topology(address, Topology.getDefaultInstance(), DEADLINE))
          .isInstanceOf(ControlException.class)
          .hasMessageContaining("4 connections");
    } finally {
      clients.forEach(MemberClient::close);
    }
    while (server.connectionLimit().open() > 0) {
      Thread.sleep(20);
    }
    assertThat(client.topology(address, Topology.getDefaultInstance(), DEADLINE).hasRing())
        .isTrue();
  }

  @Test
  void a_connection_that_never_says_a_word_is_closed() throws Exception {
    handshakeTimeout = Duration.ofMillis(200);
    try (ControlServer impatient = newServer(0);
        Socket silent = new Socket("127.0.0.1", impatient.start())) {
      silent.setSoTimeout(20_000);
      assertThat(silent.getInputStream().readAllBytes()).as("all until the end").isNotNull();
    }
  }

  @Test
  void topology_names_members_volumes_and_the_same_ring() throws Exception {
    Topology topology = client.topology(address, Topology.getDefaultInstance(), DEADLINE);

    assertThat(topology.getRingFingerprint()).isEqualTo(cluster.view().ring().fingerprint());
    io.blockring.wire.v1.Member member = topology.getMembers(0);
    assertThat(member.getId()).isEqualTo("gpu-01");
    assertThat(member.getWeight()).isEqualTo(5);
    assertThat(member.getControlPort()).isEqualTo(address.port());
    assertThat(member.getAlive()).isTrue();
    assertThat(topology.getVolumesList())
        .containsExactly(ControlWire.wire(ALIAS), ControlWire.wire(VOLUME));
    assertThat(ClusterWatch.ring(topology).fingerprint()).isEqualTo(topology.getRingFingerprint());
    try (ClusterWatch watch = new ClusterWatch(client, List.of(address), "", null, Duration.ZERO)) {
      assertThat(watch.volumes()).containsExactly(immutable(ALIAS), immutable(VOLUME));
    }
  }

  @Test
  void a_topology_that_the_caller_knows_is_not_sent_again() throws Exception {
    Topology known =
        Topology.newBuilder()
            .setFingerprint(
                client.topology(address, Topology.getDefaultInstance(), DEADLINE).getFingerprint())
            .build();
    assertThat(client.topology(address, known, DEADLINE)).isSameAs(known);

    cluster.edit("gpu-01", its -> its.setIsolated(true).setIsolatedBecause(""));
    assertThat(client.topology(address, known, DEADLINE).getMembers(0).getIsolated()).isTrue();
  }

  @Test
  void the_topology_follows_the_volumes_while_the_view_stays() throws Exception {
    assertThat(client.topology(address, Topology.getDefaultInstance(), DEADLINE).getVolumesCount())
        .isEqualTo(2);

    volumes.put(ALIAS.name(), null);
    assertThat(client.topology(address, Topology.getDefaultInstance(), DEADLINE).getVolumesList())
        .containsExactly(ControlWire.wire(VOLUME));
  }

  private static VolumeInfo immutable(VolumeInfo volume) {
    return new VolumeInfo(
        volume.name(), volume.id(), volume.blockBytes(), volume.replicas(), Freshness.FOREVER);
  }

  @Test
  void a_question_carries_its_need_there_and_the_version_and_a_lease_back() throws Exception {
    origin.put("k", "\"1\"", new byte[7]);
    assertThat(ask(question("k", Need.STAT)).getLeaseMicros()).isPositive();
    ObjectMetadata metadata = Objects.requireNonNull(fact(question("k", Need.STAT)).details());
    assertThat(metadata.identity()).isEqualTo(new Identity(Identity.Kind.ETAG, "\"1\""));
    assertThat(metadata.size()).isEqualTo(7);
    assertThat(origin.heads).as("known after the first question").hasValue(1);
    ask(question("k", Need.STAT).setAnew(true));
    assertThat(origin.heads).hasValue(2);
    assertThat(origin.gets).hasValue(0);

    origin.put("cold", "\"1\"", new byte[7]);
    open("cold");
    assertThat(origin.gets).as("with its first block").hasValue(1);
  }

  @Test
  void offers_and_what_became_of_them_get_through() throws Exception {
    OfferedBlock first =
        ControlWire.offered(version(9 << 20).block(1))
            .setLength(4 << 20)
            .setPlacementHash(-5)
            .setVolume(-7)
            .setPinned(false)
            .build();
    OfferedBlock last =
        ControlWire.offered(version(5 << 20).block(0))
            .setLength(1)
            .setPlacementHash(5)
            .setVolume(7)
            .setPinned(true)
            .build();
    FakeMember member = new FakeMember();
    member.taking =
        (from, blocks) ->
            BlockOfferReply.newBuilder()
                .addOutcomes(Outcome.HAD)
                .addOutcomes(Outcome.MOVED)
                .setReason(from + " offered " + blocks.getLast())
                .build();
    try (ControlServer other = member.server(cluster, 0)) {
      ControlAddress there = new ControlAddress("127.0.0.1", other.start());
      BlockOfferReply answer = client.offer(there, "gpu-02", List.of(first, last), DEADLINE);
      assertThat(answer.getOutcomesList()).containsExactly(Outcome.HAD, Outcome.MOVED);
      assertThat(answer.getReason()).isEqualTo("gpu-02 offered " + last);
    }
  }

  private static Version version(long size) {
    return new Version(
        new ObjectName(VOLUME.id(), "k" + size),
        new Identity(Identity.Kind.ETAG, "\"e\""),
        size,
        VOLUME.blockBytes());
  }

  @Test
  void a_slow_bucket_is_waited_for_beyond_the_silence_that_gives_a_node_up() throws Exception {
    origin.put("slow", "\"1\"", new byte[7]);
    CountDownLatch gate = new CountDownLatch(1);
    origin.gate = gate;
    Thread.ofVirtual()
        .start(() -> {
          // Real time, because what it outlasts is: the caller's timeout with a silent node.
          LockSupport.parkNanos(Duration.ofMillis(3_500).toNanos());
          gate.countDown();
        });
    assertThat(open("slow").size()).isEqualTo(7);
  }

  @Test
  void a_node_that_accepts_and_says_nothing_is_given_up_long_before_the_readers_deadline()
      throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {
      ControlAddress nobody = new ControlAddress("127.0.0.1", silent.getLocalPort());
      ReadScope scope = ReadScope.forReader(60_000);
      ControlException e =
          catchThrowableOfType(
              ControlException.class,
              () -> client.pages(nobody, question("k", Need.READ).build(), scope));
      assertThat(e.kind()).isEqualTo(ControlException.Kind.SILENT);
      assertThat(e).hasMessageContaining("no keep-alive");
      assertThat(scope.remainingMillis()).isGreaterThan(30_000);
    }
  }

  @Test
  void a_caller_whose_time_is_over_says_nothing_about_the_node() throws Exception {
    try (ServerSocket silent = new ServerSocket(0, 8, InetAddress.getByName("127.0.0.1"))) {
      ControlAddress slow = new ControlAddress("127.0.0.1", silent.getLocalPort());
      ReadScope scope = ReadScope.forReader(100);
      ControlException e =
          catchThrowableOfType(
              ControlException.class,
              () -> client.pages(slow, question("k", Need.READ).build(), scope));
      assertThat(e.kind()).isEqualTo(ControlException.Kind.GIVEN_UP);
    }
  }

  @Test
  void what_the_bucket_said_arrives_as_it_was_said() throws Exception {
    assertThat(fact(question("missing", Need.READ)).entry()).as("no such key").isNull();
    origin.refusal = OriginException.Kind.DENIED;
    assertThat(trouble("denied")).hasMessage("scripted DENIED");
    assertThat(trouble("denied").kind()).isEqualTo(OriginException.Kind.DENIED);
    OriginException throttled =
        new OriginException(OriginException.Kind.THROTTLED, "503", Duration.ofSeconds(3), null);
    assertThat(ControlWire.trouble(ControlWire.wire(throttled)).retryAfter())
        .isEqualTo(Duration.ofSeconds(3));
  }

  @Test
  void wrong_requests_are_refused_with_the_reason_and_crashes_are_not_the_callers_fault() {
    ReadScope scope = ReadScope.forReader(5000);
    VolumeId stranger = VolumeId.of("s3://other", "", 4 << 20, "auto");
    ControlException refused =
        catchThrowableOfType(
            ControlException.class,
            () ->
                client.pages(
                    address,
                    question("k", Need.READ).setVolumeId(stranger.toString()).build(),
                    scope));
    assertThat(refused.kind()).isEqualTo(ControlException.Kind.REFUSED);
    assertThat(refused).hasMessageContaining("no volume with id " + stranger);

    ControlException crashed =
        catchThrowableOfType(
            ControlException.class,
            () -> client.stats(address, StatsRequest.getDefaultInstance(), DEADLINE));
    assertThat(crashed.kind()).isEqualTo(ControlException.Kind.UNAVAILABLE);
    assertThat(crashed).hasMessageContaining(address.toString());
  }

  @Test
  void a_volume_is_listed_as_its_bucket_says() throws Exception {
    origin.put("p/a", "\"1\"", new byte[7]);
    origin.put("q", "\"1\"", new byte[7]);
    ListPage page = list("p/", 10);
    assertThat(page.entries()).extracting(ListPage.Entry::name).containsExactly("p/a");
    assertThatThrownBy(() -> list("", 10_001))
        .isInstanceOf(ControlException.class)
        .hasMessageContaining("10001");
    origin.refusal = OriginException.Kind.DENIED;
    assertThatThrownBy(() -> list("", 10)).isInstanceOf(OriginException.class);
  }

  @Test
  void blocks_are_brought_in_kept_and_forgotten() throws Exception {
    ReadScope scope = ReadScope.forReader(20_000);
    origin.put("k", "\"1\"", new byte[VOLUME.blockBytes() + 7]);
    Version version = origin.version(new ObjectName(VOLUME.id(), "k"), VOLUME.blockBytes());

    List<FillResult> filled = Collections.synchronizedList(new ArrayList<>());
    client.fill(address, version, List.of(0), false, scope, filled::add);
    client.fill(address, version, List.of(0), false, scope, filled::add);
    assertThat(filled)
        .containsExactly(
            ControlWire.filled(0, FillResult.Outcome.FETCHED, ""),
            ControlWire.filled(0, FillResult.Outcome.RESIDENT_BEFORE, ""));
    assertThat(client.residency(address, version, DEADLINE).toArray()).containsExactly(0);

    store.setCopy(version.block(0), true);
    assertThat(client.residency(address, version, DEADLINE).toArray()).isEmpty();
    client.fill(address, version, List.of(0), false, scope, filled::add);
    assertThat(store.isCopy(version.block(0))).as("a warm-up makes a copy owned").isFalse();
    assertThat(origin.gets).hasValue(1);

    ManagedChannel channel =
        ManagedChannelBuilder.forAddress(address.host(), address.port()).usePlaintext().build();
    try {
      FillRequest old =
          FillRequest.newBuilder()
              .setVersion(ControlWire.wire(version))
              .addBlocks(0)
              .setTrafficClass(scope.trafficClass().label())
              .build();
      assertThat(BlocksGrpc.newBlockingStub(channel).fill(old).next())
          .as("version 0.3 knows no batch")
          .isEqualTo(ControlWire.filled(0, FillResult.Outcome.RESIDENT_BEFORE, ""));
    } finally {
      channel.shutdownNow();
    }

    RoaringBitmap both = RoaringBitmap.bitmapOf(0, 1);
    KeepBlocksReply kept =
        client.keepBlocks(address, version, both, KeepBlocksRequest.Action.PIN, DEADLINE);
    assertThat(kept.getDone()).isEqualTo(1);
    assertThat(kept.getDoneBytes()).isEqualTo(VOLUME.blockBytes());
    assertThat(kept.getAbsent()).isEqualTo(1);
    assertThatThrownBy(() ->
            client.keepBlocks(address, version, both, KeepBlocksRequest.Action.NONE, DEADLINE))
        .isInstanceOf(ControlException.class)
        .hasMessageContaining("PIN, UNPIN, EVICT");

    client.keepBlocks(address, version, both, KeepBlocksRequest.Action.DEMOTE, DEADLINE);
    assertThat(store.isCopy(version.block(0))).as("a dead block goes first").isTrue();

    assertThat(client.purge(address, List.of(version), scope).getDone()).isEqualTo(1);
    assertThat(client.residency(address, version, DEADLINE).isEmpty()).isTrue();
  }

  @Test
  void an_eviction_right_after_a_save_waits_until_the_blocks_have_their_keys() throws Exception {
    origin.put("k", "\"1\"", new byte[VOLUME.blockBytes() + 7]);
    Version saved = origin.version(new ObjectName(VOLUME.id(), "k"), VOLUME.blockBytes());
    // The first block has arrived long ago, so only the last one is known to await its key.
    commit =
        awaited -> {
          for (int block = 0; block < 2 && awaited.blockIndex() == 1; block++) {
            try (var room = store.reserve(saved.block(block), VOLUME.id(), 0, 7)) {
              Objects.requireNonNull(room)
                  .commit(ByteBuffer.allocate(7), new CellChecksums(7), false)
                  .join();
            }
          }
        };

    KeepBlocksReply evicted =
        client.keepBlocks(
            address, saved, RoaringBitmap.bitmapOf(0, 1), KeepBlocksRequest.Action.EVICT, DEADLINE);

    assertThat(evicted.getDone()).isEqualTo(2);
  }

  @Test
  void a_node_that_has_a_block_only_in_memory_evicts_it_too() throws Exception {
    origin.put("k", "\"1\"", new byte[7]);
    Version version = origin.version(new ObjectName(VOLUME.id(), "k"), VOLUME.blockBytes());
    memory.read(
        new OriginSource(origin, TierName.ORIGIN),
        BlockRange.whole(version, 0),
        new ByteSink.IntoBuffer(ByteBuffer.allocate(7)),
        ReadScope.forReader(20_000));
    assertThat(memory.bytes()).isPositive();

    client.keepBlocks(
        address, version, RoaringBitmap.bitmapOf(0), KeepBlocksRequest.Action.EVICT, DEADLINE);

    assertThat(memory.bytes()).isZero();
  }

  @Test
  void small_objects_are_brought_in_many_at_a_time() throws Exception {
    ReadScope scope = ReadScope.forReader(20_000);
    origin.put("a", "\"e\"", new byte[7]);
    origin.put("b", "\"newer\"", new byte[9]);
    List<Version> listed = Stream.of("a", "b", "gone").map(ControlPortTest::listed).toList();

    List<FillResult> filled = client.fillObjects(address, listed, scope);

    Version newer = origin.version(listed.get(1).name(), VOLUME.blockBytes());
    assertThat(ControlWire.version(filled.get(1).getVersion())).isEqualTo(newer);
    assertThat(filled.get(2).hasVersion()).isFalse();
    assertThat(ControlWire.version(filled.getFirst().getVersion())).isEqualTo(listed.getFirst());
    assertThat(client.heldObjects(address, listed, scope).toArray()).containsExactly(0);
  }

  private static Version listed(String key) {
    Identity etag = new Identity(Identity.Kind.ETAG, "\"e\"");
    return new Version(new ObjectName(VOLUME.id(), key), etag, 7, VOLUME.blockBytes());
  }

  @Test
  void refuses_the_cluster_state_of_another_cluster() {
    StateExchange foreign =
        StateExchange.newBuilder().setCluster("prod").setFromMember("x").build();
    assertThatThrownBy(() -> client.exchange(address, foreign, DEADLINE))
        .isInstanceOf(ControlException.class)
        .hasMessageContaining("this is cluster 'test'")
        .hasMessageContaining("'prod'");
  }

  @Test
  void a_port_in_use_names_port_and_setting() {
    assertThatThrownBy(() -> newServer(address.port()).start())
        .isInstanceOf(StartException.class)
        .hasMessageContaining("127.0.0.1:" + address.port())
        .hasMessageContaining("another process has it")
        .hasMessageContaining("ports.control");
  }

  private static PageRequest.Builder question(String key, Need need) {
    return PageRequest.newBuilder().setVolumeId(VOLUME.id().toString()).setName(key).setNeed(need);
  }

  private PageReply ask(PageRequest.Builder question) throws ControlException {
    return client.pages(address, question.build(), ReadScope.forReader(20_000));
  }

  private Fact fact(PageRequest.Builder question) throws ControlException {
    return Objects.requireNonNull(Page.of(ask(question).getPages(0)).fact(question.getName()));
  }

  private ObjectMetadata open(String key) throws ControlException {
    return Objects.requireNonNull(fact(question(key, Need.READ)).details());
  }

  private OriginException trouble(String key) throws ControlException {
    return ControlWire.trouble(ask(question(key, Need.READ)).getTrouble());
  }

  private ListPage list(String prefix, int maxKeys) throws ControlException, OriginException {
    ListRequest request =
        ListRequest.newBuilder()
            .setVolumeId(VOLUME.id().toString())
            .setPrefix(prefix)
            .setMaxKeys(maxKeys)
            .build();
    return ControlWire.page(client.list(address, request, ReadScope.forReader(20_000)));
  }

  @Test
  void stats_carry_the_window_there_and_the_samples_back() throws Exception {
    StatsRequest request = StatsRequest.newBuilder().setWindowMillis(30_000).build();
    assertThat(client.stats(address, request, DEADLINE).getSamplesList())
        .containsExactly(StatsSample.newBuilder().setEpochMillis(30_000).build());
  }

  @Test
  void an_owner_without_its_bucket_returns_the_last_known_version() throws Exception {
    origin.put("k", "\"1\"", new byte[7]);
    ObjectMetadata known = open("k");
    caches.getFirst().question(List.of(new ObjectName(VOLUME.id(), "k")));
    origin.refusal = OriginException.Kind.UNAVAILABLE;
    assertThat(open("k")).isEqualTo(known);
    assertThat(trouble("never read").kind()).isEqualTo(OriginException.Kind.UNAVAILABLE);
  }
}
