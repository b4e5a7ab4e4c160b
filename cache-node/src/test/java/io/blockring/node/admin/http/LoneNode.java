package io.blockring.node.admin.http;

import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.SecretFile;
import io.blockring.node.TestMetadata;
import io.blockring.node.admin.api.BlocksHandler;
import io.blockring.node.admin.api.DeclaredObjects;
import io.blockring.node.admin.api.EmptyCluster;
import io.blockring.node.admin.api.EventsHandler;
import io.blockring.node.admin.api.ListingHandler;
import io.blockring.node.admin.api.NodesHandler;
import io.blockring.node.admin.api.RingHandler;
import io.blockring.node.admin.api.StatusHandler;
import io.blockring.node.admin.api.VolumesHandler;
import io.blockring.node.admin.api.WarmupsHandler;
import io.blockring.node.admin.audit.AuditHandler;
import io.blockring.node.admin.doctor.DoctorHandler;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.admin.stats.UnsavedFiles;
import io.blockring.node.admin.why.ReadsHandler;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Eventually;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.StateAlone;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.cluster.state.RecordKey;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.Settings;
import io.blockring.node.config.SettingsException;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.config.security.EventSecret;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.serve.control.FakeMember;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.volumes.DeclaredVolumes;
import io.blockring.node.volumes.TestVolumes;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.warm.DeclaredWarmSets;
import io.blockring.node.warm.HashChecks;
import io.blockring.node.warm.Imports;
import io.blockring.node.warm.OwnerClient;
import io.blockring.node.warm.StoredWarmSets;
import io.blockring.node.warm.Warmups;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.wire.v1.AuditReport;
import io.blockring.wire.v1.DeclaredObject;
import io.blockring.wire.v1.Examination;
import io.blockring.wire.v1.Finding;
import io.blockring.wire.v1.MemberRecord;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.StatsSample;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

/**
 * The API of node gpu-01, whose parts are real but for the bucket and what it holds. Its cluster
 * has one more member, gpu-03, which never answers.
 */
final class LoneNode implements AutoCloseable {
  static final String EVENT_SECRET = "geheim".repeat(6);

  final FakeNamespace namespace = new FakeNamespace();
  final List<String> questioned = new CopyOnWriteArrayList<>();
  final Imports imports;
  final List<Problem> problems = new CopyOnWriteArrayList<>();
  final Cluster cluster;
  final List<Route> routes;
  private final MemberClient control =
      new MemberClient(PeerCredentials.none(), ControlClient.SILENCE);
  private final Warmups warmups;
  private final MetadataCache metadata;
  private volatile long skippedNanos;
  volatile boolean writesNeedIt;

