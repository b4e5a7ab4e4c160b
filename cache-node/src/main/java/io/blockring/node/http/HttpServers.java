package io.blockring.node.http;

import io.blockring.client.credentials.TlsIdentity;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.KeyCertOptions;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** How the S3 and admin ports set up Vert.x. They speak TLS 1.3, and 1.2 for old tools. */
public final class HttpServers {
  private static final Set<String> PROTOCOLS = Set.of("TLSv1.3", "TLSv1.2");
  private static final long HANDSHAKE_SECONDS = 10;

  private HttpServers() {}

  /**
   * Options of a server of HTTP/1.1.
   *
   * @param identity null for plain HTTP; what it holds at each handshake is what is shown
   */
  public static HttpServerOptions options(@Nullable TlsIdentity identity, int maxHeaderBytes) {
    HttpServerOptions options = new HttpServerOptions();
    if (identity != null) {
      options
          .setSsl(true)
          .setKeyCertOptions(KeyCertOptions.wrap(identity))
          .setEnabledSecureTransportProtocols(PROTOCOLS)
          .setSslHandshakeTimeout(HANDSHAKE_SECONDS)
          .setSslHandshakeTimeoutUnit(TimeUnit.SECONDS)
          // Otherwise HTTP/2 is offered, which these ports do not speak.
          .setUseAlpn(false);
    }
    return options
        .setHttp2ClearTextEnabled(false)
        .setMaxInitialLineLength(maxHeaderBytes)
        .setMaxHeaderSize(maxHeaderBytes);
  }

  /** No files are served, so none are cached. */
  public static VertxOptions eventLoops(int count) {
    return new VertxOptions()
        .setEventLoopPoolSize(count)
        // Nothing here blocks but Vert.x itself, at its start.
        .setWorkerPoolSize(1)
        .setInternalBlockingPoolSize(1)
        .setFileSystemOptions(
            new FileSystemOptions()
                .setFileCachingEnabled(false)
                .setClassPathResolvingEnabled(false));
  }
}
