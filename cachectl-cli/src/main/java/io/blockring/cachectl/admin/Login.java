package io.blockring.cachectl.admin;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.ExitCode;
import io.blockring.client.credentials.PeerAuthority;
import io.blockring.client.credentials.SecretFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * The token that is sent to nodes, and the authority whose certificates are trusted. {@link
 * #toString} never shows the token.
 *
 * @param token empty for none
 * @param caFile PEM of the authority that signs the nodes' certificates; empty for those that Java
 *     knows
 */
public record Login(String token, String caFile) {
  public static final Login NONE = new Login("", "");

  /** Reads a token; empty for no file. */
  public static String tokenIn(String file) throws CommandFailure {
    try {
      return file.isEmpty() ? "" : SecretFile.read(Path.of(file)).strip();
    } catch (IOException e) {
      throw new CommandFailure(ExitCode.CONFIG, "token file " + e.getMessage());
    }
  }

  /** Looks an address up, and refuses it when the token would leave this host unencrypted. */
  InetSocketAddress resolve(Address address) throws CommandFailure {
    InetSocketAddress resolved = new InetSocketAddress(address.host(), address.port());
    boolean isRemote = !resolved.isUnresolved() && !resolved.getAddress().isLoopbackAddress();
    if (!token.isEmpty() && !address.isTls() && isRemote) {
      throw CommandFailure.usage(
          "%s: the token would travel in clear. Use https://%s, or a tunnel from 127.0.0.1 (ssh -L)"
              .formatted(address, address.authority()));
    }
    return resolved;
  }

  /** Returns a context that trusts the certificates that the authority has signed. */
  public SSLContext context() throws CommandFailure {
    try {
      if (caFile.isEmpty()) {
        return SSLContext.getDefault();
      }
      SSLContext context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[] {PeerAuthority.read(Path.of(caFile))}, null);
      return context;
    } catch (IOException | GeneralSecurityException e) {
      throw new CommandFailure(
          ExitCode.CONFIG, "CA file " + caFile + " cannot be used: " + e.getMessage());
    }
  }

  @Override
  public String toString() {
    return "Login[" + (token.isEmpty() ? "no token" : "a token") + ", caFile=" + caFile + "]";
  }
}
