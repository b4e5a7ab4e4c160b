package io.blockring.node.http.admin;

import io.blockring.node.security.ApiKey;
import io.blockring.node.security.ApiKeys;
import io.blockring.node.security.EventSecret;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.net.HostAndPort;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Who may ask what at the admin port. A web page that somebody has open may send requests here too:
 * what it can do without a key is stopped by the names in Host and Origin. Safe for many threads.
 */
public final class AdminAccess {
  private static final String BEARER = "bearer ";
  private static final String BASIC = "basic ";

  /** The routes for a key with paths. Their answers show only what the paths allow. */
  private static final Set<String> FOR_LIMITED =
      Set.of(
          "/api/v1/status",
          "/api/v1/nodes",
          "/api/v1/mounts",
          "/api/v1/list",
          "/api/v1/find",
          "/api/v1/usage",
          "/api/v1/stat",
          "/api/v1/object");

  private final Supplier<ApiKeys> keys;
  private final boolean areMetricsOpen;
  private final Set<String> hostNames;
  private final FailedLogins failedLogins = new FailedLogins(System::nanoTime);

  /**
   * @param keys as they are now; without any, everybody may do everything
   * @param areMetricsOpen whether metrics need no token
   * @param hostNames under which this port is known, besides addresses and names without a dot
   */
  public AdminAccess(Supplier<ApiKeys> keys, boolean areMetricsOpen, Set<String> hostNames) {
    this.keys = keys;
    this.areMetricsOpen = areMetricsOpen;
    this.hostNames =
        hostNames.stream()
            .map(name -> name.toLowerCase(Locale.ROOT))
            .collect(Collectors.toUnmodifiableSet());
  }

  /** Returns the caller's key; throws when the request is not allowed. */
  ApiKey admit(HttpServerRequest request, Route route) throws OperationException {
    requireSameOrigin(request);
    if (isOpen(route.template()) || eventProof(request, route) != null) {
      return ApiKey.ANYONE;
    }
    ApiKeys now = keys.get();
    if (now.isEmpty()) {
      requireKnownHost(request);
      return ApiKey.ANYONE;
    }
    ApiKey asker = login(request, now);
    requireAllowed(asker, route);
    return asker;
  }

  /**
   * What a sender of events shows in place of a key; the handler checks it. SNS, EventBridge and
   * Pub/Sub cannot sign with a secret, so they send it as a password or in the address.
   *
   * @return as {@link EventSecret#isSigned} takes it; null when there is none
   */
  static @Nullable String eventProof(HttpServerRequest request, Route route) {
    if (!route.template().equals(ListingApi.EVENTS)) {
      return null;
    }
    String secret = request.getParam("token");
    String authorization = String.valueOf(request.getHeader("authorization"));
    if (secret == null && authorization.toLowerCase(Locale.ROOT).startsWith(BASIC)) {
      secret = password(authorization.substring(BASIC.length()).strip());
    }
    String signature = request.getHeader(AdminExchange.SIGNATURE_HEADER);
    return signature != null || secret == null ? signature : EventSecret.PLAIN + secret;
  }

  private static String password(String base64) {
    try {
      String pair = new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
      return pair.substring(pair.indexOf(':') + 1);
    } catch (IllegalArgumentException e) {
      return ""; // No secret is empty.
    }
  }

  /** Static files hold nothing of the cluster; what they show they ask for with a token. */
  private boolean isOpen(String template) {
    return template.equals("/readyz")
        || template.equals("/metrics") && areMetricsOpen
        || template.equals("/")
        || template.equals("/ui")
        || template.startsWith("/ui/");
  }

  private ApiKey login(HttpServerRequest request, ApiKeys now) throws OperationException {
    String authorization = request.getHeader("authorization");
    if (authorization == null) {
      throw new OperationException(
          OperationException.Kind.UNAUTHORIZED,
          "this node has keys: send the token of one as Authorization: Bearer TOKEN");
    }
    ApiKey found =
        authorization.toLowerCase(Locale.ROOT).startsWith(BEARER)
            ? now.ofToken(authorization.substring(BEARER.length()).strip())
            : null;
    if (found == null) {
      // Only now: wrong guesses must not lock out other callers at the same address.
      String address = request.remoteAddress().hostAddress();
      failedLogins.requireFew(address);
      failedLogins.add(address);
      throw new OperationException(
          OperationException.Kind.UNAUTHORIZED, "no key of this node has this token");
    }
    return found;
  }

