package io.blockring.node.config.security;

import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.Role;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.Period;
import java.util.List;

/** A short-lived authority for members on loopback. */
public final class Certificates {
  private final CertificateAuthority authority;

  /** The authority's certificate. */
  public final Path ca;

  public Certificates(Path directory) throws IOException {
    authority = new CertificateAuthority(directory);
    ca = authority.init(Instant.now().plus(Period.ofDays(3)));
  }

  /** Returns the file of a new member's certificate. */
  public Path issue(String name) throws IOException {
    return authority.issue(Role.MEMBER, name, List.of(), Instant.now().plus(Period.ofDays(2)));
  }

  /** Returns the credentials of a new reader. */
  public PeerCredentials reader(String name) throws IOException {
    Path file = authority.issue(Role.READER, name, List.of(), Instant.now().plus(Period.ofDays(2)));
    return PeerCredentials.ofCertificate(file, key(name), ca);
  }

  public Path key(String name) {
    return authority.key(name);
  }
}
