package io.blockring.node.admin.http;

import com.google.common.collect.Maps;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.client.flow.Permits;
import io.blockring.node.serve.http.ConnectionLimit;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.ui.ConsoleFile;
import io.blockring.wire.v1.AuditEntry;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServer;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Serves the admin API on one address. Event loops only move bytes; every request runs on a thread
 * of its own, within the limits of {@link AdminLimits} and {@link RequestKind}. Safe for many
 * threads.
 */
public final class AdminServer implements AutoCloseable {
  private static final long START_SECONDS = 10;
  private static final long STOP_SECONDS = 5;

  /**
   * The console loads from this node only, no other page frames it, and an upgrade shows at once.
   */
  private static final Map<String, String> CONSOLE_HEADERS =
      Map.of(
          "content-security-policy",
              "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
          "x-frame-options", "DENY",
          "referrer-policy", "no-referrer",
          "cross-origin-opener-policy", "same-origin",
          "cache-control", "no-store");

  private final @Nullable TlsIdentity tls;

  // The exchanges use these too.
  final Vertx vertx;
  final AdminAccess access;
  final Consumer<AuditEntry.Builder> audit;
  final List<Route> routes;
  final Map<RequestKind, Permits> pools =
      Maps.toMap(List.of(RequestKind.values()), kind -> new Permits(kind.label, kind.limit));
  final ConnectionLimit connections =
      new ConnectionLimit("admin", AdminLimits.MAX_CONNECTIONS, new LongAdder());

  /**
   * @param tls null for plain HTTP
   * @param access who may ask what
   * @param api the endpoints, besides those for probes
   * @param metrics the text of {@code /metrics}, in Prometheus' format
   */
  public AdminServer(
      @Nullable TlsIdentity tls,
      AdminAccess access,
      List<Route> api,
      Supplier<String> metrics,
      Consumer<AuditEntry.Builder> audit) {
    this.audit = audit;
    this.tls = tls;
    this.access = access;
    this.vertx = HttpServers.start(connections);
    this.routes = new ArrayList<>(api);
    addConsole();
    Route.Handler scrape = _ -> Reply.text(200, "text/plain; version=0.0.4", metrics.get());
    routes.add(new Route("GET", "/metrics", Set.of(), RequestKind.PROBES, scrape));
  }

  /** {@code /readyz}: 200 while the node should get readers, else 503. */
  public static Route readiness(BooleanSupplier isReady) {
    Reply ready = Reply.text(200, "application/json", "{\"ready\":true}");
    Reply notReady = Reply.text(503, "application/json", "{\"ready\":false}");
    return page("/readyz", () -> isReady.getAsBoolean() ? ready : notReady);
  }

  /**
   * Begins to listen.
   *
   * @param port 0 for any free one
   * @param health what {@code /healthz} reports
   * @return the port
   * @throws IOException when the address cannot be listened on; names it and why
   */
  public int start(String host, int port, ReadHealth health) throws IOException {
    HttpServer starting =
        vertx.createHttpServer(HttpServers.options(tls).setHost(host).setPort(port));

    starting.requestHandler(request -> new AdminExchange(this, request).begin(health));
    try {
      starting.listen().await(START_SECONDS, TimeUnit.SECONDS);
    } catch (Exception e) {
      throw new IOException(
          "admin port " + port + " on " + host + " cannot be opened: " + e.getMessage(), e);
    }
    return starting.actualPort();
  }

  /** Returns the pool of each kind of request, for metrics and status. */
  public List<Permits> pools() {
    return List.copyOf(pools.values());
  }

  /** See {@link ConnectionLimit#shortage}. */
  public ConnectionLimit connectionLimit() {
    return connections;
  }

  /** Stops listening and breaks what is under way. Closing twice is harmless. */
  @Override
  public void close() {
    try {
      vertx.close().await(STOP_SECONDS, TimeUnit.SECONDS);
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          "the admin port did not close within " + STOP_SECONDS + " s", e);
    }
  }

  /** The console's files contain no data of the cluster, so they need no token. */
  private void addConsole() {
    for (ConsoleFile file : ConsoleFile.all()) {
      Supplier<Reply> page =
          () -> new Reply(200, file.contentType(), file.bytes(), CONSOLE_HEADERS);
      routes.add(page("/ui/" + file.name(), page));
      if (file.name().equals("index.html")) {
        routes.add(page("/ui/", page));
      }
    }
    Reply there = new Reply(302, "text/plain", new byte[0], Map.of("location", "/ui/"));
    routes.add(page("/", () -> there));
    routes.add(page("/ui", () -> there));
  }

  /** A page takes no turn in any pool: see {@link AdminAccess#isPublic}. */
  private static Route page(String path, Supplier<Reply> reply) {
    return new Route("GET", path, Set.of(), RequestKind.REQUESTS, _ -> reply.get());
  }
}
