package io.blockring.cachectl;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.sun.net.httpserver.Filter;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.yaml.snakeyaml.Yaml;

/**
 * A node that answers with the examples of {@code docs/reference/openapi.yaml}, which the real
 * server is tested to give, unless a test says otherwise.
 */
final class FakeNode implements AutoCloseable {
  private static final Map<String, String> EXAMPLES = examples();

  /**
   * @param promised content-length; more than the body has makes the connection break off
   */
  record Reply(int status, byte[] body, long promised) {
    static Reply json(String body) {
      return of(200, body.getBytes(StandardCharsets.UTF_8));
    }

    static Reply of(int status, byte[] body) {
      return new Reply(status, body, body.length);
    }

    static Reply error(int status, String code) {
      String error =
          "{\"error\":{\"code\":\""
              + code
              + "\",\"message\":\"because of 42\",\"traceId\":\"f00d\"}}";
      return of(status, error.getBytes(StandardCharsets.UTF_8));
    }
  }

  private final HttpServer server;
  private final Map<String, Deque<Reply>> scripted = new HashMap<>();

  /** {@code METHOD target body}, in the order of arrival. */
  final List<String> requests = Collections.synchronizedList(new ArrayList<>());

  /** The header {@code authorization} of each request; null where it had none. */
  final List<String> authorizations = Collections.synchronizedList(new ArrayList<>());

  FakeNode() throws IOException {
    this(HttpServer.create());
  }

  FakeNode(HttpServer unbound) throws IOException {
    server = unbound;
    server.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server
        .createContext("/", this::answer)
        .getFilters()
        .add(
            Filter.beforeHandler(
                "notes the token",
                asked -> authorizations.add(asked.getRequestHeaders().getFirst("authorization"))));
    server.start();
  }

  private static Map<String, String> examples() {
    Object file;
    try {
      file = new Yaml().load(Files.readString(Path.of("../docs/reference/openapi.yaml")));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Map<String, String> examples = new HashMap<>();
    for (var methods : at(file, "paths").entrySet()) {
      String path =
          methods
              .getKey()
              .toString()
              .replace("{volume}", "models")
              .replace("imports/{id}", "imports/i-1")
              .replace("{id}", "w-1")
              .replace("{name}", "sd");
      for (var method : at(methods.getValue()).entrySet()) {
        Object success = at(method.getValue(), "responses").values().iterator().next();
        Object example = at(success, "content", "application/json").get("example");
        if (example != null) {
          examples.put(
              method.getKey().toString().toUpperCase(Locale.ROOT) + " " + path, json(example));
        }
      }
    }
    return examples;
  }

  /** Returns the map below these keys; an empty one when there is none. */
  private static Map<?, ?> at(Object yaml, String... keys) {
    Map<?, ?> map = (Map<?, ?>) yaml;
    for (String key : keys) {
      map = map.get(key) instanceof Map<?, ?> inner ? inner : Map.of();
    }
    return map;
  }

  /** Tests change the examples as text, and expect one space after each colon. */
  private static String json(Object yaml) {
    return switch (yaml) {
      case Map<?, ?> map ->
          map.entrySet().stream()
              .map(field -> json(field.getKey()) + ": " + json(field.getValue()))
              .collect(Collectors.joining(", ", "{", "}"));
      case List<?> list ->
          list.stream().map(FakeNode::json).collect(Collectors.joining(", ", "[", "]"));
      case String text ->
          '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
      case null, default -> String.valueOf(yaml);
    };
  }

  String example(String methodAndPath) {
    String example = EXAMPLES.get(methodAndPath);
    if (example == null) {
      throw new IllegalArgumentException(methodAndPath + " is none of " + EXAMPLES.keySet());
    }
    return example;
  }

  /** The next answers of one endpoint; the last one stays. */
  void script(String methodAndPath, Reply... replies) {
    scripted.put(methodAndPath, new ArrayDeque<>(List.of(replies)));
  }

  String address() {
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  private void answer(HttpExchange exchange) throws IOException {
    String body = new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
    String method = exchange.getRequestMethod();
    requests.add((method + " " + exchange.getRequestURI() + " " + body).strip());
    String path = exchange.getRequestURI().getRawPath();
    Reply reply = next(method + " " + path);
    exchange.sendResponseHeaders(reply.status(), reply.promised() == 0 ? -1 : reply.promised());
    exchange.getResponseBody().write(reply.body());
    exchange.close();
  }

  private synchronized Reply next(String methodAndPath) {
    Deque<Reply> replies = scripted.get(methodAndPath);
    if (replies != null) {
      return replies.size() > 1 ? replies.removeFirst() : replies.getFirst();
    }
    String generic = methodAndPath.replaceFirst("/nodes/[^/]+/", "/nodes/{node}/");
    String example = EXAMPLES.get(generic);
    return example == null ? Reply.error(404, "not_found") : Reply.json(example);
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
