package io.blockring.node.admin.http;

import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.config.security.EventSecret;
import io.blockring.node.serve.http.FailedLogins;
import io.blockring.node.serve.http.HostNames;
import io.blockring.node.volumes.OperationException;
import io.vertx.core.http.HttpServerRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Locale;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Decides who may ask what at the admin port. A web page in somebody's browser can send requests
 * here too, so a node without keys checks the headers Host and Origin. Safe for many threads.
 */
public final class AdminAccess {
  /**
   * A sender of events may show this header in place of a key: {@code sha256=} and an HMAC of the
   * body in hex.
   */
  public static final String SIGNATURE_HEADER = "x-blockring-signature";

  static final String EVENTS = "/api/v1/events";

  private static final String BEARER = "bearer ";
  private static final String BASIC = "basic ";
  private static final Set<String> PUBLIC = Set.of("/readyz", "/", "/ui");

  /** The routes for a key with paths. Their answers show only what the paths allow. */
  private static final Pattern FOR_LIMITED =
      Pattern.compile(
          "/api/v1/(status|nodes|volumes|list|usage|stat|residency|gate|object"
              + "|warmups|warmups/\\{id}|warmups/\\{id}/history)");

  /**
   * The one change for which a reader's key suffices. Many users share a key and its warm-ups, so
   * none may cancel one.
   */
  private static final String FOR_READERS = "/api/v1/warmups";

  private final Supplier<ApiKeys> keys;
  private final HostNames hostNames;
  private final FailedLogins failedLogins = new FailedLogins("admin", System::nanoTime);

  /**
   * @param keys gives the current keys; without any, everybody may do everything
   * @param hostNames checked while there are no keys
   */
  public AdminAccess(Supplier<ApiKeys> keys, HostNames hostNames) {
    this.keys = keys;
    this.hostNames = hostNames;
  }

  /** Returns the caller's key; throws when the request is not allowed. */
  ApiKey admit(HttpServerRequest request, Route route) throws OperationException {
    requireSameOrigin(request);
    if (!needsLogin(request, route)) {
      return ApiKey.ANYONE;
    }
    if (keys.get().isEmpty()) {
      String refusal = hostNames.refusal(request.getHeader("host"));
      if (refusal != null) {
        throw new OperationException(OperationException.Kind.BAD_HOST, refusal);
      }
      return ApiKey.ANYONE;
    }
    ApiKey asker = login(request);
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
    if (!route.template().equals(EVENTS)) {
      return null;
    }
    String secret = request.getParam("token");
    String authorization = String.valueOf(request.getHeader("authorization"));
    if (secret == null && authorization.toLowerCase(Locale.ROOT).startsWith(BASIC)) {
      secret = password(authorization.substring(BASIC.length()).strip());
    }
    String signature = request.getHeader(SIGNATURE_HEADER);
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

  /** Whether {@link #admit} checks the request's token or, without keys, its {@code Host}. */
  boolean needsLogin(HttpServerRequest request, Route route) {
    return !isPublic(route) && eventProof(request, route) == null;
  }

  /**
   * Whether anyone may ask. These answers hold nothing of the cluster and never wait. The event
   * loop gives them, so strangers cannot use up the places of other requests.
   */
  static boolean isPublic(Route route) {
    return PUBLIC.contains(route.template()) || route.template().startsWith("/ui/");
  }

  /** Returns the key whose token a request shows; null when there is none. */
  @Nullable ApiKey keyOf(HttpServerRequest request) {
    String authorization = String.valueOf(request.getHeader("authorization"));
    return authorization.toLowerCase(Locale.ROOT).startsWith(BEARER)
        ? keys.get().ofToken(authorization.substring(BEARER.length()).strip())
        : null;
  }

  private ApiKey login(HttpServerRequest request) throws OperationException {
    if (request.getHeader("authorization") == null) {
      throw OperationException.unauthorized(
          "this node has keys: send the token of one as Authorization: Bearer TOKEN");
    }
    ApiKey found = keyOf(request);
    if (found == null) {
      // The limit comes after the check, so wrong guesses lock out no other caller at that address.
      throw failedLogin(
          request, OperationException.unauthorized("no key of this node has this token"));
    }
    return found;
  }

  /** Counts a wrong token or signature, and returns the error to answer with. */
  OperationException failedLogin(HttpServerRequest request, OperationException refusal) {
    String address = request.remoteAddress().hostAddress();
    Duration wait = failedLogins.add(address);
    return wait.isZero()
        ? refusal
        : new OperationException(
            OperationException.Kind.TOO_MANY_LOGINS, "too many wrong tokens from " + address, wait);
  }

  private static void requireAllowed(ApiKey asker, Route route) throws OperationException {
    boolean isForReaders = FOR_READERS.equals(route.template());
    boolean isForAll = route.method().equals("GET") && !route.template().equals("/api/v1/audit");
    // A reader may fetch once what it may read, as reading all of it would.
    if (!isForAll && !(isForReaders ? asker.mayGetBytes() : asker.mayChange())) {
      throw OperationException.forbidden(
          "key %s may not do this; use a key with the role %s"
              .formatted(asker.name(), isForReaders ? "reader" : "operator"));
    }
    if (route.kind() == RequestKind.OBJECTS && !asker.mayGetBytes()) {
      throw OperationException.forbidden(
          "key %s is a monitor and gets no bytes; use a key with the role reader"
              .formatted(asker.name()));
    }
    if (asker.isLimited() && !FOR_LIMITED.matcher(route.template()).matches()) {
      throw OperationException.forbidden(
          "key %s reads %s only; this request needs a key without paths"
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
    String host = String.valueOf(request.getHeader("host"));
    int scheme = origin.indexOf("://");
    boolean isOfHost = scheme >= 0 && origin.substring(scheme + 3).equalsIgnoreCase(host);
    if (request.authority() == null || !isOfHost) {
      throw OperationException.forbidden("pages of " + origin + " may not change anything here");
    }
  }
}
