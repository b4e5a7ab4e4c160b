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
            .toArray(String[]::new);
    return new NodeSecurity(
        keys(settings.keysFile()),
        tls(settings.tls()),
        credentials,
        PeerAdmission.of(credentials, names),
        events(settings.eventsSecretFile()));
  }

  /** Returns the scheme of an address: {@code http} or {@code https}. */
  public String scheme() {
    return tls == null ? "http" : "https";
  }

  private static Supplier<ApiKeys> keys(String file) throws StartException {
    try {
      return file.isEmpty() ? ApiKeys::none : ApiKeys.open(Path.of(file));
    } catch (IOException e) {
      throw new StartException("security.keysFile: " + e.getMessage(), e);
    }
  }

  private static EventSecret events(String file) throws StartException {
    try {
      return file.isEmpty() ? EventSecret.NONE : EventSecret.open(Path.of(file));
    } catch (IOException e) {
      throw new StartException("security.eventsSecretFile: " + e.getMessage(), e);
    }
  }

  private static @Nullable TlsIdentity tls(SecuritySettings.TlsSettings tls) throws StartException {
    try {
      return tls.isOn() ? TlsIdentity.open(Path.of(tls.certificate()), Path.of(tls.key())) : null;
    } catch (IOException e) {
      throw new StartException("security.tls: " + e.getMessage(), e);
    }
  }

  private static PeerCredentials credentials(SecuritySettings settings) throws StartException {
    SecuritySettings.MutualTlsSettings mtls = settings.mtls();
    try {
      if (mtls.isOn()) {
        return PeerCredentials.ofCertificate(
            Path.of(mtls.certificate()), Path.of(mtls.key()), Path.of(mtls.ca()));
      }
      return settings.cluster().isOn()
          ? PeerCredentials.ofToken(Path.of(settings.cluster().tokenFile()))
          : PeerCredentials.none();
    } catch (IOException e) {
      String setting = mtls.isOn() ? "security.mtls: " : "security.cluster.tokenFile: ";
      throw new StartException(setting + e.getMessage(), e);
    }
  }
}
