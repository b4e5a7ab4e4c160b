package io.blockring.node;

import io.blockring.client.peer.LocalSocket;
import io.blockring.client.peer.PeerAddress;
import io.blockring.node.admin.http.AdminAccess;
import io.blockring.node.admin.http.AdminServer;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.config.LimitSettings.Pool;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.StartException;
import io.blockring.node.serve.blocks.BlockPort;
import io.blockring.node.serve.control.BlockService;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.ControlService;
import io.blockring.node.serve.control.NamesService;
import io.blockring.node.serve.control.Service;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.node.serve.http.LibraryLogs;
import io.blockring.node.serve.http.PortSettings;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.node.serve.hub.HubEndpoint;
import io.blockring.node.serve.hub.Repositories;
import io.blockring.node.serve.s3.Buckets;
import io.blockring.node.serve.s3.S3Endpoint;
import io.blockring.node.serve.s3.S3Settings;
import io.blockring.node.write.WriteService;
import io.blockring.wire.v1.AuditGrpc;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.DoctorGrpc;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.MountReportReply;
import io.blockring.wire.v1.MountsGrpc;
import io.blockring.wire.v1.SentParts;
import io.blockring.wire.v1.WriteEndReply;
import io.blockring.wire.v1.WritesGrpc;
import io.grpc.BindableService;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the ports of a node, each with its handlers and its meters. */
final class Ports {
  private static final Logger log = LoggerFactory.getLogger(Ports.class);

  private final NodeParts node;
  private final AdminParts admin;
  private final NodeSettings settings;
  private final String host;
  private final ReadHealth health;

  Ports(NodeParts node, AdminParts admin) {
    this.node = node;
    this.admin = admin;
    this.settings = node.settings;
    this.host = settings.ports().host();
    this.health = node.closing(new ReadHealth(Thread::startVirtualThread));
  }

  /**
   * Opens all ports, and returns where the other members reach them.
   *
   * @param isReady what {@code /readyz} reports; a stop clears it before the ports close
   */
  MemberAddress open(AtomicBoolean isReady) throws StartException {
    LibraryLogs.limit();
    node.closing((AutoCloseable) node.cluster::leave);
    int controlPort = openControl();
    int blockPort = openBlocks();
    S3Endpoint s3 = node.closing(s3());
    NodeMeters.s3Port(node.metrics, s3.counters());
    int s3Port = listen(s3, "S3", "ports.s3", settings.ports().s3());
    HubEndpoint hub = openHub();
    int adminPort = openAdmin(admin.routes(isReady::get));
    node.closing((AutoCloseable) () -> drainReaders(s3, hub, isReady));
    return new MemberAddress(
        settings.advertisedHost(),
        blockPort,
        controlPort,
        s3Port,
        adminPort,
        settings.cluster().port());
  }

  private int openControl() throws StartException {
    ControlService control =
        new ControlService(node.cluster, node.volumes, admin.stats::stats, node.warmups::checkGate);
    NamesService names = new NamesService(node.volumes, node.metadata);
    var checks = admin.checks();
    var takeover = node.takeover();
    BindableService[] services = {
      control,
      names,
      new BlockService(
              node.volumes,
              node.metadata,
              node.store,
              node.fills,
              node.tiers::awaitCommit,
              node.memory,
              node.background)
          .on(
              BlocksGrpc.getOfferBlocksMethod(),
              offer -> takeover.take(offer.getFromMember(), offer.getBlocksList())),
      new Service(MountsGrpc.SERVICE_NAME).on(MountsGrpc.getReportMethod(), this::report),
      new Service(WritesGrpc.SERVICE_NAME)
          .on(
              WritesGrpc.getTakePartsMethod(),
              name -> SentParts.newBuilder().addAllParts(node.writes.uploads().take(name)).build())
          .on(
              WritesGrpc.getEndWriteMethod(),
              end -> WriteEndReply.newBuilder().setBlocks(node.pendingBlocks.end(end)).build()),
      new Service(AuditGrpc.SERVICE_NAME).on(AuditGrpc.getSearchMethod(), node.audit::search),
      new Service(DoctorGrpc.SERVICE_NAME).on(DoctorGrpc.getExamineMethod(), _ -> checks.examine())
    };

    ControlServer.Limits limits = ControlServer.Limits.of(settings.limits().connections());
    ControlServer server =
        node.closing(
            new ControlServer(
                host, settings.ports().control(), node.security.admission(), limits, services));
    node.control.answerSelf(server.pooled(services));
    admin.watch(server.connectionLimit(), server.pools());
    health.watch("control", server.eventLoops());
    admin.sampler.watch(names::traces);
    NodeMeters.controlPort(node.metrics, server);
    return server.start();
  }

