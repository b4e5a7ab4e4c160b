package io.blockring.origin.hub;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.names.ListPage.Entry;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.Fence;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.Range;
import io.blockring.origin.remote.RangeCheck;
import io.blockring.origin.remote.ResponseHead;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends HTTP requests to one Hub and to the addresses that it names. A token goes only to the Hub's
 * own scheme, host and port. After a 429, no request of that kind leaves with that token until the
 * Hub's time has passed. Safe for many threads.
 */
final class HubClient implements AutoCloseable {
  static final JsonMapper JSON =
      JsonMapper.builder()
          .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
          .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
          .registerSubtypes(Question.class.getPermittedSubclasses())
          .build();

  private static final Logger log = LoggerFactory.getLogger(HubClient.class);
  private static final int MAX_API_REQUESTS = 16;

  private static final int MAX_REDIRECTS = 5;

  /** The description of a repository names all its files. */
  private static final int MAX_DOCUMENT_BYTES = 32 << 20;

  private static final Duration DEFAULT_PAUSE = Duration.ofSeconds(5);

  /** A request fails instead of waiting longer, so that its reader gets the last known answer. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(3);

  private static final Duration MAX_PAUSE = Duration.ofMinutes(10);
  private static final Pattern RATE_LIMIT = Pattern.compile("\\br=0; ?t=(\\d{1,9})");
  private static final Pattern NEXT_PAGE = Pattern.compile("<([^>]+)>; *rel=\"?next");

  /**
   * The status and the headers of an answer. Header names are in lower case.
   *
   * @param isAnonymous whether the request had no token
   */
  record Head(URI uri, boolean isAnonymous, int status, Map<String, String> headers) {
    String header(String name) {
      return headers.getOrDefault(name, "");
    }

    boolean isRedirect() {
      return status / 100 == 3 && headers.containsKey("location");
    }

    URI location() {
      return uri.resolve(header("location"));
    }

    /** A proxy's refusal has neither the Hub's error code nor its JSON. */
    boolean isHubsOwn() {
      return status == 200
          || headers.containsKey("x-error-code")
          || header("content-type").startsWith("application/json");
    }
  }

  /** An answer with its body. One of the API has the status 200, 401, 403 or 404. */
  record Reply(String what, Head head, byte[] body) {
    /**
     * Returns the query of the next page; empty after the last. The rest of the link does not
     * count, so it leads to no other host, and not past a proxy that has left it unchanged.
     */
    String nextQuery() {
      Matcher next = NEXT_PAGE.matcher(head.header("link"));
      return next.find() ? next.group(1).substring(next.group(1).indexOf('?') + 1) : "";
    }

    <T> T as(Class<T> type) throws OriginException {
      try {
        return Objects.requireNonNull(JSON.readValue(body, type));
      } catch (IOException | NullPointerException e) {
        throw new OriginException(Kind.BROKEN, what + ": the answer is not the Hub's JSON", e);
      }
    }
  }

  /**
   * Where the bytes of a file are. Both parts are secrets.
   *
   * @param token empty when the address needs none
   */
  record Address(URI uri, String token) {
    @Override
    public String toString() {
      return withoutQuery(uri);
    }
  }

  /** The Hub counts requests for files and for its API separately, for each token. */
  private record Quota(boolean isApi, String token) {}

