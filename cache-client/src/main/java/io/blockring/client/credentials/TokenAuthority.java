package io.blockring.client.credentials;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;

/**
 * A cluster's {@code member.token} in a directory. It issues tokens as files NAME.token beside it,
 * with permissions 0600, and never replaces a file. Each method returns the file that it wrote.
 */
public record TokenAuthority(Path directory) {
  /** Creates the members' token. */
  public Path init() throws IOException {
    return SecretFile.create(file(Role.MEMBER.label()), PeerToken.random() + "\n");
  }

  /** Copies the members' token: all members have the same one. */
  public Path issueMember(String name) throws IOException {
    return SecretFile.create(file(name), SecretFile.read(file(Role.MEMBER.label())));
  }

  /**
   * Derives a reader's token from the first line of the members' token.
   *
   * @throws IllegalArgumentException unless the name is 1 to 64 of A-Z a-z 0-9 . _ -
   */
  public Path issueReader(String name, Instant expiry) throws IOException {
    PeerToken members = PeerToken.read(file(Role.MEMBER.label())).getFirst();
    return SecretFile.create(file(name), members.issueReader(name, expiry) + "\n");
  }

  private Path file(String name) {
    PeerToken.requireName(name);
    return directory.resolve(name + ".token");
  }
}
