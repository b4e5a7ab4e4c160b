package io.blockring.node;

import io.blockring.node.admin.http.AdminAccess;
import io.blockring.node.admin.http.AdminServer;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.metrics.ClusterMeters;
import io.blockring.node.admin.metrics.EdgeMeters;
import io.blockring.node.admin.metrics.Metrics;
import io.blockring.node.admin.metrics.PeerMeters;
import io.blockring.node.admin.why.ReadSampler;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.config.LimitSettings.Pool;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.StartException;
import io.blockring.node.config.security.NodeSecurity;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.read.NodeBlocks;
import io.blockring.node.read.NodeNamespace;
import io.blockring.node.serve.blocks.BlockPort;
import io.blockring.node.serve.blocks.BlockPortSettings;
import io.blockring.node.serve.control.BlockService;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.ControlService;
import io.blockring.node.serve.control.DoctorService;
import io.blockring.node.serve.control.ListingService;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.node.serve.s3.Buckets;
import io.blockring.node.serve.s3.S3Endpoint;
import io.blockring.node.serve.s3.S3Settings;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.write.Writes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Opens the ports of a node, each with what answers there and its metrics.
 *
 * @param closeables gets each server before it starts
 */
record Listeners(
    NodeSettings settings,
    Metrics metrics,
    Closeables closeables,
    ReadHealth health,
    ReadSampler sampler) {

  /** Returns the port it got, as the others do. This node itself is answered without it. */
  int startControl(
      PeerAdmission admission,
      MemberClient control,
      ControlService calls,
      BlockService blocks,
      ListingService listings,
      DoctorService doctor)
      throws StartException {
    control.answerSelf(calls, blocks, listings, doctor);
    ControlServer server =
        closeables.add(
            new ControlServer(
                settings.ports().host(),
                settings.ports().control(),
                admission,
                ControlServer.Limits.of(settings.limits().connections()),
                calls,
                blocks,
                listings,
                doctor));
    health.watch("control", server.eventLoops());
    sampler.watch(calls::traces);
    ClusterMeters.bindControl(metrics, server);
    return server.start();
  }

  int startBlockPort(PeerAdmission admission, NodeBlocks blocks, Cluster cluster)
      throws StartException {
    BlockPort port =
        closeables.add(
            new BlockPort(
                BlockPortSettings.sizedFor(
                    threads(Pool.BLOCK_LOOPS),
                    threads(Pool.VERIFIERS),
                    settings.limits().connections(),
                    hostNames()),
                admission,
                blocks,
                () -> cluster.view().ring().fingerprint(),
                ring -> cluster.mergeSoon()));
    health.watch("block", port.eventLoops());
    sampler.watch(port::traces);
    PeerMeters.bindPort(metrics, port.counters());
    try {
      return port.bind(settings.ports().host(), settings.ports().blocks());
    } catch (IOException e) {
      throw StartException.port(
          "block port", "ports.blocks", settings.ports().host(), settings.ports().blocks(), e);
    }
  }

  /** An endpoint that does not listen yet. */
  S3Endpoint s3(
      NodeSecurity security, NodeNamespace namespace, VolumeTable volumes, Writes writes) {
    S3Settings s3 =
        new S3Settings(
            security.keys(),
            settings.security().insecure(),
            settings.s3().domain(),
            settings.s3().region(),
            hostNames().withDomain(settings.s3().domain()),
            S3Settings.Limits.of(threads(Pool.S3_LOOPS)));
    S3Endpoint endpoint =
        closeables.add(new S3Endpoint(s3, security.tls(), namespace, Buckets.of(volumes), writes));
    EdgeMeters.bindS3(metrics, endpoint.counters());
    return endpoint;
  }

  int startS3(S3Endpoint endpoint) throws StartException {
    try {
      int port = endpoint.listen(settings.ports().host(), settings.ports().s3());
      health.watch("S3", endpoint.eventLoops());
      sampler.watch(endpoint::traces);
      return port;
    } catch (IOException e) {
      throw StartException.port(
          "S3 endpoint", "ports.s3", settings.ports().host(), settings.ports().s3(), e);
    }
  }

  int startAdmin(NodeSecurity security, List<Route> api) throws StartException {

    AdminAccess access =
        new AdminAccess(security.keys(), settings.security().openMetrics(), hostNames());
    AdminServer admin =
        new AdminServer(
            settings.ports().host(),
            settings.ports().admin(),
            security.tls(),
            access,
            api,
            metrics::scrape);
    closeables.add(admin);
    EdgeMeters.bindAdmin(metrics, admin.limits());
    try {
      health.start();
      return admin.start(health);
    } catch (IOException e) {
      throw StartException.port(
          "admin port", "ports.admin", settings.ports().host(), settings.ports().admin(), e);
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
