package io.blockring.node.admin.http;

import com.fasterxml.jackson.databind.JsonNode;
import io.blockring.client.flow.Permits;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.serve.http.ReadHealth;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.OperationException.Kind;
import io.blockring.wire.v1.AuditEntry;
import io.vertx.core.Context;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One request and its answer. Only the connection's event loop touches the response and {@link
 * #isAnswered}. So either the handler or the deadline's timer answers, never both.
 */
final class AdminExchange {
  static final String DEADLINE_HEADER = "x-blockring-deadline-millis";

  static final String TRACE_HEADER = "x-blockring-trace-id";

  private static final Logger LOG = LoggerFactory.getLogger(AdminExchange.class);

  private final AdminServer server;
  private final Context eventLoop;
  private final HttpServerRequest request;
  private final HttpServerResponse response;
  private final String traceId = ReadScope.newTraceId();
  private final Buffer body = Buffer.buffer();
  private boolean isAnswered;
  private Permits.@Nullable Permit permit;
  private @Nullable Thread handlerThread;

  /** Call it on the request's event loop. */
  AdminExchange(AdminServer server, HttpServerRequest request) {
    this.server = server;
    this.eventLoop = server.vertx.getOrCreateContext();
    this.request = request;
    this.response = request.response();
  }

  /**
   * Finds the route and the caller's key, reads the body, waits for a turn in the pool of the
   * route's kind, starts the handler.
   */
  void begin(ReadHealth health) {
    if (HttpServers.isBackedUp(request.connection())) {
      HttpServers.reset(request.connection());
      return;
    }
    if ("/healthz".equals(request.path())) {
      String problem = health.problem();
      String text = Objects.requireNonNullElse(problem, "ok") + "\n";
      send(Reply.text(problem == null ? 200 : 503, "text/plain", text));
      return;
    }
    try {
      Found found = find();
      ApiKey asker = server.access.admit(request, found.route);
      if (server.access.needsLogin(request, found.route)
          && found.route.kind() != RequestKind.PROBES
          && !HttpServers.admit(request.connection(), server.connections, asker.name())) {
        throw new OperationException(Kind.BUSY, server.connections.refusal());
      }
      Duration deadline = deadline();
      long deadlineNanos = System.nanoTime() + deadline.toNanos();
      Permits pool = Objects.requireNonNull(server.pools.get(found.route.kind()));
      guard(deadline, pool);
      readBody(() -> run(found, asker, pool, deadlineNanos));
    } catch (OperationException e) {
      ApiKey asker = server.access.keyOf(request);
      if (asker != null) {
        record(asker, Map.of(), Reply.status(e.kind()));
      }
      send(Reply.error(e, traceId));
    }
  }

  /** Records a change. Texts may be secrets, so it takes only a path and numbers from the body. */
  private void record(ApiKey asker, Map<String, String> variables, int status) {
    if (request.method().name().equals("GET") || AdminAccess.EVENTS.equals(request.path())) {
      return;
    }
    String path = "/" + variables.getOrDefault("volume", "");
    StringBuilder detail =
        new StringBuilder(status + " " + request.method() + " " + request.path());
    try {
      for (var field : Call.object("body", body.getBytes()).properties()) {
        JsonNode value = field.getValue().isArray() ? field.getValue().path(0) : field.getValue();
        if (field.getKey().startsWith("path") && value.asText().startsWith("/")) {
          path = value.asText();
        } else if (value.isNumber() || value.isBoolean()) {
          detail.append(" ").append(field.getKey()).append("=").append(value);
        }
      }
    } catch (OperationException e) {
      // The line does without the fields of a malformed body.
    }
    server.audit.accept(
        AuditEntry.newBuilder()
            .setKey(asker.name())
            .setAddress(request.remoteAddress().hostAddress())
            .setAction("admin")
            .setPath(path)
            .setOutcome(status < 300 ? "done" : status < 500 ? "refused" : "failed")
            .setDetail(detail + ", trace " + traceId));
  }

  private record Found(Route route, Map<String, String> variables, Map<String, String> query) {}