  private static void requireAllowed(ApiKey asker, Route route) throws OperationException {
    if (!route.method().equals("GET") && !asker.mayChange()) {
      throw new OperationException(
          OperationException.Kind.FORBIDDEN,
          "key " + asker.name() + " is a reader's; this takes an operator's");
    }
    if (asker.isLimited() && !FOR_LIMITED.contains(route.template())) {
      throw new OperationException(
          OperationException.Kind.FORBIDDEN,
          "key %s reads %s only; this shows other paths too"
              .formatted(asker.name(), String.join(", ", asker.paths())));
    }
  }

  /** A page of another site may send requests that change things, but says where it is from. */
  private static void requireSameOrigin(HttpServerRequest request) throws OperationException {
    String origin = request.getHeader("origin");
    boolean isRead = request.method().name().equals("GET");
    if (origin == null || isRead) {
      return;
    }
    HostAndPort here = request.authority();
    int scheme = origin.indexOf("://");
    if (here == null
        || scheme < 0
        || !origin
            .substring(scheme + 3)
            .equalsIgnoreCase(String.valueOf(request.getHeader("host")))) {
      throw new OperationException(
          OperationException.Kind.FORBIDDEN,
          "pages of " + origin + " may not change anything here");
    }
  }

  /**
   * A page whose own name is made to lead here (DNS rebinding) is of our origin to a browser. Its
   * name is one that somebody registered, so it has a dot, and is not among ours.
   */
  private void requireKnownHost(HttpServerRequest request) throws OperationException {
    HostAndPort authority = request.authority();
    String host = authority == null ? "" : authority.host().toLowerCase(Locale.ROOT);
    boolean isKnown =
        !host.isEmpty() && (host.indexOf('.') < 0 || isAddress(host) || hostNames.contains(host));
    if (!isKnown) {
      throw new OperationException(
          OperationException.Kind.BAD_HOST,
          "this node is not known as '" + host + "': add it to security.hostNames if it is");
    }
  }

  private static boolean isAddress(@Nullable String host) {
    try {
      InetAddress.ofLiteral(String.valueOf(host));
      return true;
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Bounds how many wrong tokens of one address are answered as such: a few at once, then one every
   * few seconds. A right token never comes here: guesses are kept hopeless by how long tokens are.
   * Safe for many threads.
   */
  static final class FailedLogins {
    static final int AT_ONCE = 20;
    static final Duration ONE_PER = Duration.ofSeconds(6);
    private static final int MAX_ADDRESSES = 10_000;

    private final LongSupplier nanoClock;

    /** When the address will have made up for its failures; the longest quiet is dropped first. */
    private final Map<String, Long> clearAtNanos = // guarded by this
        new LinkedHashMap<>(16, 0.75f, true) {
          @Override
          protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
            return size() > MAX_ADDRESSES;
          }
        };

    FailedLogins(LongSupplier nanoClock) {
      this.nanoClock = nanoClock;
    }

    synchronized void requireFew(String address) throws OperationException {
      Long clearAt = clearAtNanos.get(address);
      long debt = clearAt == null ? 0 : clearAt - nanoClock.getAsLong();
      // What is being made up for right now counts as one: hence one less.
      long allowed = (AT_ONCE - 1) * ONE_PER.toNanos();
      if (debt > allowed) {
        throw new OperationException(
            OperationException.Kind.TOO_MANY_LOGINS,
            "too many wrong tokens from " + address,
            Duration.ofNanos(debt - allowed));
      }
    }

    synchronized void add(String address) {
      long now = nanoClock.getAsLong();
      Long clearAt = clearAtNanos.get(address);
      long from = clearAt == null || clearAt - now < 0 ? now : clearAt;
      clearAtNanos.put(address, from + ONE_PER.toNanos());
    }
  }
}
