package io.blockring.client.credentials;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import javax.security.auth.x500.X500Principal;
import org.bouncycastle.asn1.x509.BasicConstraints;
import org.bouncycastle.asn1.x509.ExtendedKeyUsage;
import org.bouncycastle.asn1.x509.Extension;
import org.bouncycastle.asn1.x509.GeneralName;
import org.bouncycastle.asn1.x509.GeneralNames;
import org.bouncycastle.asn1.x509.KeyPurposeId;
import org.bouncycastle.asn1.x509.KeyUsage;
import org.bouncycastle.cert.X509v3CertificateBuilder;
import org.bouncycastle.cert.jcajce.JcaX509ExtensionUtils;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.bouncycastle.util.IPAddress;

/**
 * A cluster's certificate authority: {@code ca.pem} and {@code ca-key.pem} in one directory. It
 * writes X.509 certificates (RFC 5280) with P-256 keys beside them, and never replaces a file. It
 * needs the optional library {@code org.bouncycastle:bcpkix-jdk18on}.
 */
public record CertificateAuthority(Path directory) {
  private static final String CA = "ca";
  private static final Duration CLOCK_SKEW = Duration.ofHours(1);

  private record Holder(X500Principal name, PublicKey publicKey, PrivateKey privateKey) {
    static Holder generate(String name) {
      try {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
        generator.initialize(new ECGenParameterSpec("secp256r1"));
        KeyPair pair = generator.generateKeyPair();
        return new Holder(new X500Principal(name), pair.getPublic(), pair.getPrivate());
      } catch (GeneralSecurityException e) {
        throw new IllegalStateException("every Java platform has P-256", e);
      }
    }
  }

  /** The file of the certificate with this name; the authority's own name is {@code ca}. */
  public Path certificate(String name) {
    return directory.resolve(name + ".pem");
  }

  /** The file of its private key, with permissions 0600. */
  public Path key(String name) {
    return directory.resolve(name + "-key.pem");
  }

  /** Creates the authority, and returns the file of its certificate. */
  public Path init(Instant expiry) throws IOException {
    // Two authorities are trusted at once while one replaces the other, so their names differ.
    Holder self = Holder.generate("CN=Blockring CA " + PeerToken.random().substring(0, 8));
    X509v3CertificateBuilder draft =
        draft(self, self, expiry)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(true))
            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.keyCertSign));
    return write(CA, self, sign(draft, self));
  }

  /**
   * Creates a key and its certificate, and returns the file of the certificate.
   *
   * @param name 1 to 64 of A-Z a-z 0-9 . _ -
   * @param hosts DNS names and IP addresses of a member, besides its name and loopback. S3 tools
   *     and browsers check them.
   * @throws IllegalArgumentException for a wrong name or host, or an expiry after the authority's
   */
  public Path issue(Role role, String name, List<String> hosts, Instant expiry) throws IOException {
    PeerToken.requireName(name);
    if (role == Role.READER && !hosts.isEmpty()) {
      throw new IllegalArgumentException("a reader is no server, so it cannot have hosts " + hosts);
    }
    Holder issuer = readIssuer(expiry);
    Holder subject = Holder.generate("CN=" + name + ",OU=" + role.label());
    X509v3CertificateBuilder draft =
        draft(issuer, subject, expiry)
            .addExtension(Extension.basicConstraints, true, new BasicConstraints(false))
            .addExtension(Extension.keyUsage, true, new KeyUsage(KeyUsage.digitalSignature));
    KeyPurposeId[] purposes = {KeyPurposeId.id_kp_clientAuth};
    if (role == Role.MEMBER) {
      List<String> all = new ArrayList<>(hosts);
      all.addAll(List.of(name.replace('_', '-'), "localhost", "127.0.0.1", "::1"));
      GeneralName[] names =
          all.stream().distinct().map(CertificateAuthority::host).toArray(GeneralName[]::new);
      draft.addExtension(Extension.subjectAlternativeName, false, new GeneralNames(names));
      purposes = new KeyPurposeId[] {KeyPurposeId.id_kp_clientAuth, KeyPurposeId.id_kp_serverAuth};
    }
    draft.addExtension(Extension.extendedKeyUsage, false, new ExtendedKeyUsage(purposes));
    return write(name, subject, sign(draft, issuer));
  }

  private Holder readIssuer(Instant expiry) throws IOException {
    X509Certificate own = PemFile.certificates(certificate(CA))[0];
    Holder issuer =
        new Holder(own.getSubjectX500Principal(), own.getPublicKey(), PemFile.privateKey(key(CA)));
    PemFile.requirePair(certificate(CA), issuer.publicKey, key(CA), issuer.privateKey);
    if (!issuer.name.getName().startsWith("CN=Blockring CA ")) {
      throw new IOException(
          certificate(CA) + " is not from cachectl ca init: use that authority's own tool");
    }
    Instant end = own.getNotAfter().toInstant();
    if (expiry.isAfter(end)) {
      throw new IllegalArgumentException(
          "%s expires at %s, before %s".formatted(certificate(CA), end, expiry));
    }
    return issuer;
  }

  private Path write(String name, Holder holder, byte[] signed) throws IOException {
    if (Files.exists(certificate(name))) {
      throw new FileAlreadyExistsException(certificate(name).toString());
    }
    SecretFile.create(key(name), pem("PRIVATE KEY", holder.privateKey.getEncoded()));
    return Files.writeString(certificate(name), pem("CERTIFICATE", signed));
  }

  private static X509v3CertificateBuilder draft(Holder issuer, Holder subject, Instant expiry)
      throws IOException {
    try {
      JcaX509ExtensionUtils ids = new JcaX509ExtensionUtils();
      var subjectId = ids.createSubjectKeyIdentifier(subject.publicKey);
      var issuerId = ids.createAuthorityKeyIdentifier(issuer.publicKey);
      BigInteger serial = new BigInteger(127, new SecureRandom());
      Date start = Date.from(Instant.now().minus(CLOCK_SKEW));
      return new JcaX509v3CertificateBuilder(
              issuer.name, serial, start, Date.from(expiry), subject.name, subject.publicKey)
          .addExtension(Extension.subjectKeyIdentifier, false, subjectId)
          .addExtension(Extension.authorityKeyIdentifier, false, issuerId);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has SHA-1", e);
    }
  }

  private static byte[] sign(X509v3CertificateBuilder draft, Holder issuer) throws IOException {
    try {
      return draft
          .build(new JcaContentSignerBuilder("SHA256withECDSA").build(issuer.privateKey))
          .getEncoded();
    } catch (OperatorCreationException e) {
      throw new IOException("the key of " + issuer.name + " cannot sign: " + e.getMessage(), e);
    }
  }

  private static GeneralName host(String host) {
    String address = host.replaceFirst("^\\[(.*:.*)]$", "$1");
    if (IPAddress.isValid(address)) {
      return new GeneralName(GeneralName.iPAddress, address);
    }
    boolean isBadAddress = host.matches("\\d+(\\.\\d+){3}");
    if (isBadAddress || !host.matches("(\\*\\.)?[A-Za-z0-9.-]{1,253}")) {
      throw new IllegalArgumentException("'" + host + "' is neither a DNS name nor an IP address");
    }
    return new GeneralName(GeneralName.dNSName, host);
  }

  private static String pem(String label, byte[] bytes) {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
    return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
  }
}
