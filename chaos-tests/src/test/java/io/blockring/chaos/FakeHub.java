package io.blockring.chaos;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.blockring.client.names.Digest;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLDecoder;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArraySet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A Hub that does what huggingface.co does to its clients: it redirects, pages, gates, throttles
 * and announces Xet. Large files lie behind signed addresses of a second server. It counts all
 * requests.
 */
final class FakeHub implements AutoCloseable {
  /** This token may read every gated and private repository. */
  static final String TOKEN = "hf_" + "a".repeat(34);

  /** The Hub refuses this token, even for a public repository. */
  static final String EXPIRED = "hf_expired";

  private static final int LARGE_BYTES = 1 << 20;
  private static final int PAGE = 3;
  private static final ObjectMapper JSON = new ObjectMapper();
  private static final Pattern API =
      Pattern.compile("/api/(models|datasets)/([^/]+/[^/]+)(?:/([\\w-]+)(?:/(.+))?)?");
  private static final Pattern RESOLVE =
      Pattern.compile("/(api/resolve-cache/)?((?:datasets/)?[^/]+/[^/]+)/resolve/(\\w+)/(.+)");

  enum Visibility {
    PUBLIC,
    GATED,
    PRIVATE
  }

  /** What every request to the Hub meets. */
  enum Weather {
    FINE,
    DOWN,
    SILENT,
    /** A proxy answers 404 to everything. */
    PROXY,
    /** The rate limit is used up for the next minutes. */
    THROTTLED
  }

  /** A file. It repeats its bytes up to its size, so that it may be larger than memory. */
  record File(byte[] bytes, long size, String hash) {
    static File of(byte[] bytes) {
      MessageDigest digest = Digest.algorithm(bytes.length < LARGE_BYTES ? "SHA-1" : "SHA-256");
      if (bytes.length < LARGE_BYTES) {
        digest.update(("blob " + bytes.length + "\0").getBytes(UTF_8));
      }
      return new File(bytes, bytes.length, HexFormat.of().formatHex(digest.digest(bytes)));
    }

    static File of(String text) {
      return of(text.getBytes(UTF_8));
    }

    static File random(int size, long seed) {
      byte[] bytes = new byte[size];
      new Random(seed).nextBytes(bytes);
      return of(bytes);
    }

    boolean isLarge() {
      return size >= LARGE_BYTES;
    }
  }

  private record Repository(Visibility visibility, String main) {}

  final AtomicLong sentBytes = new AtomicLong();
  final AtomicInteger tokensAtCdn = new AtomicInteger();

  /** This many of the next resolves get 429. */
  final AtomicInteger throttled = new AtomicInteger();

  /** The requests for files that came although the Hub had asked for a pause. */
  final AtomicInteger impatient = new AtomicInteger();

  /** Raising this makes all signed addresses expire. */
  final AtomicInteger signature = new AtomicInteger();

  /** These tokens may read every repository. */
  final Set<String> tokens = new CopyOnWriteArraySet<>(Set.of(TOKEN));

  /** The files with these hashes are sent with one wrong byte. */
  final Set<String> damaged = ConcurrentHashMap.newKeySet();

  /** The new names of renamed repositories, by their old ones. */
  final Map<String, String> renamed = new ConcurrentHashMap<>();

  /** The paths of all requests to the API. */
  final Queue<String> asked = new ConcurrentLinkedQueue<>();

  volatile Weather weather = Weather.FINE;

  private final Map<String, Repository> repositories = new ConcurrentHashMap<>();
  private final Map<String, Map<String, File>> commits = new ConcurrentHashMap<>();
  private final Map<String, File> byHash = new ConcurrentHashMap<>();
  private final Map<String, Integer> resolves = new ConcurrentHashMap<>();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer hub = serve(this::answer);
  private final HttpServer cdn = serve(this::download);
  private volatile long pausedUntilNanos = System.nanoTime();