  private MountReportReply report(MountReport report) {
    admin.take(Service.caller(), report);
    return MountReportReply.getDefaultInstance();
  }

  private int listen(HttpPort port, String name, String setting, int number) throws StartException {
    admin.watch(port.connectionLimit(), port.pools());
    health.watch(name, port.eventLoops());
    admin.sampler.watch(port::traces);
    try {
      return port.listen(host, number);
    } catch (IOException e) {
      throw StartException.port(name + " port", setting, host, number, e);
    }
  }

  private int openBlocks() throws StartException {
    PortSettings limits =
        PortSettings.ofBlocks(
            threads(Pool.BLOCK_LOOPS), settings.limits().connections(), hostNames());

    var writes =
        new WriteService(node.writes, node.pendingBlocks, node.volumes, node.security.keys());
    BlockPort port =
        node.closing(
            new BlockPort(
                limits,
                node.security.admission(),
                node.blocks,
                writes::write,
                () -> node.cluster.view().ring().fingerprint(),
                _ -> node.cluster.mergeSoon()));
    NodeMeters.blockPort(node.metrics, port.counters());
    int number = listen(port, "block", "ports.blocks", settings.ports().blocks());
    PeerAddress published = new PeerAddress(settings.advertisedHost(), number);
    port.bindLocal(LocalSocket.ofHost(), published, node.store.keepsCopies() ? node.nodeId : "");
    return number;
  }

  private S3Endpoint s3() {
    S3Settings s3 =
        new S3Settings(
            node.security.keys(),
            settings.security().insecure(),
            settings.security().domain(),
            settings.region(),
            node.cluster::hasMark,
            objectPort(hostNames().withDomain(settings.security().domain())));
    return new S3Endpoint(
        s3, node.security.tls(), node.namespace, Buckets.of(node.volumes), node.writes);
  }

  private PortSettings objectPort(HostNames names) {
    return PortSettings.ofObjects(threads(Pool.S3_LOOPS), settings.limits().s3Connections(), names);
  }

  /** Returns null when this node cannot have a volume of a Hub. */
  private @Nullable HubEndpoint openHub() throws StartException {
    if (!Repositories.mayExist(settings)) {
      return null;
    }
    HubEndpoint endpoint =
        node.closing(
            new HubEndpoint(
                objectPort(hostNames()),
                node.security.tls(),
                node.cluster::hasMark,
                node.repositories,
                node.namespace,
                admin.hub));
    int port = listen(endpoint, "Hub", "ports.hub", settings.ports().hub());
    log.info(
        "the Hub endpoint is up: HF_ENDPOINT={}://{}:{}",
        node.security.scheme(),
        settings.advertisedHost(),
        port);
    return endpoint;
  }

  private int openAdmin(List<Route> routes) throws StartException {
    int port = settings.ports().admin();
    AdminAccess access = new AdminAccess(node.security.keys(), hostNames());
    AdminServer server =
        node.closing(
            new AdminServer(
                node.security.tls(), access, routes, node.metrics::scrape, node.audit::add));
    admin.watch(server.connectionLimit(), server.pools());
    try {
      health.start();
      return server.start(host, port, health);
    } catch (IOException e) {
      throw StartException.port("admin port", "ports.admin", host, port, e);
    }
  }

  /** Lets load balancers send the readers elsewhere while all ports still answer. */
  private void drainReaders(S3Endpoint s3, @Nullable HubEndpoint hub, AtomicBoolean isReady)
      throws InterruptedException {
    s3.endKeepAlive();
    if (hub != null) {
      hub.endKeepAlive();
    }
    if (isReady.getAndSet(false)) {
      Duration delay = settings.timeouts().shutdownDelay();
      log.info("not ready any more; serving for {} ms (timeouts.shutdownDelay)", delay.toMillis());
      Thread.sleep(delay);
    }
    long endNanos = System.nanoTime() + settings.timeouts().shutdown().toNanos();
    s3.close(settings.timeouts().shutdown());
    if (hub != null) {
      hub.close(Duration.ofNanos(Math.max(0, endNanos - System.nanoTime())));
    }
  }

  private HostNames hostNames() {
    List<String> names = new ArrayList<>(settings.security().hostNames());
    names.add(settings.advertisedHost());
    return new HostNames(names);
  }

  private int threads(Pool pool) {
    return settings.limits().threads(pool);
  }
}