  private final URI hub;
  private final Fence fence;
  final Supplier<String> serviceToken;
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);
  private final Http http;
  private final OriginCalls api;
  private final OriginCalls files;
  private final Cache<Quota, Long> pausedUntilNanos = Keeper.table(MAX_PAUSE);

  /** A repository that the Hub has described to this cluster. It shows whether the Hub answers. */
  private volatile @Nullable Repository witness;

  /**
   * @param serviceToken supplies the volume's own token, or an empty text
   */
  HubClient(OriginSettings settings, OriginCounters counters, Supplier<String> serviceToken) {
    this.serviceToken = serviceToken;
    OriginLimits limits = settings.limits();
    String endpoint = settings.endpoint().replaceAll("/+$", "");
    this.hub = URI.create(endpoint.isEmpty() ? "https://huggingface.co" : endpoint);
    this.fence = new Fence(hub, settings.options().text("redirectHosts"));
    HostNetwork network = HostNetwork.of(settings, "");
    String tokenFile = settings.credentials().text("tokenFile");
    Errors errors =
        new Errors(
            network.route(
                hub, tokenFile.isEmpty() ? "nowhere (anonymous)" : "key file " + tokenFile));
    // A hedge would count against the rate limit.
    OriginLimits unhedged = limits.withMaxConcurrentRequests(MAX_API_REQUESTS).unhedged();
    this.api = new OriginCalls(settings.withLimits(unhedged), counters, errors);
    this.files = new OriginCalls(settings, counters, errors);
    this.http = new Http(network, limits, fence);
    if ("https".equals(hub.getScheme())) {
      http.connectAhead("https://" + hub.getAuthority());
    }
  }

  /** Returns the Hub's address for a path whose parts are encoded. */
  URI uri(String path) {
    return URI.create(hub + path);
  }

  /** Notes a repository that the Hub has described. */
  void witness(Repository repository) {
    witness = repository;
  }

  /**
   * Asks the API. A refusal counts only if it is the Hub's own, or if the Hub still describes
   * another repository: a proxy's 404 for everything is an outage, not a deletion.
   */
  Reply get(URI uri, String token, long deadlineNanos) throws OriginException {
    Reply answer = document(uri, token, "", deadlineNanos);
    Head head = answer.head();
    if (!head.isHubsOwn() && !isWitnessed(token, deadlineNanos)) {
      throw notTheHub(head);
    }
    return answer;
  }

  private boolean isWitnessed(String token, long deadlineNanos) throws OriginException {
    Repository known = witness;
    return known != null && document(uri(known.api()), token, "", deadlineNanos).head().isHubsOwn();
  }

  /** Notes the rate limit that another member has met, so that this node's probe reports it too. */
  void throttled(Duration pause) {
    pausedUntilNanos.put(new Quota(true, serviceToken.get()), System.nanoTime() + pause.toNanos());
  }

  /** Fails unless the Hub answers. Without a witness, any refusal passes for an answer. */
  void probe(long deadlineNanos) throws OriginException {
    String token = serviceToken.get();
    Repository known = witness;
    URI uri = uri(known == null ? "/api/models?limit=1" : known.api());
    Head head = document(uri, token, "", deadlineNanos).head();
    if (known != null && !head.isHubsOwn()) {
      throw notTheHub(head);
    }
  }

  private static OriginException notTheHub(Head head) {
    return new OriginException(
        Kind.UNAVAILABLE,
        "%s: status %d without the Hub's error code. A proxy may have answered in its place"
            .formatted(what("GET", head.uri()), head.status()));
  }

  /** Asks where the bytes of a file are. A range could become part of the address's signature. */
  Address resolve(URI uri, String token, long deadlineNanos) throws OriginException {
    Callable<Head> locate =
        () -> {
          try (var answer = send(uri, token, "", "", true, deadlineNanos)) {
            return answer.head();
          }
        };
    Head head = api.ask(new OriginCalls.Question(what("GET", uri), false), deadlineNanos, locate);
    if (!head.isRedirect() && head.status() != 200) {
      throw new OriginException(Kind.DENIED, refusal("GET", head));
    }
    URI place = head.isRedirect() ? head.location() : head.uri();
    return new Address(place, fence.isUpstream(place) ? token : "");
  }

  /** Returns the answer, whoever has given it. A form that is not empty is sent with POST. */
  Reply document(URI uri, String token, String form, long deadlineNanos) throws OriginException {
    String what = what(method(form), uri);
    Callable<Reply> fetch =
        () -> {
          Download<Head> answer = send(uri, token, "", form, false, deadlineNanos);
          return new Reply(what, answer.head(), answer.readAll(MAX_DOCUMENT_BYTES));
        };
    return api.ask(new OriginCalls.Question(what, false), deadlineNanos, fetch);
  }

  /**
   * Reads a range of a file.
   *
   * @throws OriginException of kind DENIED when the address has expired
   */
  Origin.Body read(Address address, Entry file, long offset, int length, long deadlineNanos)
      throws OriginException {
    return files.getRange(
        new Range(what("GET", address.uri()), offset, length),
        true,
        deadlineNanos,
        range -> {
          // Some servers answer a range of a small file with all of it.
          String header = range.length() == file.size() ? "" : range.header();
          return send(address.uri(), address.token(), header, "", false, deadlineNanos)
              .checked(head -> check(head, range, file, range.offset() > offset));
        });
  }

  private static RangeCheck.Expected check(Head head, Range range, Entry file, boolean isResumed)
      throws OriginException {
    if (head.status() / 100 == 4) {
      // Only a new read gets a new address, and its reader is not forbidden anything.
      throw new OriginException(isResumed ? Kind.UNAVAILABLE : Kind.DENIED, refusal("GET", head));
    }
    RangeCheck check = new ResponseHead(head.status(), head.headers()).rangeCheck(range);
    long bytes = Objects.requireNonNullElse(check.contentLength(), file.size());
    return head.status() == 200 && range.length() == file.size() && bytes == file.size()
        ? new RangeCheck.Expected(Tree.metadata(file), range.length())
        : check.range(Tree.metadata(file));
  }

  /** Follows redirects. A caller that only locates a file stops at the one to its bytes. */
  private Download<Head> send(
      URI first, String token, String range, String form, boolean onlyLocates, long deadlineNanos)
      throws IOException, OriginException, InterruptedException {
    String method = method(form);
    URI uri = first;
    for (int redirects = 0; redirects <= MAX_REDIRECTS; redirects++) {
      Download<Head> answer = exchange(method, uri, token, range, form, deadlineNanos);
      if (answer.head().status() == 401 && !token.isEmpty() && token.equals(serviceToken.get())) {
        answer.close();
        if (warnings.isDue("token")) {
          log.warn("{} refuses the token of credentials.tokenFile; this node asks without it", hub);
        }
        return send(first, "", range, form, onlyLocates, deadlineNanos);
      }
      if (!answer.head().isRedirect()) {
        return answer;
      }
      uri = answer.head().location();
      if (onlyLocates && !(fence.isUpstream(uri) && uri.getPath().contains("/resolve/"))) {
        return answer;
      }
      answer.close();
    }
    throw new OriginException(
        Kind.BROKEN, what(method, first) + ": more than " + MAX_REDIRECTS + " redirects");
  }

  /** Sends one request. A status that says nothing about its subject becomes an exception. */
  private Download<Head> exchange(
      String method, URI uri, String token, String range, String form, long deadlineNanos)
      throws IOException, OriginException, InterruptedException {
    Map<String, String> request = new HashMap<>();
    Quota quota = null;
    if (fence.isUpstream(uri)) {
      String path = uri.getPath();
      String api = hub.getPath() + "/api/";
      quota = new Quota(path.startsWith(api) && !path.startsWith(api + "resolve"), token);
      awaitTurn(quota, what(method, uri), deadlineNanos);
      if (!token.isEmpty()) {
        request.put("Authorization", "Bearer " + token);
      }
    }
    request.put("Accept-Encoding", "identity");
    if (!range.isEmpty()) {
      request.put("Range", range);
    }
    Http.Content content = null;
    if (!form.isEmpty()) {
      request.put("Content-Type", "application/x-www-form-urlencoded");
      content = Http.Content.of(form.getBytes(StandardCharsets.UTF_8));
    }
    Download<ResponseHead> answer = http.send(method, uri, request, content);
    Head head = new Head(uri, token.isEmpty(), answer.head().status(), answer.head().headers());
    Duration pause = pause(head);
    if (quota != null && pause.isPositive()) {
      pausedUntilNanos.put(quota, System.nanoTime() + pause.toNanos());
    }
    if (head.status() == 429 || head.status() == 408 || head.status() >= 500) {
      answer.close();
      Kind kind = head.status() == 429 ? Kind.THROTTLED : Kind.UNAVAILABLE;
      throw new OriginException(kind, refusal(method, head), pause, null);
    }
    return new Download<>(head, answer.source());
  }

  /** Returns how long the Hub takes no further request. It may say so with its last answer. */
  private static Duration pause(Head head) {
    Matcher limit = RATE_LIMIT.matcher(head.header("ratelimit"));
    boolean isLimited = head.status() == 429;
    String seconds = limit.find() ? limit.group(1) : isLimited ? head.header("retry-after") : "";
    if (!seconds.matches("\\d{1,9}")) {
      return isLimited ? DEFAULT_PAUSE : Duration.ZERO;
    }
    return Duration.ofSeconds(Math.min(Long.parseLong(seconds) + 1, MAX_PAUSE.toSeconds()));
  }

  private void awaitTurn(Quota quota, String what, long deadlineNanos)
      throws OriginException, InterruptedException {
    Long until = pausedUntilNanos.getIfPresent(quota);
    Duration left = Duration.ofNanos(until == null ? 0 : until - System.nanoTime());
    if (left.compareTo(MAX_WAIT) > 0 || (until != null && until - deadlineNanos >= 0)) {
      throw new OriginException(
          Kind.THROTTLED,
          "%s: the Hub's rate limit ends in %d s".formatted(what, left.toSeconds() + 1),
          left,
          null);
    }
    Thread.sleep(left);
  }

  private record Errors(String route) implements OriginCalls.Errors {
    @Override
    public boolean isWorthWaiting(OriginException refusal) {
      return refusal.retryAfter().compareTo(MAX_WAIT) <= 0;
    }

    @Override
    public OriginException translate(OriginCalls.Question question, Throwable thrown) {
      boolean isFinal =
          thrown instanceof Download.TooLong || thrown.getCause() instanceof Fence.Closed;
      Kind kind = isFinal ? Kind.BROKEN : Kind.UNAVAILABLE;
      return new OriginException(
          kind, question.what() + ": " + HostNetwork.whyNoAnswer(thrown), thrown);
    }
  }

  static String refusal(String method, Head head) {
    return "%s: status %d %s"
        .formatted(what(method, head.uri()), head.status(), head.header("x-error-code"))
        .strip();
  }

  private static String method(String form) {
    return form.isEmpty() ? "GET" : "POST";
  }

  private static String what(String method, URI uri) {
    return method + " " + withoutQuery(uri);
  }

  /** The query may hold a signature. */
  private static String withoutQuery(URI uri) {
    return uri.toString().split("\\?", 2)[0];
  }

  @Override
  public void close() {
    http.close();
  }
}
