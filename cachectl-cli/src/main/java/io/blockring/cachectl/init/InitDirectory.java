package io.blockring.cachectl.init;

import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.credentials.TokenAuthority;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;

/**
 * A cluster's credentials, with a folder {@code servers/HOST} for each server. A later run only
 * adds servers and keys to the same cluster.
 */
public record InitDirectory(Path root, Installation installation) {
  private static final Duration AUTHORITY_OUTLIVES = Duration.ofDays(3650);

  /** Adds to a server's folder what starts its programs: systemd or the Helm chart. */
  public interface Launch {
    /**
     * @param folder has the server's credentials in {@code etc}
     */
    void write(InitDirectory directory, String server, Path folder) throws IOException;
  }

  /** Returns the folder to copy to a server. */
  public Path folder(String server) {
    return root.resolve("servers").resolve(server);
  }

  /** The servers that have no folder yet. */
  public List<String> newServers() {
    return installation.servers().stream().filter(one -> !Files.exists(folder(one))).toList();
  }

  /** Whether an earlier run chose tokens and this one certificates, or the reverse. */
  public boolean hasOtherAuthority() {
    return Files.exists(root.resolve(installation.isEncrypted() ? "member.token" : "ca.pem"));
  }

  /** Writes a new server's folder, whose certificates and reader's token expire at that time. */
  public void write(String server, Instant expiry, Launch launch) throws IOException {
    addKey("operator", "role: operator, token: '%s'");
    addKey("metrics", "role: monitor, token: '%s'");
    String job = installation.jobKey();
    String role = installation.writable().isEmpty() ? "reader" : "writer";
    addKey(
        job,
        "role: " + role + ", accessKeyId: " + job + ", secretAccessKey: '%1$s', token: '%1$s'");
    if (!installation.writable().isEmpty()) {
      addKey("mount", "role: mount, token: '%s'");
    }
    // The folder gets its name when it is complete.
    Path draft = Files.createTempDirectory(root, "unfinished-");
    Path etc = SecretFile.createDirectories(draft.resolve("etc"));
    if (installation.isEncrypted()) {
      issueCertificates(server, etc, expiry);
    } else {
      issueTokens(server, etc, expiry);
    }
    copy("keys.yaml", etc);
    installation.writeBucketFiles(etc);
    launch.write(this, server, draft);
    SecretFile.createDirectories(root.resolve("servers"));
    Files.move(draft, folder(server));
  }

  /** Returns the secret of a key that {@link #write} has made. */
  String secretOf(String key) throws IOException {
    return Files.readString(root.resolve(key + ".token")).strip();
  }

  /** Makes a key once. Its file stays, so a key that was deleted from the keys does not return. */
  private void addKey(String name, String fields) throws IOException {
    Path keys = root.resolve("keys.yaml");
    if (!Files.exists(keys)) {
      SecretFile.create(keys, "keys:\n");
    }
    if (!Files.exists(root.resolve(name + ".token"))) {
      String secret = secret();
      String entry = "  %s: {%s}\n".formatted(name, fields.formatted(secret));
      Files.writeString(keys, Files.readString(keys).stripTrailing() + "\n" + entry);
      SecretFile.create(root.resolve(name + ".token"), secret + "\n");
    }
  }

  private void issueCertificates(String server, Path etc, Instant expiry) throws IOException {
    CertificateAuthority authority = new CertificateAuthority(root);
    if (!Files.exists(authority.certificate("ca"))) {
      authority.init(expiry.plus(AUTHORITY_OUTLIVES));
    }
    copy("ca.pem", etc);
    Files.move(authority.issue(Role.MEMBER, server, List.of(), expiry), etc.resolve("node.pem"));
    Files.move(authority.key(server), etc.resolve("node-key.pem"));
    Files.move(authority.issue(Role.READER, server, List.of(), expiry), etc.resolve("reader.pem"));
    Files.move(authority.key(server), etc.resolve("reader-key.pem"));
  }

  private void issueTokens(String server, Path etc, Instant expiry) throws IOException {
    TokenAuthority authority = new TokenAuthority(root);
    if (!Files.exists(root.resolve("member.token"))) {
      authority.init();
    }
    copy("member.token", etc);
    Files.move(authority.issueReader(server, expiry), etc.resolve("reader.token"));
  }

  private void copy(String name, Path etc) throws IOException {
    SecretFile.create(etc.resolve(name), Files.readString(root.resolve(name)));
  }

  private static String secret() {
    byte[] bytes = new byte[24];
    new SecureRandom().nextBytes(bytes);
    return HexFormat.of().formatHex(bytes);
  }
}
