package io.blockring.client.peer;

import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.TlsIdentity;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNegotiator;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.OpenSslContextOption;
import io.netty.handler.ssl.ReferenceCountedOpenSslEngine;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslProvider;
import io.netty.handler.ssl.SupportedCipherSuiteFilter;
import io.netty.internal.tcnative.SSL;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.interfaces.RSAPublicKey;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLSessionContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the TLS engines of the block, control and S3 ports. It takes BoringSSL (netty-tcnative),
 * which needs half the processor time, and the JDK's engine where that is not possible. The choice
 * is made for each connection, because a new certificate may have another kind of key. Safe for
 * many threads. See ADR 0061.
 */
public final class TlsEngines {
  private static final Logger LOG = LoggerFactory.getLogger(TlsEngines.class);

  /** The cheapest comes first. BoringSSL has a fixed list for TLS 1.3, in the same order. */
  private static final List<String> CIPHERS =
      List.of(
          "TLS_AES_128_GCM_SHA256",
          "TLS_AES_256_GCM_SHA384",
          "TLS_CHACHA20_POLY1305_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256",
          "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384",
          "TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384");

  private static final ApplicationProtocolConfig HTTP_2 =
      new ApplicationProtocolConfig(
          ApplicationProtocolConfig.Protocol.ALPN,
          ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
          ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
          "h2");

  private final TlsIdentity identity;
  private final Supplier<SslContextBuilder> settings;
  private final boolean isResumable;
  private final Map<SslProvider, SslContext> contexts = new ConcurrentHashMap<>();

  private TlsEngines(
      TlsIdentity identity, boolean isResumable, Supplier<SslContextBuilder> settings) {
    this.identity = identity;
    this.isResumable = isResumable;
    this.settings = settings;
    context(); // The first connection must not wait for the library.
  }

  /** Returns the engines of the S3 port, which asks for no certificate. */
  public static TlsEngines ofS3Port(TlsIdentity identity) {
    return new TlsEngines(
        identity,
        true,
        () -> SslContextBuilder.forServer(identity).protocols(PeerTls.PROTOCOL, "TLSv1.2"));
  }

  /** Returns the engines of the block port, which refuses callers without a certificate. */
  public static TlsEngines ofBlockPort(PeerTls tls) {
    return new TlsEngines(tls.identity(), false, () -> forServer(tls));
  }

  static TlsEngines ofCaller(PeerTls tls) {
    return new TlsEngines(tls.identity(), false, () -> forClient(tls));
  }

  /** Returns the engines of the control port, which has the rules of the block port. */
  public static SslContext ofControlPort(PeerTls tls) {
    return new ForGrpc(
        new TlsEngines(
            tls.identity(), false, () -> forServer(tls).applicationProtocolConfig(HTTP_2)));
  }

  /** Returns the engines that call control ports. */
  public static SslContext ofControlCaller(PeerTls tls) {
    return new ForGrpc(
        new TlsEngines(
            tls.identity(), false, () -> forClient(tls).applicationProtocolConfig(HTTP_2)));
  }

  /** Returns engines of the JDK, which need no release and can send small records. */
  public static Supplier<SSLEngine> ofJdk(PeerTls tls, boolean isCaller) {
    SslContext context = build(isCaller ? forClient(tls) : forServer(tls), SslProvider.JDK);
    return () -> context.newEngine(UnpooledByteBufAllocator.DEFAULT);
  }

  /** Returns the settings of a port that only members and readers may call. */
  private static SslContextBuilder forServer(PeerTls tls) {
    return SslContextBuilder.forServer(tls.identity())
        .trustManager(tls.authority())
        .clientAuth(ClientAuth.REQUIRE)
        .protocols(PeerTls.PROTOCOL)
        .sessionTimeout(PeerTls.SESSION_SECONDS);
  }

