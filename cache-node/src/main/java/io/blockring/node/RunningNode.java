package io.blockring.node;

import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.StartException;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node from its start to its stop. It makes the parts, opens the ports and joins the cluster. It
 * closes everything in the reverse order, so that no part outlives one that it needs.
 */
final class RunningNode implements AutoCloseable {
  private static final Logger log = LoggerFactory.getLogger(RunningNode.class);

  /** Members get this time to find each other before the first warm set runs. */
  private static final Duration SETTLING = Duration.ofSeconds(5);

  private final NodeSettings settings;
  private final Closeables closeables = new Closeables();
  private final AtomicBoolean isReady = new AtomicBoolean();
  private final String greeting;

  /** Starts a node. When that fails, it stops what it has started. */
  RunningNode(NodeSettings settings) throws StartException {
    this.settings = settings;
    try {
      this.greeting = start();
    } catch (StartException | RuntimeException e) {
      closeables.close();
      throw e;
    }
  }

  /** Returns the greeting. */
  private String start() throws StartException {
    warnOfOpenDoors();
    NodeParts parts = new NodeParts(settings, closeables);
    AdminParts admin = new AdminParts(parts);

    parts.liveVolumes.start();
    admin.history.start();

    MemberAddress address = new Ports(parts, admin).open(isReady);
    admin.sampler.start();

    parts.cluster.start(LocalWeight.of(settings, parts.store), settings.node().zone(), address);
    parts.metadata.start();
    parts.mirrors.start();
    parts.warmups.start(SETTLING, parts.background);
    parts.imports.start();
    closeables.add(parts.handoff).start();

    warnOfNoVolume(parts);
    isReady.set(true);
    return greeting(parts, address);
  }

  /** Says in one line where this node listens. */
  String greeting() {
    return greeting;
  }

  private String greeting(NodeParts parts, MemberAddress address) {
    String url = parts.security.scheme() + "://" + address.host();
    return "node %s of cluster %s is up: S3 %s:%d, blocks %d, control %d, admin %s:%d"
        .formatted(
            parts.nodeId,
            settings.cluster().name(),
            url,
            address.s3Port(),
            address.blockPort(),
            address.controlPort(),
            url,
            address.adminPort());
  }

  private void warnOfOpenDoors() {
    if (!settings.ports().isLoopback() && settings.security().insecure()) {
      log.warn(
          "--insecure: anyone who reaches {} may do what the ports can do without credentials",
          settings.ports().host());
    }
  }

  private static void warnOfNoVolume(NodeParts parts) {
    if (parts.declaredVolumes.withDeclared().volumes().isEmpty()) {
      log.warn(
          "this node has no volume yet, so it serves no files: start it with"
              + " --volumes.NAME.origin.url=s3://BUCKET, or declare a volume for the whole cluster"
              + " with `cachectl apply -f FILE`");
    }
  }

  /** Stops serving, and then releases the disks. */
  @Override
  public void close() {
    closeables.close();
  }
}