  private Found find() throws OperationException {
    TreeSet<String> otherMethods = new TreeSet<>();
    for (Route route : server.routes) {
      Map<String, String> variables = route.match(Objects.requireNonNullElse(request.path(), ""));
      if (variables == null) {
        continue;
      }
      if (route.method().equals(request.method().name())) {
        checkBodyIsJson(route);
        return new Found(route, variables, AdminAccess.isPublic(route) ? Map.of() : query(route));
      }
      otherMethods.add(route.method());
    }
    if (otherMethods.isEmpty()) {
      throw OperationException.notFound("there is no " + request.path() + " here");
    }
    throw new OperationException(
        Kind.METHOD_NOT_ALLOWED,
        request.path() + " takes " + String.join(", ", otherMethods) + ", not " + request.method());
  }

  /** A web page of another site may send a form here, but not this type. */
  private void checkBodyIsJson(Route route) throws OperationException {
    String type = request.getHeader("content-type");
    boolean hasBody = route.method().equals("POST") || route.method().equals("PUT");
    if (hasBody && !isFromSns() && (type == null || !type.startsWith("application/json"))) {
      throw new OperationException(
          Kind.NOT_JSON, "content-type is '" + type + "', but must be application/json");
    }
  }

  /** SNS sends its JSON as text/plain. A page of another site cannot set this header either. */
  private boolean isFromSns() {
    return AdminAccess.EVENTS.equals(request.path())
        && request.getHeader("x-amz-sns-message-type") != null;
  }

  private Map<String, String> query(Route route) throws OperationException {
    Map<String, String> query = new LinkedHashMap<>();
    try {
      for (Map.Entry<String, String> entry : request.params()) {
        Call.onlyKnown("parameter", entry.getKey(), route.parameters());
        if (query.put(entry.getKey(), entry.getValue()) != null) {
          throw OperationException.badInput(
              "parameter " + entry.getKey(), "given twice", "given once");
        }
      }
    } catch (IllegalArgumentException e) {
      throw OperationException.badInput(
          "query", String.valueOf(request.query()), "percent-encoded UTF-8");
    }
    return query;
  }

  private Duration deadline() throws OperationException {
    String millis = request.getHeader(DEADLINE_HEADER);
    if (millis == null) {
      return AdminLimits.DEFAULT_DEADLINE;
    }
    long most = AdminLimits.MAX_DEADLINE.toMillis();
    return Duration.ofMillis(Call.number("header " + DEADLINE_HEADER, millis, 1, most));
  }

  /** Answers and interrupts when the handler does not come to an end by itself. */
  private void guard(Duration deadline, Permits pool) {
    long timer =
        server.vertx.setTimer(
            deadline.toMillis(),
            fired -> {
              String why = "no answer within the deadline of " + deadline.toMillis() + " ms";
              boolean isQueued = permit != null && handlerThread == null;
              Reply late = isQueued ? error(Kind.BUSY, pool.refusal()) : error(Kind.DEADLINE, why);
              if (send(late)) {
                interruptHandler();
              }
            });
    response.endHandler(ended -> server.vertx.cancelTimer(timer));
    response.closeHandler(closed -> interruptHandler());
  }

  private void interruptHandler() {
    if (handlerThread != null) {
      handlerThread.interrupt();
    } else if (permit != null) {
      permit.close();
    }
  }

  private void readBody(Runnable whenWhole) {
    request.handler(part -> {
      if (body.length() + part.length() > AdminLimits.MAX_BODY_BYTES) {
        response.putHeader("connection", "close");
        String why = "the body is longer than " + AdminLimits.MAX_BODY_BYTES + " bytes";
        send(error(Kind.TOO_LARGE, why));
      } else {
        body.appendBuffer(part);
      }
    });
    request.endHandler(ended -> {
      if (!isAnswered) {
        whenWhole.run();
      }
    });
  }

