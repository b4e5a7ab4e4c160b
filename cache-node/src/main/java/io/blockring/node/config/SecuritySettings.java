package io.blockring.node.config;

import static io.blockring.node.config.Settings.checkBoth;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Section {@code security}: who may ask, what is encrypted, and what may leave loopback. */
public record SecuritySettings(
    String keysFile,
    List<String> hostNames,
    String eventsSecretFile,
    TlsSettings tls,
    ClusterSecretSettings cluster,
    MutualTlsSettings mtls,
    Network network,
    List<String> declaredOrigins) {

  /** What the ports may do without when they leave loopback: nothing, TLS, or credentials too. */
  public enum Network {
    UNTRUSTED,
    TRUSTED,
    OPEN
  }

  /** Section {@code security.tls}: the S3 and admin ports. */
  public record TlsSettings(String certificate, String key) {

    public TlsSettings {
      checkBoth("certificate", !certificate.isEmpty(), "key", !key.isEmpty());
    }

    public boolean isOn() {
      return !certificate.isEmpty();
    }
  }

  /** Section {@code security.cluster}: tokens on the block and control ports. */
  public record ClusterSecretSettings(String tokenFile) {

    public boolean isOn() {
      return !tokenFile.isEmpty();
    }
  }

  /** Section {@code security.mtls}: the block and control ports, both ways. */
  public record MutualTlsSettings(String certificate, String key, String ca) {

    public MutualTlsSettings {
      checkBoth("certificate", !certificate.isEmpty(), "key", !key.isEmpty());
      checkBoth("certificate", !certificate.isEmpty(), "ca", !ca.isEmpty());
    }

    public boolean isOn() {
      return !certificate.isEmpty();
    }
  }

  public SecuritySettings {
    String domains =
        hostNames.stream()
            .filter(name -> name.contains("*"))
            .distinct()
            .collect(Collectors.joining(" "));
    Settings.check(
        domains.matches("(\\*(\\.[A-Za-z0-9-]+)+)?"),
        "hostNames",
        domains,
        "one *.DOMAIN without a port");
    if (mtls.isOn() && cluster.isOn()) {
      throw new IllegalArgumentException(
          "cluster.tokenFile: it and security.mtls are two ways for one purpose, so set one");
    }
  }

  public boolean insecure() {
    return network == Network.OPEN;
  }

  /** Returns the domain of the S3 port's virtual hosts; empty if there is none. */
  public String domain() {
    return hostNames.stream()
        .filter(name -> name.startsWith("*."))
        .findFirst()
        .orElse("*.")
        .substring(2);
  }

  /** Returns what this node lacks to listen beyond loopback; empty if it lacks nothing. */
  String missingBeyondLoopback() {
    if (insecure()) {
      return "";
    }
    boolean trustedNetwork = network == Network.TRUSTED;
    List<String> missing = new ArrayList<>();
    if (keysFile.isEmpty()) {
      missing.add("S3 and admin need security.keysFile");
    }
    if (!tls.isOn() && !trustedNetwork) {
      missing.add(
          "S3 and admin need security.tls.certificate and .key (or --trusted-network, when nobody"
              + " there listens in)");
    }
    if (!mtls.isOn() && !(trustedNetwork && cluster.isOn())) {
      missing.add(
          "blocks and control need security.mtls.certificate, .key and .ca (or --trusted-network"
              + " and security.cluster.tokenFile)");
    }
    return String.join("; ", missing);
  }
}
