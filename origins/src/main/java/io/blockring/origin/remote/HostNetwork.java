package io.blockring.origin.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.credentials.PemFile;
import io.blockring.client.flow.WorkerPool;
import io.blockring.origin.OriginSettings;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/**
 * How this host reaches an origin: through which proxy, and with trust in which certificate
 * authorities. It reads the variables that the vendors' own tools read. Their files add to the
 * usual authorities, and do not replace them.
 */
public class HostNetwork {
  private static final List<String> CA_VARIABLES =
      List.of("SSL_CERT_FILE", "SSL_CERT_DIR", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE");

  /** Loads BoringSSL and the authorities before a reader waits for them, one origin at a time. */
  private static final WorkerPool PREPARER = WorkerPool.onPlatformThreads("origin-tls-", 1, 1_000);

  final Proxies proxies;
  private final Authorities authorities;
  private final Map<String, String> environment;
  private final @Nullable OriginSettings origin;

  @GuardedBy("this")
  private @Nullable SslContext tls;

  /**
   * @param caFiles PEM files besides those of the common variables; empty names are left out
   */
  public HostNetwork(Map<String, String> environment, List<String> caFiles) {
    this(environment, caFiles, null);
  }

  private HostNetwork(
      Map<String, String> environment, List<String> caFiles, @Nullable OriginSettings origin) {
    this.environment = environment;
    this.origin = origin;
    this.proxies = new Proxies(environment);
    Stream<String> named = CA_VARIABLES.stream().map(name -> environment.getOrDefault(name, ""));
    Stream<String> files = Stream.concat(named, caFiles.stream()).filter(file -> !file.isEmpty());
    this.authorities = new Authorities(files.distinct().map(Path::of).toList());
  }

  /**
   * Returns the network of an origin in this process.
   *
   * @param vendorsCaFile the file that the vendor's own configuration names; empty for none
   * @throws IllegalArgumentException when the setting {@code caFile} names no certificates
   */
  public static HostNetwork of(OriginSettings settings, String vendorsCaFile) {
    String caFile = settings.options().text("caFile");
    try {
      if (!caFile.isEmpty()) {
        PemFile.certificates(Path.of(caFile));
      }
    } catch (IOException e) {
      throw new IllegalArgumentException("caFile: " + e.getMessage(), e);
    }
    var network = new HostNetwork(System.getenv(), List.of(caFile, vendorsCaFile), settings);
    if (!settings.endpoint().startsWith("http:")) {
      PREPARER.tryExecute(new FutureTask<>(network::tls)); // A request meets any failure again.
    }
    return network;
  }

  /** Returns a variable of this process; empty when it is not set. */
  public static String variable(String name) {
    return System.getenv().getOrDefault(name, "").strip();
  }

  /** Returns "the variable X" for the first of these variables that is set, or else the text. */
  public static String firstVariable(List<String> names, String otherwise) {
    return names.stream()
        .filter(name -> !variable(name).isEmpty())
        .findFirst()
        .map(name -> "the variable " + name)
        .orElse(otherwise);
  }

  /** Returns the settings of TLS. The first call reads files, so no event loop may make it. */
  synchronized SslContext tls() throws SSLException {
    var _ = authorities.getAcceptedIssuers();
    if (tls == null) {
      // Netty takes BoringSSL, and the JDK's engine only where that library does not load.
      tls =
          SslContextBuilder.forClient()
              .trustManager(authorities)
              .endpointIdentificationAlgorithm("HTTPS")
              .build();
    }
    return tls;
  }

  /** See {@link OriginSettings#clusterMark}; empty for none. */
  String clusterMark() {
    return origin == null ? "" : origin.clusterMark().get();
  }

  /** Names what has led to {@code host[:port]}. A bucket's name may stand before the host. */
  String sourceOf(String host) {
    if (origin != null && !origin.endpoint().isEmpty()) {
      return "the setting endpoint";
    }
    List<String> names =
        environment.entrySet().stream()
            .filter(one -> one.getKey().matches(".*(ENDPOINT|EMULATOR_HOST).*"))
            .filter(
                one -> ("." + host).endsWith("." + one.getValue().replaceAll("^\\w+://|/.*", "")))
            .map(Map.Entry::getKey)
            .sorted()
            .toList();
    return names.isEmpty()
        ? "the node's environment or profile"
        : "the node's variable " + String.join(" and ", names);
  }

  /** Returns a host's addresses in a new list. Tests have their own. */
  List<InetAddress> addresses(String host) throws UnknownHostException {
    return Arrays.asList(InetAddress.getAllByName(host));
  }

  /** Returns the text for {@link OriginCalls.Errors#route}. It shows no password. */
  public String route(URI endpoint, String credentialSource) {
    String through;
    try {
      URI proxy = proxies.of(endpoint);
      through = proxy == null ? "no proxy" : "proxy " + withoutUser(proxy);
    } catch (IllegalArgumentException e) {
      through = "an unusable proxy";
    }
    return "endpoint %s, %s, credentials from %s"
        .formatted(withoutUser(endpoint), through, credentialSource);
  }

  private static String withoutUser(URI uri) {
    return uri.getScheme() + "://" + uri.getHost() + (uri.getPort() < 0 ? "" : ":" + uri.getPort());
  }

  /** Says in plain words why a request got no answer. */
  public static String whyNoAnswer(Throwable thrown) {
    Throwable cause = thrown;
    while (cause.getCause() != null && !(cause instanceof Authorities.Untrusted)) {
      cause = cause.getCause();
    }
    String text = Objects.requireNonNullElse(cause.getMessage(), "the connection broke");
    return switch (cause) {
      case UnknownHostException _ -> "the host's name is unknown: " + text;
      case SocketTimeoutException _ -> "the time ran out: " + text;
      case ConnectException _ when text.contains("Connection refused") ->
          "the connection was refused: nothing listens at that host and port";
      case NotSslRecordException _ ->
          "the server does not speak TLS: its address may need http:// instead of https://";
      default -> text;
    };
  }
}