  private interface Handler {
    void handle(HttpExchange exchange) throws IOException, InterruptedException;
  }

  FakeHub() throws IOException {}

  private HttpServer serve(Handler handler) throws IOException {
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 256);
    server.setExecutor(threads);
    server.createContext(
        "/",
        exchange -> {
          try (exchange) {
            switch (weather) {
              case FINE -> handler.handle(exchange);
              case DOWN -> exchange.sendResponseHeaders(503, -1);
              case PROXY -> exchange.sendResponseHeaders(404, -1);
              case THROTTLED -> {
                exchange.getResponseHeaders().set("RateLimit", "\"api\";r=0;t=200");
                json(exchange, 429, Map.of("error", "too many requests"));
              }
              case SILENT -> Thread.sleep(Duration.ofMinutes(1));
            }
          } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
          }
        });
    server.start();
    return server;
  }

  URI endpoint() {
    return URI.create("http://127.0.0.1:" + hub.getAddress().getPort());
  }

  /** Moves the branch {@code main} to a new commit, and returns that. */
  String commit(String repository, Visibility visibility, Map<String, File> files) {
    String commit = File.of(repository + commits.size()).hash();
    files.values().forEach(file -> byHash.put(file.hash(), file));
    commits.put(repository + "@" + commit, new TreeMap<>(files));
    repositories.put(repository, new Repository(visibility, commit));
    return commit;
  }

  /** Returns the number of requests to {@code /resolve/} for each file of a repository. */
  Map<String, Integer> resolves(String repository) {
    return resolves.entrySet().stream()
        .filter(one -> one.getKey().startsWith(repository + "/"))
        .collect(
            Collectors.toMap(
                one -> one.getKey().substring(repository.length() + 1), Map.Entry::getValue));
  }

  private void answer(HttpExchange exchange) throws IOException {
    String path =
        URLDecoder.decode(exchange.getRequestURI().getRawPath().replace("+", "%2B"), UTF_8);
    for (Map.Entry<String, String> name : renamed.entrySet()) {
      if (path.contains(name.getKey())) {
        exchange
            .getResponseHeaders()
            .set(
                "Location",
                exchange.getRequestURI().toString().replace(name.getKey(), name.getValue()));
        exchange.sendResponseHeaders(307, -1);
        return;
      }
    }
    Matcher file = RESOLVE.matcher(path);
    Matcher api = API.matcher(path);
    if (file.matches()) {
      resolve(exchange, file);
      return;
    }
    asked.add(path);
    if (path.equals("/api/whoami-v2")) {
      json(exchange, hasToken(exchange) ? 200 : 401, Map.of("name", "ann"));
    } else if (api.matches()) {
      api(exchange, (api.group(1).equals("datasets") ? "datasets/" : "") + api.group(2), api);
    } else {
      json(exchange, 200, List.of());
    }
  }

  private void api(HttpExchange exchange, String name, Matcher api) throws IOException {
    String verb = Objects.requireNonNullElse(api.group(3), "revision");
    Repository repository = admit(exchange, name, verb.equals("auth-check"));
    if (repository == null) {
      return;
    }
    String revision = Objects.requireNonNullElse(api.group(4), "main");
    String commit = Set.of("main", "refs/pr/1").contains(revision) ? repository.main() : revision;
    Map<String, File> files = commits.get(name + "@" + commit);
    if (files == null) {
      refuse(exchange, 404, "RevisionNotFound");
    } else if (verb.equals("refs")) {
      json(exchange, 200, Map.of("tags", List.of(Map.of("name", "v1", "targetCommit", commit))));
    } else if (verb.equals("commits")) {
      json(exchange, 200, List.of(Map.of("id", commit)));
    } else if (verb.equals("paths-info")) {
      String form =
          URLDecoder.decode(new String(exchange.getRequestBody().readAllBytes(), UTF_8), UTF_8);
      List<String> named = List.of(form.split("&paths="));
      json(
          exchange,
          200,
          files.keySet().stream()
              .filter(named::contains)
              .map(path -> entry(path, requireNonNull(files.get(path)), true, form))
              .toList());
    } else if ("expand=likes".equals(exchange.getRequestURI().getQuery())) {
      json(exchange, 200, Map.of("id", name, "likes", 7));
    } else if (verb.equals("tree")) {
      tree(exchange, files, repository.visibility() == Visibility.PUBLIC || hasToken(exchange));
    } else {
      Object gated = repository.visibility() == Visibility.GATED ? "manual" : false;
      boolean isPrivate = repository.visibility() == Visibility.PRIVATE;
      json(
          exchange,
          200,
          Map.of(
              "id",
              api.group(2),
              "sha",
              commit,
              "gated",
              gated,
              "private",
              isPrivate,
              "pipeline_tag",
              "fill-mask"));
    }
  }

  /** Returns null after a refusal. Everybody may look at a gated repository, but not read it. */
  private @Nullable Repository admit(HttpExchange exchange, String name, boolean reads)
      throws IOException {
    Repository repository = repositories.get(name);
    boolean isAnonymous = !exchange.getRequestHeaders().containsKey("Authorization");
    if (!isAnonymous && exchange.getRequestHeaders().getFirst("Authorization").endsWith(EXPIRED)) {
      json(exchange, 401, Map.of("error", "Invalid credentials in Authorization header"));
      return null;
    }
    if (repository == null
        || (repository.visibility() == Visibility.PRIVATE && !hasToken(exchange))) {
      refuse(exchange, isAnonymous ? 401 : 404, "RepoNotFound");
      return null;
    }
    if (reads && repository.visibility() == Visibility.GATED && !hasToken(exchange)) {
      refuse(exchange, isAnonymous ? 401 : 403, "GatedRepo");
      return null;
    }
    return repository;
  }

  private boolean hasToken(HttpExchange exchange) {
    String given = exchange.getRequestHeaders().getFirst("Authorization");
    return tokens.stream().anyMatch(token -> ("Bearer " + token).equals(given));
  }

  private void tree(HttpExchange exchange, Map<String, File> files, boolean showsHashes)
      throws IOException {
    String query = exchange.getRequestURI().getQuery();
    int from =
        query.contains("cursor=") ? Integer.parseInt(query.replaceFirst(".*cursor=", "")) : 0;
    if (from + PAGE < files.size()) {
      String next =
          endpoint()
              + exchange.getRequestURI().getPath()
              + "?"
              + query.replaceFirst("&cursor=.*", "")
              + "&cursor="
              + (from + PAGE);
      exchange.getResponseHeaders().set("Link", "<" + next + ">; rel=\"next\"");
    }
    List<Object> page =
        new ArrayList<>(List.of(Map.of("type", "directory", "path", "folder", "size", 0)));
    for (Map.Entry<String, File> one : files.entrySet().stream().skip(from).limit(PAGE).toList()) {
      page.add(entry(one.getKey(), one.getValue(), showsHashes, query));
    }
    json(exchange, 200, page);
  }

  private static Object entry(String path, File file, boolean showsHashes, String query) {
    Map<String, Object> entry =
        new HashMap<>(
            Map.of(
                "type",
                "file",
                "path",
                path,
                "size",
                file.size(),
                "oid",
                file.hash().substring(0, 40)));
    if (file.isLarge()) {
      entry.put(
          "lfs", Map.of("oid", showsHashes ? file.hash() : "*".repeat(64), "size", file.size()));
      entry.put("xetHash", "f".repeat(64));
    }
    if (query.contains("expand")) {
      entry.put(
          "lastCommit", Map.of("id", "1", "title", "first", "date", "2025-01-01T00:00:00.000Z"));
    }
    return entry;
  }

  private void resolve(HttpExchange exchange, Matcher asked) throws IOException {
    boolean isRedirected = asked.group(1) != null;
    if (!isRedirected && System.nanoTime() - pausedUntilNanos < 0) {
      impatient.incrementAndGet();
    }
    if (!isRedirected && throttled.getAndUpdate(left -> Math.max(0, left - 1)) > 0) {
      pausedUntilNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(2);
      exchange.getResponseHeaders().set("RateLimit", "\"resolvers\";r=0;t=2");
      json(exchange, 429, Map.of("error", "too many requests"));
      return;
    }
    if (admit(exchange, asked.group(2), true) == null) {
      return;
    }
    File file =
        commits.getOrDefault(asked.group(2) + "@" + asked.group(3), Map.of()).get(asked.group(4));
    if (file == null) {
      refuse(exchange, 404, "EntryNotFound");
    } else if (isRedirected) {
      send(exchange, file);
    } else {
      resolves.merge(asked.group(2) + "/" + asked.group(4), 1, Integer::sum);
      redirect(exchange, file);
    }
  }

  private void redirect(HttpExchange exchange, File file) throws IOException {
    String place = "/api/resolve-cache" + exchange.getRequestURI().getRawPath();
    if (file.isLarge()) {
      place =
          "http://127.0.0.1:%d/%s?signature=%d"
              .formatted(cdn.getAddress().getPort(), file.hash(), signature.get());
      exchange.getResponseHeaders().set("X-Xet-Hash", "f".repeat(64));
      exchange.getResponseHeaders().set("Link", "<" + endpoint() + "/xet>; rel=\"xet-auth\"");
    }
    exchange.getResponseHeaders().set("Location", place);
    exchange.sendResponseHeaders(file.isLarge() ? 302 : 307, -1);
  }

  private void download(HttpExchange exchange) throws IOException {
    if (exchange.getRequestHeaders().containsKey("Authorization")) {
      tokensAtCdn.incrementAndGet();
    }
    File file = byHash.get(exchange.getRequestURI().getPath().substring(1));
    if (file != null && exchange.getRequestURI().getQuery().equals("signature=" + signature)) {
      send(exchange, file);
    } else {
      exchange.sendResponseHeaders(403, -1);
    }
  }

  private void send(HttpExchange exchange, File file) throws IOException {
    String range = exchange.getRequestHeaders().getFirst("Range");
    long from = range == null ? 0 : Long.parseLong(range.replaceAll("bytes=|-.*", ""));
    long end = range == null ? file.size() : Long.parseLong(range.replaceFirst(".*-", "")) + 1;
    if (range != null) {
      exchange
          .getResponseHeaders()
          .set("Content-Range", "bytes %d-%d/%d".formatted(from, end - 1, file.size()));
    }
    byte[] bytes = file.bytes();
    if (damaged.contains(file.hash())) {
      bytes = bytes.clone();
      bytes[bytes.length / 2]++;
    }
    sentBytes.addAndGet(end - from);
    exchange.sendResponseHeaders(range == null ? 200 : 206, end - from);
    for (long at = from; at < end; ) {
      int offset = (int) (at % bytes.length);
      int count = (int) Math.min(Math.min(bytes.length - offset, LARGE_BYTES), end - at);
      exchange.getResponseBody().write(bytes, offset, count);
      at += count;
    }
  }

  private static void refuse(HttpExchange exchange, int status, String code) throws IOException {
    exchange.getResponseHeaders().set("X-Error-Code", code);
    json(exchange, status, Map.of("error", code));
  }

  private static void json(HttpExchange exchange, int status, Object document) throws IOException {
    byte[] body = JSON.writeValueAsBytes(document);
    boolean isHead = exchange.getRequestMethod().equals("HEAD");
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    exchange.sendResponseHeaders(status, isHead ? -1 : body.length);
    if (!isHead) {
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    hub.stop(0);
    cdn.stop(0);
    threads.shutdownNow();
  }
}
