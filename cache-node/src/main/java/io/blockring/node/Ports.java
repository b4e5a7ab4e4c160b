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
import io.blockring.node.serve.blocks.BlockPortSettings;
import io.blockring.node.serve.control.AuditService;
import io.blockring.node.serve.control.BlockService;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.ControlService;
import io.blockring.node.serve.control.DoctorService;
import io.blockring.node.serve.control.MountService;
import io.blockring.node.serve.control.NamesService;
import io.blockring.node.serve.control.WriteEndService;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.LibraryLogs;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.node.serve.hub.HubEndpoint;
import io.blockring.node.serve.hub.Repositories;
import io.blockring.node.serve.s3.Buckets;
import io.blockring.node.serve.s3.S3Endpoint;
import io.blockring.node.serve.s3.S3Settings;
import io.blockring.node.write.WriteService;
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
    int s3Port = openS3(s3);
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
        new ControlService(
            settings.cluster().name(),
            node.cluster,
            node.volumes,
            admin.stats::stats,
            node.warmups::checkGate);
    NamesService names = new NamesService(node.volumes, node.metadata);
    BindableService[] services = {
      control,
      names,
      new BlockService(
          node.volumes,
          node.metadata,
          node.store,
          node.fills,
          node.memory,
          node.takeover(),
          node.background),
      new MountService(admin::take),
      new WriteEndService(node.writes.uploads(), node.pendingBlocks),
      new AuditService(node.audit::search),
      new DoctorService(admin.checks()::examine)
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

  private int openBlocks() throws StartException {
    BlockPortSettings limits =
        BlockPortSettings.sizedFor(
            threads(Pool.BLOCK_LOOPS), settings.limits().connections(), hostNames());

    BlockPort port =
        node.closing(
            new BlockPort(
                limits,
                node.security.admission(),
                node.blocks,
                new WriteService(
                        node.writes, node.pendingBlocks, node.volumes, node.security.keys())
                    ::write,
                () -> node.cluster.view().ring().fingerprint(),
                _ -> node.cluster.mergeSoon()));
    admin.watch(port.connectionLimit(), port.pools());
    health.watch("block", port.eventLoops());
    admin.sampler.watch(port::traces);
    NodeMeters.blockPort(node.metrics, port.counters());
    try {
      int number = port.bind(host, settings.ports().blocks());
      port.bindLocal(LocalSocket.ofHost(), new PeerAddress(settings.advertisedHost(), number));
      return number;
    } catch (IOException e) {
      throw StartException.port("block port", "ports.blocks", host, settings.ports().blocks(), e);
    }
  }

  private S3Endpoint s3() {
    S3Settings s3 =
        new S3Settings(
            node.security.keys(),
            settings.security().insecure(),
            settings.s3().domain(),
            settings.s3().region(),
            hostNames().withDomain(settings.s3().domain()),
            node.cluster::hasMark,
            S3Settings.Limits.of(settings.limits()));
    return new S3Endpoint(
        s3, node.security.tls(), node.namespace, Buckets.of(node.volumes), node.writes);
  }

  private int openS3(S3Endpoint endpoint) throws StartException {
    NodeMeters.s3Port(node.metrics, endpoint.counters());
    admin.watch(endpoint.connectionLimit(), endpoint.pools());
    try {
      int port = endpoint.listen(host, settings.ports().s3());
      health.watch("S3", endpoint.eventLoops());
      admin.sampler.watch(endpoint::traces);
      return port;
    } catch (IOException e) {
      throw StartException.port("S3 endpoint", "ports.s3", host, settings.ports().s3(), e);
    }
  }

  /** Returns null when this node cannot have a volume of a Hub. */
  private @Nullable HubEndpoint openHub() throws StartException {
    if (!Repositories.mayExist(settings)) {
      return null;
    }
    HubEndpoint endpoint =
        node.closing(
            new HubEndpoint(
                S3Settings.Limits.of(settings.limits()),
                node.security.tls(),
                hostNames(),
                node.cluster::hasMark,
                node.repositories,
                node.namespace,
                admin.hub));
    admin.watch(endpoint.connectionLimit(), endpoint.pools());
    try {
      int port = endpoint.listen(host, settings.ports().hub());
      health.watch("Hub", endpoint.eventLoops());
      admin.sampler.watch(endpoint::traces);
      log.info(
          "the Hub endpoint is up: HF_ENDPOINT={}://{}:{}",
          node.security.scheme(),
          settings.advertisedHost(),
          port);
      return endpoint;
    } catch (IOException e) {
      throw StartException.port("Hub endpoint", "ports.hub", host, settings.ports().hub(), e);
    }
  }

  private int openAdmin(List<Route> routes) throws StartException {
    int port = settings.ports().admin();
    AdminAccess access =
        new AdminAccess(node.security.keys(), settings.security().openMetrics(), hostNames());
    AdminServer server =
        node.closing(
            new AdminServer(
                host,
                port,
                node.security.tls(),
                access,
                routes,
                node.metrics::scrape,
                node.audit::add));
    admin.watch(server.connectionLimit(), server.pools());
    try {
      health.start();
      return server.start(health);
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
