package io.blockring.origin.remote;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.BufferedInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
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

  /** Returns the certificates of a PEM file, of which there is at least one. */
  static List<Certificate> read(Path file) throws IOException, CertificateException {
    try (InputStream in = new BufferedInputStream(Files.newInputStream(file))) {
      List<Certificate> found =
          List.copyOf(CertificateFactory.getInstance("X.509").generateCertificates(in));
      if (found.isEmpty()) {
        throw new CertificateException("it is empty");
      }
      return found;
    }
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
      Set<Certificate> all = new HashSet<>(List.of(manager(null).getAcceptedIssuers()));
      Stream<Path> system = SYSTEM_BUNDLES.stream().map(Path::of).filter(Files::exists).limit(1);
      Stream.concat(system, files.stream()).distinct().forEach(file -> add(file, all));
      KeyStore store = KeyStore.getInstance("PKCS12");
      store.load(null, null);
      for (Certificate one : all) {
        store.setCertificateEntry("authority-" + store.size(), one);
      }
      readAtNanos = System.nanoTime();
      trust = manager(store);
      return trust;
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("Java's certificate authorities cannot be read", e);
    }
  }

  /** A variable may be left over from another program, so a bad file is only a warning. */
  private static void add(Path path, Set<Certificate> all) {
    try {
      if (!Files.isDirectory(path)) {
        all.addAll(read(path));
        return;
      }
      try (Stream<Path> folder = Files.list(path)) {
        // OpenSSL looks only at the files that are named by a hash.
        folder
            .filter(file -> file.toString().matches(".*/\\p{XDigit}{8}\\.\\d+"))
            .forEach(file -> add(file, all));
      }
    } catch (IOException | CertificateException e) {
      log.warn("{} is not a readable PEM file of certificates, so it is not used", path);
    }
  }

  private static X509ExtendedTrustManager manager(@Nullable KeyStore store)
      throws GeneralSecurityException {
    TrustManagerFactory factory =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init(store);
    return (X509ExtendedTrustManager) factory.getTrustManagers()[0];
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