  private void run(Found found, ApiKey asker, Permits pool, long deadlineNanos) {
    Call call =
        new Call(
            found.variables,
            found.query,
            body.getBytes(),
            request.getHeader("range"),
            AdminAccess.eventProof(request, found.route),
            traceId,
            deadlineNanos,
            asker);
    if (AdminAccess.isPublic(found.route)) {
      send(Objects.requireNonNull(replyOf(found.route, call)));
      return;
    }
    Permits.Permit turn =
        pool.request(new Permits.Holder(asker.name(), request.remoteAddress().hostAddress()), 1);
    permit = turn;
    turn.afterWait(() -> eventLoop.runOnContext(now -> start(found, call, turn)));
  }

  /**
   * The port has fewer connections than a pool's queue has room, so only this class ends a wait.
   */
  private void start(Found found, Call call, Permits.Permit turn) {
    if (isAnswered || response.closed()) {
      turn.close();
      return;
    }
    // The kernel preempts a platform thread, so operators' work cannot occupy the readers'
    // carriers.
    boolean isRead = found.route.kind() == RequestKind.OBJECTS;
    Thread.Builder threads = isRead ? Thread.ofVirtual() : Thread.ofPlatform().daemon();
    handlerThread = threads.name("admin-request").start(() -> answer(found.route, turn, call));
  }

  /** Runs on the handler's thread. */
  private void answer(Route route, Permits.Permit turn, Call call) {
    try (turn) {
      Reply reply = replyOf(route, call);
      if (!call.parameter("dry-run", "").equals("true")) {
        // Every change has an answer, unless its handler was interrupted.
        record(call.asker(), call.variables(), reply == null ? 504 : reply.status());
      }
      if (reply != null) {
        eventLoop.runOnContext(now -> send(reply));
      }
    }
  }

  /** Returns null when nothing is left to be sent. */
  private @Nullable Reply replyOf(Route route, Call call) {
    try {
      Object answer = route.handler().answer(call);
      if (answer instanceof Reply.Download bytes) {
        new ObjectStream(this, call.scope(), bytes.response()).send(bytes.namespace());
        return null;
      }
      return answer instanceof Reply reply ? reply : Reply.json(200, answer);
    } catch (OperationException e) {
      boolean isLogin = e.kind() == Kind.UNAUTHORIZED && call.signature() != null;
      return Reply.error(isLogin ? server.access.failedLogin(request, e) : e, traceId);
    } catch (ReadException e) {
      return Reply.error(OperationException.of(e), traceId);
    } catch (InterruptedException e) {
      return null; // The deadline has been answered, or nobody waits any more.
    } catch (Exception e) {
      LOG.error(
          "admin request {} {} failed, trace {}", route.method(), route.template(), traceId, e);
      return error(Kind.INTERNAL, "the node failed; its log has it under this trace id");
    }
  }

  private Reply error(Kind kind, String message) {
    return Reply.error(new OperationException(kind, message), traceId);
  }

  /** Runs on the event loop. It drops every answer but the first. */
  private boolean send(Reply reply) {
    if (!claimAnswer()) {
      return false;
    }
    response.putHeader(TRACE_HEADER, traceId).putHeader("x-content-type-options", "nosniff");
    reply.headers().forEach(response::putHeader);
    if (reply.status() == 401 && isFromSns()) { // SNS sends its password only when challenged.
      response.putHeader("www-authenticate", "Basic realm=\"blockring\"");
    }
    response.setStatusCode(reply.status()).putHeader("content-type", reply.type());
    response.end(Buffer.buffer(reply.body()));
    return true;
  }

  /**
   * Runs on the event loop.
   *
   * @return whether the caller is the one who answers
   */
  boolean claimAnswer() {
    boolean isFirst = !isAnswered && !response.ended() && !response.closed();
    isAnswered = true;
    return isFirst;
  }

  /** Tells the pool, on the handler's thread, whether the request waits for its own client. */
  void noteClient(boolean isSlow) {
    Permits.Permit held = Objects.requireNonNull(permit);
    if (isSlow) {
      held.stalled(() -> HttpServers.reset(request.connection()));
    } else {
      held.resumed();
    }
  }

  HttpServerResponse response() {
    return response;
  }

  Context eventLoop() {
    return eventLoop;
  }
}
