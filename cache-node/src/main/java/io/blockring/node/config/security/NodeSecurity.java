package io.blockring.node.config.security;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.node.config.SecuritySettings;
import io.blockring.node.config.StartException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The content of the files that section {@code security} names. They are watched for changes.
 *
 * @param keys who may use the S3 and admin ports, as it is now
 * @param tls the identity of the S3 and admin ports; null for plain HTTP
 * @param credentials what this node shows to others
 * @param admission what others show to this node's block and control ports
 * @param events the secret of bucket notifications
 */
public record NodeSecurity(
    Supplier<ApiKeys> keys,
    @Nullable TlsIdentity tls,
    PeerCredentials credentials,
    PeerAdmission admission,
    EventSecret events) {

  /** Reads all files; throws when one of them cannot be used, naming the setting and the file. */
  public static NodeSecurity open(SecuritySettings settings, String advertisedHost)
      throws StartException {
    PeerCredentials credentials = credentials(settings);
    if (credentials.role() != Role.MEMBER) {
      throw new StartException(
          settings.mtls().isOn()
              ? "security.mtls.certificate: %s has no OU=member in its subject: cachectl ca issue --role member"
                  .formatted(settings.mtls().certificate())
              : "security.cluster.tokenFile: %s is a reader's token, and a node needs the members' token"
                  .formatted(settings.cluster().tokenFile()));
    }
    String[] names =
        Stream.concat(Stream.of(advertisedHost), settings.hostNames().stream())
            .filter(name -> !name.startsWith("*."))
            .toArray(String[]::new);
    String keys = settings.keysFile();
    String events = settings.eventsSecretFile();
    SecuritySettings.TlsSettings tls = settings.tls();
    return new NodeSecurity(
        keys.isEmpty() ? ApiKeys::none : read("keysFile", keys, ApiKeys::open),
        tls.isOn()
            ? read("tls", tls.certificate(), file -> TlsIdentity.open(file, Path.of(tls.key())))
            : null,
        credentials,
        PeerAdmission.of(credentials, names),
        events.isEmpty() ? EventSecret.NONE : read("eventsSecretFile", events, EventSecret::open));
  }

  /** Returns the scheme of an address: {@code http} or {@code https}. */
  public String scheme() {
    return tls == null ? "http" : "https";
  }

  private static PeerCredentials credentials(SecuritySettings settings) throws StartException {
    SecuritySettings.MutualTlsSettings mtls = settings.mtls();
    if (mtls.isOn()) {
      return read(
          "mtls",
          mtls.certificate(),
          file -> PeerCredentials.ofCertificate(file, Path.of(mtls.key()), Path.of(mtls.ca())));
    }
    return settings.cluster().isOn()
        ? read("cluster.tokenFile", settings.cluster().tokenFile(), PeerCredentials::ofToken)
        : PeerCredentials.none();
  }

  private interface Parser<T> {
    T read(Path file) throws IOException;
  }

  /** Reads the file that a setting names. A failure names the setting. */
  private static <T> T read(String setting, String file, Parser<T> parser) throws StartException {
    try {
      return parser.read(Path.of(file));
    } catch (IOException e) {
      throw new StartException("security." + setting + ": " + e.getMessage(), e);
    }
  }
}
