package io.blockring.node.admin.doctor;

import com.google.common.collect.Comparators;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.client.peer.TlsEngines;
import io.blockring.node.config.security.NodeSecurity;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.wire.v1.Finding;
import java.net.InetAddress;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import javax.security.auth.x500.X500Principal;

/** Looks at the certificates that the node uses now, which may be older than their files. */
public final class CertificateChecks {
  private static final Duration NOTICE = Duration.ofDays(30);
  private static final String TLS = "security.tls.certificate";

  private CertificateChecks() {}

  /**
   * @param host the address that the node publishes
   */
  public static List<Finding> run(NodeSecurity security, String host, Instant now)
      throws CertificateParsingException {
    List<Finding> findings = dueForRenewal(security, now);
    TlsIdentity tls = security.tls();
    if (tls != null) {
      checkHost(tls.getCertificateChain("")[0], host, findings);
      checkEngine("security.tls", tls, findings);
    }
    if (security.admission() instanceof PeerAdmission.ByCertificate(PeerTls peers)) {
      checkEngine("security.mtls", peers.identity(), findings);
    }
    return findings;
  }

  /** Returns a finding for each certificate that expires soon, or is not valid now. */
  public static List<Finding> dueForRenewal(NodeSecurity security, Instant now) {
    List<Finding> findings = new ArrayList<>();
    TlsIdentity tls = security.tls();
    if (tls != null) {
      checkDates(TLS, List.of(tls.getCertificateChain("")), now, findings);
    }
    if (security.admission() instanceof PeerAdmission.ByCertificate(PeerTls peers)) {
      List<X509Certificate> chain = List.of(peers.identity().getCertificateChain(""));
      checkDates("security.mtls.certificate", chain, now, findings);
      // During a rotation the file has a second authority, which this node does not need.
      X500Principal issuer = chain.getLast().getIssuerX500Principal();
      Stream.of(peers.authority().getAcceptedIssuers())
          .filter(authority -> authority.getSubjectX500Principal().equals(issuer))
          .max(Comparator.comparing(X509Certificate::getNotAfter))
          .ifPresent(
              authority -> checkDates("security.mtls.ca", List.of(authority), now, findings));
    }
    return findings;
  }

  private static void checkEngine(String setting, TlsIdentity identity, List<Finding> findings) {
    String reason = TlsEngines.whyNotBoringSsl(identity);
    if (reason != null) {
      String message = setting + " uses the JDK's engine, which takes twice the CPU: " + reason;
      findings.add(Diagnosis.TLS_SLOW.of(setting, message));
    }
  }

  private static void checkDates(
      String setting, List<X509Certificate> certificates, Instant now, List<Finding> findings) {
    for (X509Certificate certificate : certificates) {
      Instant from = certificate.getNotBefore().toInstant();
      Instant until = certificate.getNotAfter().toInstant();
      String name = setting + " (" + certificate.getSubjectX500Principal() + ")";
      // Tools such as cert-manager renew a certificate when a third of its time is left.
      Duration notice = Comparators.min(NOTICE, Duration.between(from, until).dividedBy(4));
      if (now.isBefore(from)) {
        findings.add(
            Diagnosis.CERTIFICATE_INVALID.of(setting, name + " is not valid before " + from));
      } else if (now.isAfter(until)) {
        findings.add(Diagnosis.CERTIFICATE_INVALID.of(setting, name + " expired at " + until));
      } else if (now.plus(notice).isAfter(until)) {
        findings.add(Diagnosis.CERTIFICATE_EXPIRING.of(setting, name + " expires at " + until));
      }
    }
  }

  private static void checkHost(X509Certificate certificate, String host, List<Finding> findings)
      throws CertificateParsingException {
    Collection<List<?>> entries =
        Objects.requireNonNullElse(certificate.getSubjectAlternativeNames(), List.of());
    List<String> names = entries.stream().map(entry -> String.valueOf(entry.get(1))).toList();
    // Java writes a certificate's IPv6 addresses in their long form.
    String exact = host.contains(":") ? InetAddress.ofLiteral(host).getHostAddress() : host;
    String wildcard = host.replaceFirst("^[^.]+", "*");
    if (names.stream()
        .noneMatch(name -> name.equalsIgnoreCase(exact) || name.equalsIgnoreCase(wildcard))) {
      String message = "%s is for %s, not for the node's address %s".formatted(TLS, names, host);
      findings.add(Diagnosis.CERTIFICATE_LACKS_HOST.of(TLS, message));
    }
  }
}