  LoneNode(Path folder) throws SettingsException, IOException {
    ClusterState clusterState = ClusterState.open(folder.resolve("cluster-state"), "gpu-01");
    MemberRecord silent =
        MemberRecord.newBuilder()
            .setWeight(512)
            .setHost("127.0.0.1")
            .setBlockPort(1)
            .setControlPort(1)
            .setS3Port(1)
            .setAdminPort(1)
            .build();
    clusterState.put(new RecordKey("member", "gpu-03"), silent.toByteString());
    cluster =
        new Cluster(
            new ClusterSettings("test", List.of(), 1, Duration.ofMinutes(10), 12),
            clusterState,
            new StateAlone(),
            control::exchange,
            List::of,
            Duration.ofSeconds(1),
            () -> true,
            () -> System.nanoTime() + skippedNanos,
            System::currentTimeMillis);
    FakeMember self = new FakeMember();
    control.answerSelf(self.names(cluster), self.blocks());
    cluster.start(() -> 1024, "a", new MemberAddress("127.0.0.1", 7071, 7072, 7070, 7073, 0));
    Gatherer gatherer = new Gatherer(() -> cluster.view().members(), control::stats);
    StoredWarmSets sets = new StoredWarmSets(cluster, clusterState);
    warmups = new Warmups(cluster, control, sets, new EmptyCluster());
    NodeSettings own =
        Settings.read(
            List.of(
                "--volumes.own.origin.url=s3://acme-models",
                "--security.declaredOrigins=s3://,file://" + folder),
            Map.of(),
            _ -> {});
    Origin origin =
        Origins.open(
            OriginSettings.at(
                "file://" + Files.createDirectories(folder.resolve("bucket")), "", Map.of()),
            new OriginCounters());
    VolumeTable volumes =
        TestVolumes.table(
            List.of(
                TestVolumes.of(
                    namespace.volumes().getFirst(),
                    Objects.requireNonNull(own.volumes().get("own")),
                    origin)));
    metadata =
        new TestMetadata(cluster, clusterState, control).open(folder.resolve("metadata"), volumes);
    OwnerClient owners =
        new OwnerClient(
            cluster,
            control,
            namespace,
            metadata.listings,
            volumes,
            new HashChecks(
                namespace, volumes, metadata.notes, clusterState, cluster::view, control),
            1,
            null);
    imports = new Imports(metadata.listings, volumes, cluster, clusterState);
    SecretFile.create(folder.resolve("events.secret"), EVENT_SECRET);
    EventsHandler events =
        new EventsHandler(
            EventSecret.open(folder.resolve("events.secret")),
            volumes,
            names -> names.forEach(name -> questioned.add(name.key())));
    RingHandler ring = new RingHandler(cluster, gatherer, 1_000_000_000, _ -> writesNeedIt);
    UnsavedFiles unsaved = new UnsavedFiles(clusterState, System::nanoTime);
    unsaved.add("10.0.4.17", MountReport.newBuilder().setPendingCommits(1).build());
    routes =
        Stream.of(
                List.of(
                    new DoctorHandler(
                            gatherer,
                            (_, _) ->
                                Examination.newBuilder()
                                    .addFindings(Finding.getDefaultInstance())
                                    .build())
                        .route()),
                new StatusHandler(
                        "models",
                        cluster,
                        gatherer,
                        StatsSample::getDefaultInstance,
                        List.of(() -> problems),
                        System.nanoTime())
                    .routes(),
                new NodesHandler(cluster, gatherer, ring).routes(),
                ring.routes(),
                List.of(StatusHandler.forgetting(unsaved), events.route()),
                List.of(
                    new AuditHandler(gatherer, _ -> (_, _) -> AuditReport.getDefaultInstance())
                        .route()),
                new ReadsHandler(gatherer, namespace).routes(),
                new VolumesHandler(cluster, volumes, TestVolumes.mirrors(cluster, clusterState))
                    .routes(),
                List.of(AdminServer.readiness(() -> true)),
                new DeclaredObjects(
                        clusterState,
                        Map.of(
                            DeclaredObject.Kind.VOLUME,
                            new DeclaredVolumes(clusterState, own),
                            DeclaredObject.Kind.WARM_SET,
                            new DeclaredWarmSets(sets)))
                    .routes(),
                new BlocksHandler(cluster, namespace, control, owners, metadata, volumes).routes(),
                new ListingHandler(metadata.listings, imports, namespace, (path, _) -> path)
                    .routes(),
                new WarmupsHandler(warmups, namespace, (path, _) -> path).routes())
            .flatMap(List::stream)
            .toList();
  }

  /** Moves the cluster's clock past the time for which the silent member counts as alive. */
  void awaitAbsence() throws InterruptedException {
    skippedNanos = Duration.ofSeconds(10).toNanos();
    Eventually.within(
        Duration.ofMinutes(1),
        () -> !cluster.view().member("gpu-03").orElseThrow().isAlive(),
        cluster::view);
  }

  /** A server of this API and of more endpoints, open to anyone; not yet started. */
  AdminServer server(Route... more) {
    List<Route> all = new ArrayList<>(routes);
    all.addAll(List.of(more));
    return new AdminServer(
        null,
        new AdminAccess(ApiKeys::none, new HostNames(List.of())),
        all,
        () -> "reads_total 42\n",
        _ -> {});
  }

  @Override
  public void close() {
    imports.close();
    warmups.close();
    metadata.close();
    cluster.close();
    control.close();
  }
}
