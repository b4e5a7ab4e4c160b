package io.blockring.origin.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.credentials.PeerAuthority;
import io.blockring.client.credentials.PemFile;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Trusts Java's certificate authorities, those of the host, and those of further PEM files. The
 * files are read at the first use, and again after a handshake has failed.
 */
final class Authorities extends X509ExtendedTrustManager {
  private static final Logger log = LoggerFactory.getLogger(Authorities.class);

  /** Debian, Red Hat and SUSE keep the host's authorities here. */
  private static final List<String> SYSTEM_BUNDLES =
      List.of(
          "/etc/ssl/certs/ca-certificates.crt",
          "/etc/pki/tls/certs/ca-bundle.crt",
          "/etc/ssl/ca-bundle.pem");

  private static final Duration MIN_REREAD_TIME = Duration.ofSeconds(10);

  private final List<Path> files;

  @GuardedBy("this")
  private @Nullable X509ExtendedTrustManager trust;

  @GuardedBy("this")
  private long readAtNanos;

  /**
   * @param files each is a file or a folder of files
   */
  Authorities(List<Path> files) {
    this.files = files;
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
    try {
      trust().checkServerTrusted(chain, type);
    } catch (CertificateException e) {
      forget();
      throw new Untrusted(chain[chain.length - 1], e);
    }
  }

  /** Checks the server's name too. */
  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    try {
      trust().checkServerTrusted(chain, type, engine);
    } catch (CertificateException e) {
      checkServerTrusted(chain, type); // This says it better, unless only the name is wrong.
      throw e;
    }
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    trust().checkServerTrusted(chain, type, socket);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, type);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String type) throws CertificateException {
    throw new CertificateException("an origin is never a client");
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return trust().getAcceptedIssuers();
  }

  private synchronized void forget() {
    if (System.nanoTime() - readAtNanos > MIN_REREAD_TIME.toNanos()) {
      trust = null;
    }
  }

  private synchronized X509ExtendedTrustManager trust() {
    if (trust != null) {
      return trust;
    }
    try {
      var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
      factory.init((KeyStore) null);
      var ofJava = (X509ExtendedTrustManager) factory.getTrustManagers()[0];
      Set<X509Certificate> all = new HashSet<>(List.of(ofJava.getAcceptedIssuers()));
      Stream<Path> system = SYSTEM_BUNDLES.stream().map(Path::of).filter(Files::exists).limit(1);
      Stream.concat(system, files.stream()).distinct().forEach(file -> add(file, all));
      readAtNanos = System.nanoTime();
      trust = PeerAuthority.trusting(all);
      return trust;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("Java's certificate authorities cannot be read", e);
    }
  }

  /** A variable may be left over from another program, so a bad file is only a warning. */
  private static void add(Path path, Set<X509Certificate> all) {
    try {
      if (!Files.isDirectory(path)) {
        all.addAll(List.of(PemFile.certificates(path)));
        return;
      }
      try (Stream<Path> folder = Files.list(path)) {
        // OpenSSL looks only at the files that are named by a hash.
        folder
            .filter(file -> file.toString().matches(".*/\\p{XDigit}{8}\\.\\d+"))
            .forEach(file -> add(file, all));
      }
    } catch (IOException e) {
      log.warn("The certificates of {} are not used: {}", path, e.getMessage());
    }
  }

  /** A server's certificate does not lead to a trusted authority. */
  static final class Untrusted extends CertificateException {
    private static final long serialVersionUID = 1L;

    Untrusted(X509Certificate last, CertificateException cause) {
      super(
          "the certificate from '%s' is not valid now, or its authority is unknown. Name the authority's PEM file in the setting caFile"
              .formatted(last.getIssuerX500Principal().getName()),
          cause);
    }
  }
}