  /** Returns the settings of a caller. The authority checks a role, and no host name. */
  private static SslContextBuilder forClient(PeerTls tls) {
    return SslContextBuilder.forClient()
        .keyManager(tls.identity())
        .trustManager(tls.authority())
        .endpointIdentificationAlgorithm(null)
        .protocols(PeerTls.PROTOCOL);
  }

  /** Returns why the JDK's engine must serve this identity now, or null if BoringSSL does. */
  public static @Nullable String whyNotBoringSsl(TlsIdentity identity) {
    if (!OpenSsl.isAvailable()) {
      return "BoringSSL (netty-tcnative) did not load: " + OpenSsl.unavailabilityCause();
    }
    PublicKey key = identity.getCertificateChain("")[0].getPublicKey();
    boolean isSupported =
        key instanceof RSAPublicKey
            || (key instanceof ECPublicKey curve
                && curve.getParams().getOrder().bitLength() <= 384);
    return isSupported ? null : "BoringSSL takes only RSA, P-256 and P-384 keys";
  }

  /** Returns the handler of an accepted connection. It releases its engine when that closes. */
  public SslHandler newHandler(ByteBufAllocator allocator) {
    SslHandler handler = context().newHandler(allocator);
    if (handler.engine() instanceof ReferenceCountedOpenSslEngine) {
      // Each write becomes one buffer of whole records, and is not copied to join another.
      handler.setWrapDataSize(0);
    }
    limitResumption(handler.engine());
    return handler;
  }

  /** BoringSSL renews a session for a week, and does not look at its certificate again. */
  private void limitResumption(SSLEngine engine) {
    if (!isResumable && engine instanceof ReferenceCountedOpenSslEngine boring) {
      SSL.setOptions(boring.sslPointer(), SSL.SSL_OP_NO_TICKET);
    }
  }

  /** Returns the engine of a caller, for a {@link TlsChannel}. It resumes no session. */
  SSLEngine newEngine() {
    return context().newEngine(UnpooledByteBufAllocator.DEFAULT);
  }

  private SslContext context() {
    String reason = whyNotBoringSsl(identity);
    return contexts.computeIfAbsent(
        reason == null ? SslProvider.OPENSSL : SslProvider.JDK,
        provider -> {
          if (reason != null) {
            LOG.warn("TLS uses the JDK's engine, which takes twice the CPU, because {}", reason);
          }
          return build(settings.get(), provider);
        });
  }

  private static SslContext build(SslContextBuilder settings, SslProvider provider) {
    try {
      return settings
          .sslProvider(provider)
          .ciphers(CIPHERS, SupportedCipherSuiteFilter.INSTANCE)
          // A task would run outside the engine's lock, while another thread may release the
          // engine.
          .option(OpenSslContextOption.USE_TASKS, false)
          .build();
    } catch (SSLException e) {
      throw new IllegalStateException("TLS cannot be set up with the provider " + provider, e);
    }
  }

  /** gRPC keeps one context for good, so this one chooses the engine for each connection. */
  private static final class ForGrpc extends SslContext {
    private final TlsEngines engines;

    ForGrpc(TlsEngines engines) {
      this.engines = engines;
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator) {
      SSLEngine engine = engines.context().newEngine(allocator);
      engines.limitResumption(engine);
      return engine;
    }

    @Override
    public SSLEngine newEngine(ByteBufAllocator allocator, String host, int port) {
      return newEngine(allocator); // The address would only name a session to resume.
    }

    @Override
    public boolean isClient() {
      return engines.context().isClient();
    }

    @Override
    public List<String> cipherSuites() {
      return engines.context().cipherSuites();
    }

    @Override
    public SSLSessionContext sessionContext() {
      return engines.context().sessionContext();
    }

    @Override
    @SuppressWarnings("deprecation") // The method is abstract, and gRPC calls it.
    public ApplicationProtocolNegotiator applicationProtocolNegotiator() {
      return engines.context().applicationProtocolNegotiator();
    }
  }
}
