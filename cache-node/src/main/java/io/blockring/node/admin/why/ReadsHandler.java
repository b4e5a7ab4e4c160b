package io.blockring.node.admin.why;

import io.blockring.client.read.Namespace;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.wire.v1.ReadReport;
import io.blockring.wire.v1.ReadsQuery;
import io.blockring.wire.v1.StatsRequest;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;

/** The endpoint behind {@code cachectl why} and {@code cachectl top}. */
public record ReadsHandler(Gatherer gatherer, Namespace namespace) {
  /** This is longer than for other stats, because it is the slow node that has the answer. */
  static final Duration TIMEOUT = Duration.ofSeconds(2);

  /** Reads that ended longer ago get a window of their own. */
  private static final long RECENT_MILLIS = 1_000;

  public List<Route> routes() {
    return List.of(Route.of("GET", "reads", this::reads, "path", "client"));
  }

  private ReadReport reads(Call call) throws OperationException, InterruptedException {
    String path = call.parameter("path", "");
    ReadsQuery.Builder query =
        ReadsQuery.newBuilder().setClient(address(call.parameter("client", "")));
    if (!path.isEmpty()) {
      VolumePath wanted = VolumePath.of(namespace, call.asker(), "path", path);
      query.setVolume(wanted.volume().name()).setKey(wanted.key());
      // The samplers should see a read that ended a moment ago.
      Thread.sleep(2 * Window.TICK_MILLIS);
    }
    long now = System.currentTimeMillis();
    Gatherer.Gathered gathered = gather(query, now);
    long lastRead =
        gathered.byNode().values().stream()
            .mapToLong(stats -> stats.getReads().getLastReadEpochMillis())
            .max()
            .orElse(0);
    if (path.isEmpty() || lastRead == 0 || now - lastRead < RECENT_MILLIS) {
      return Reports.of(path, gathered, 0);
    }
    return Reports.of(path, gather(query, lastRead + Window.TICK_MILLIS), now - lastRead);
  }

  private Gatherer.Gathered gather(ReadsQuery.Builder query, long untilMillis)
      throws InterruptedException {
    query.setUntilEpochMillis(untilMillis).setNowEpochMillis(System.currentTimeMillis());
    return gatherer.gather(
        StatsRequest.newBuilder().setReads(query).setWindowMillis((int) Window.MILLIS).build(),
        TIMEOUT);
  }

  /** Spells an address as the nodes do. */
  private static String address(String client) throws OperationException {
    try {
      return client.isEmpty() ? "" : ReadTrace.Reader.at(InetAddress.ofLiteral(client)).id();
    } catch (IllegalArgumentException e) {
      throw OperationException.badInput("client", client, "an IP address without a port");
    }
  }
}
