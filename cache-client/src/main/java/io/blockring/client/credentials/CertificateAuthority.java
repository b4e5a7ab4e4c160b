package io.blockring.client.credentials;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.blockring.client.namespace.Digest;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import javax.security.auth.x500.X500Principal;

/**
 * A cluster's certificate authority: {@code ca.pem} and {@code ca-key.pem} in one directory. It
 * writes X.509 certificates (RFC 5280) with P-256 keys beside them, and never replaces a file.
 */
public record CertificateAuthority(Path directory) {
  private static final String CA = "ca";
  private static final Duration CLOCK_SKEW = Duration.ofHours(1);

  // Tags of DER.
  private static final int INTEGER = 0x02;
  private static final int BITS = 0x03;
  private static final int OCTETS = 0x04;
  private static final int OID = 0x06;
  private static final int UTC_TIME = 0x17;
  private static final int GENERALIZED_TIME = 0x18;
  private static final int SEQUENCE = 0x30;
  private static final int KEY_ID = 0x80;
  private static final int DNS_NAME = 0x82;
  private static final int IP_ADDRESS = 0x87;
  private static final int EXTENSIONS = 0xa3;

  // Identifiers of extensions.
  private static final String SUBJECT_KEY_ID = "551d0e";
  private static final String KEY_USAGE = "551d0f";
  private static final String ALTERNATIVE_NAMES = "551d11";
  private static final String BASIC_CONSTRAINTS = "551d13";
  private static final String AUTHORITY_KEY_ID = "551d23";
  private static final String EXTENDED_KEY_USAGE = "551d25";

  private static final byte[] TRUE = hex("0101ff");
  private static final byte[] VERSION_3 = hex("a003020102");
  private static final byte[] ECDSA_SHA256 = der(SEQUENCE, der(OID, hex("2a8648ce3d040302")));
  private static final byte[] SERVER_AUTH = der(OID, hex("2b06010505070301"));
  private static final byte[] CLIENT_AUTH = der(OID, hex("2b06010505070302"));
  private static final byte[] SIGNS_CERTIFICATES = der(BITS, hex("0204"));
  private static final byte[] SIGNS_HANDSHAKES = der(BITS, hex("0780"));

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

    byte[] keyId() {
      return Digest.algorithm("SHA-1").digest(publicKey.getEncoded());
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
    List<byte[]> extensions =
        List.of(
            critical(BASIC_CONSTRAINTS, der(SEQUENCE, TRUE)),
            critical(KEY_USAGE, SIGNS_CERTIFICATES));
    return write(CA, self, sign(self, self, expiry, extensions));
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
    List<byte[]> extensions = new ArrayList<>();
    extensions.add(critical(BASIC_CONSTRAINTS, der(SEQUENCE)));
    extensions.add(critical(KEY_USAGE, SIGNS_HANDSHAKES));
    if (role == Role.MEMBER) {
      List<String> all = new ArrayList<>(hosts);
      all.addAll(List.of(name.replace('_', '-'), "localhost", "127.0.0.1", "::1"));
      byte[][] names =
          all.stream().distinct().map(CertificateAuthority::host).toArray(byte[][]::new);
      extensions.add(extension(ALTERNATIVE_NAMES, der(SEQUENCE, names)));
      extensions.add(extension(EXTENDED_KEY_USAGE, der(SEQUENCE, CLIENT_AUTH, SERVER_AUTH)));
    } else {
      extensions.add(extension(EXTENDED_KEY_USAGE, der(SEQUENCE, CLIENT_AUTH)));
    }
    Holder subject = Holder.generate("CN=" + name + ",OU=" + role.label());
    return write(name, subject, sign(issuer, subject, expiry, extensions));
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

  private static byte[] sign(Holder issuer, Holder subject, Instant expiry, List<byte[]> more) {
    List<byte[]> extensions = new ArrayList<>(more);
    extensions.add(extension(SUBJECT_KEY_ID, der(OCTETS, subject.keyId())));
    extensions.add(extension(AUTHORITY_KEY_ID, der(SEQUENCE, der(KEY_ID, issuer.keyId()))));
    byte[] body =
        der(
            SEQUENCE,
            VERSION_3,
            der(INTEGER, new BigInteger(127, new SecureRandom()).toByteArray()),
            ECDSA_SHA256,
            issuer.name.getEncoded(),
            der(SEQUENCE, time(Instant.now().minus(CLOCK_SKEW)), time(expiry)),
            subject.name.getEncoded(),
            subject.publicKey.getEncoded(),
            der(EXTENSIONS, der(SEQUENCE, extensions.toArray(byte[][]::new))));
    try {
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(issuer.privateKey);
      signature.update(body);
      return der(SEQUENCE, body, ECDSA_SHA256, der(BITS, new byte[1], signature.sign()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every Java platform has ECDSA", e);
    }
  }

  private static byte[] host(String host) {
    if (host.contains(":") || host.matches("\\d+(\\.\\d+){3}")) {
      return der(IP_ADDRESS, InetAddress.ofLiteral(host).getAddress());
    }
    if (!host.matches("(\\*\\.)?[A-Za-z0-9.-]{1,253}")) {
      throw new IllegalArgumentException("'" + host + "' is neither a DNS name nor an IP address");
    }
    return der(DNS_NAME, host.getBytes(US_ASCII));
  }

  private static byte[] time(Instant instant) {
    boolean isShort = instant.atZone(ZoneOffset.UTC).getYear() < 2050;
    var format = DateTimeFormatter.ofPattern((isShort ? "yy" : "yyyy") + "MMddHHmmss'Z'");
    String text = format.format(instant.atZone(ZoneOffset.UTC));
    return der(isShort ? UTC_TIME : GENERALIZED_TIME, text.getBytes(US_ASCII));
  }

  private static byte[] extension(String id, byte[] value) {
    return der(SEQUENCE, der(OID, hex(id)), der(OCTETS, value));
  }

  private static byte[] critical(String id, byte[] value) {
    return der(SEQUENCE, der(OID, hex(id)), TRUE, der(OCTETS, value));
  }

  /** Tag, length, content. */
  private static byte[] der(int tag, byte[]... parts) {
    int length = List.of(parts).stream().mapToInt(part -> part.length).sum();
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    out.write(tag);
    int lengthBytes = Math.max(1, Integer.BYTES - Integer.numberOfLeadingZeros(length) / 8);
    if (length >= 0x80) {
      out.write(0x80 | lengthBytes);
    }
    for (int i = lengthBytes - 1; i >= 0; i--) {
      out.write(length >> (8 * i));
    }
    List.of(parts).forEach(out::writeBytes);
    return out.toByteArray();
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }

  private static String pem(String label, byte[] bytes) {
    String lines = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
    return "-----BEGIN " + label + "-----\n" + lines + "\n-----END " + label + "-----\n";
  }
}
