package io.blockring.client.credentials;

import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** What a token or a certificate allows on the block and control ports. */
public enum Role {
  /** A node: writes cluster state, hands blocks over, and is asked for blocks. */
  MEMBER,
  /** A mount or an application: reads every volume, and is never asked for anything. */
  READER;

  private static final Pattern COMMON_NAME = Pattern.compile("(?:^|,)CN=([^,]+)");

  /** The name in tokens, certificates and options. */
  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  /** The role of the other end; null when the other end has shown no certificate. */
  public static @Nullable Role of(SSLSession session) {
    try {
      return of((X509Certificate) session.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException e) {
      return null;
    }
  }

  /** The common name in the certificate of the other end, or else its whole subject. */
  public static String nameOf(SSLSession session) {
    try {
      String subject = session.getPeerPrincipal().getName();
      Matcher common = COMMON_NAME.matcher(subject);
      return common.find() ? common.group(1) : subject;
    } catch (SSLPeerUnverifiedException e) {
      return "";
    }
  }

  /** A member has {@code OU=member} in its subject. Every other certificate is a reader's. */
  static Role of(X509Certificate certificate) {
    try {
      LdapName subject = new LdapName(certificate.getSubjectX500Principal().getName());
      return subject.getRdns().contains(new Rdn("OU", MEMBER.label())) ? MEMBER : READER;
    } catch (InvalidNameException e) {
      return READER;
    }
  }
}
