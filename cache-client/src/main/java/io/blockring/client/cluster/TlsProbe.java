package io.blockring.client.cluster;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.security.cert.CertificateException;
import java.time.Duration;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Finds out whether a control port hangs up on a caller because the port expects TLS. */
public final class TlsProbe {
  public static final Duration TIMEOUT = Duration.ofSeconds(2);

  private TlsProbe() {}

  /** Whether the port shows any certificate in time. Sends no data and no credentials. */
  public static boolean speaksTls(ControlAddress node, Duration timeout) {
    try (Socket plain = new Socket()) {
      plain.connect(new InetSocketAddress(node.host(), node.port()), (int) timeout.toMillis());
      plain.setSoTimeout((int) timeout.toMillis());
      SSLSocketFactory tls = (SSLSocketFactory) SSLSocketFactory.getDefault();
      ((SSLSocket) tls.createSocket(plain, node.host(), node.port(), true)).startHandshake();
      return true;
    } catch (IOException e) {
      return e.getCause() instanceof CertificateException;
    }
  }
}
