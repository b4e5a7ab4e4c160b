package io.blockring.node.admin.metrics;

import io.blockring.client.flow.Permits;
import io.blockring.node.read.Outcomes;
import io.blockring.node.read.Outcomes.Outcome;
import io.blockring.node.serve.http.PortCounters;
import io.blockring.node.serve.s3.S3Code;
import io.blockring.node.write.WriteProgress;
import java.util.Map;
import java.util.function.LongSupplier;

/** Shows the S3 port with its writes, the Hub endpoint, and the pools of all ports. */
public final class EdgeMeters {
  private EdgeMeters() {}

  public static void bindS3(Metrics metrics, PortCounters counters) {
    metrics.counter(NodeMeter.S3_REQUESTS, counters.requests::sum);
    for (S3Code code : S3Code.values()) {
      metrics.counter(
          NodeMeter.S3_ERRORS, counters.errors(code)::sum, code.text(), "" + code.status());
    }
    metrics.gauge(NodeMeter.S3_CONNECTIONS, counters.openConnections::sum);
    metrics.gauge(NodeMeter.S3_IN_FLIGHT, counters.active::sum);

    metrics.counter(NodeMeter.S3_SHED, counters.shedRequests::sum, "request");
    metrics.counter(NodeMeter.S3_SHED, counters.shedConnections::sum, "connection");
    metrics.counter(NodeMeter.S3_BROKEN_OFF, counters.resets::sum, "reset");
    metrics.counter(NodeMeter.S3_BROKEN_OFF, counters.stalledReaders::sum, "stalled");
    metrics.counter(NodeMeter.S3_BROKEN_OFF, counters.disconnects::sum, "disconnect");
  }

  public static Outcomes newHubRequests(Metrics metrics) {
    Outcomes requests = new Outcomes(metrics.histogram(NodeMeter.HUB_SECONDS));
    for (Outcome outcome : Outcome.values()) {
      String label = outcome == Outcome.OK ? "answered" : ReadMeters.label(outcome);
      metrics.counter(NodeMeter.HUB_REQUESTS, () -> requests.count(outcome), label);
    }
    return requests;
  }

  public static WriteProgress.All newWrites(Metrics metrics) {
    return new WriteProgress.All(via -> metrics.histogram(NodeMeter.WRITE_SECONDS, via));
  }

  public static void bindWrites(
      Metrics metrics, WriteProgress.All all, LongSupplier pendingBlocks, LongSupplier uncached) {
    Map.of("mount", all.ofMounts, "s3", all.ofS3)
        .forEach(
            (via, requests) -> {
              for (Outcome outcome : Outcome.values()) {
                metrics.counter(
                    NodeMeter.WRITE_REQUESTS,
                    () -> requests.count(outcome),
                    ReadMeters.label(outcome),
                    via);
              }
              metrics.counter(NodeMeter.WRITE_BYTES, requests.bytes::sum, via);
            });
    metrics.gauge(NodeMeter.WRITE_PENDING_BLOCKS, pendingBlocks::getAsLong);
    metrics.counter(NodeMeter.WRITE_UNCACHED, uncached::getAsLong);
  }

  public static void bindPool(Metrics metrics, Permits pool) {
    metrics.gauge(NodeMeter.POOL_IN_USE, () -> pool.stats().inUse(), pool.name());
    metrics.gauge(NodeMeter.POOL_LIMIT, pool::limit, pool.name());
    metrics.gauge(NodeMeter.POOL_WAITING, () -> pool.stats().waiting(), pool.name());
    metrics.counter(NodeMeter.POOL_REFUSED, () -> pool.stats().refused(), pool.name());
    metrics.counter(NodeMeter.POOL_EVICTED, () -> pool.stats().evicted(), pool.name());
  }

  public static void bindAudit(Metrics metrics, LongSupplier lostLines) {
    metrics.counter(NodeMeter.AUDIT_LOST_LINES, lostLines::getAsLong);
  }
}
