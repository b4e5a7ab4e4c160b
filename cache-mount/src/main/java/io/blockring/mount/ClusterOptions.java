package io.blockring.mount;

import static io.blockring.mount.MountFailure.wrong;

import com.google.common.base.Throwables;
import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.TlsProbe;
import io.blockring.client.credentials.ContextException;
import io.blockring.client.credentials.ContextFile;
import io.blockring.client.credentials.PeerCredentials;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/** How a mount reaches its cluster: addresses and credentials. */
final class ClusterOptions {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(250);

  @Option(
      names = "--node",
      paramLabel = "HOST[:PORT][,...]",
      hideParamSyntax = true,
      split = ",",
      description = {
        "Control address of a node; several with commas. One that answers is enough, the others",
        "are learnt. Default: CACHECTL_NODE, the context's hosts, those of /etc/blockring/mount.env with its credentials, else 127.0.0.1:7072."
      })
  private List<String> nodes = List.of();

  @Option(
      names = "--zone",
      paramLabel = "NAME",
      description = {
        "The zone of this host, as the nodes here call it (node.zone): nodes in it are read first."
      })
  String zone = "";

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      description = "A reader's token (cachectl token issue), where the cluster asks for one.")
  private @Nullable Path tokenFile;

  @Option(
      names = "--mtls-certificate",
      paramLabel = "FILE",
      description = {
        "PEM of a reader's certificate and its chain, where the cluster's ports ask for one"
            + " (security.mtls).",
        "Only together with the next two."
      })
  private @Nullable Path mtlsCertificate;

  @Option(
      names = "--mtls-key",
      paramLabel = "FILE",
      description = "PEM of its private key (PKCS #8), permissions 0600 or 0640.")
  private @Nullable Path mtlsKey;

  @Option(
      names = "--mtls-ca",
      paramLabel = "FILE",
      description = "PEM of the authority of this cluster.")
  private @Nullable Path mtlsCa;

  @Option(
      names = "--context",
      paramLabel = "NAME",
      description =
          "Hosts and token of this context. Default: CACHECTL_CONTEXT, else the current one.")
  private String context = "";

  @Option(
      names = "--wait",
      paramLabel = "TIME",
      description = "How long to wait for a node that is still starting. Default: 60s.")
  private Duration maxWait = Duration.ofSeconds(60);

  void check() throws MountFailure {
    long mtls = Stream.of(mtlsCertificate, mtlsKey, mtlsCa).filter(Objects::nonNull).count();
    if (mtls % 3 != 0) {
      throw wrong("--mtls-certificate, --mtls-key and --mtls-ca are only used together");
    }
    if (mtls > 0 && tokenFile != null) {
      throw wrong("--mtls-… and --token-file are two ways for one purpose: give one");
    }
  }

  /**
   * Takes what the command line lacks from the environment, then from the context, then from the
   * server's defaults.
   *
   * @return the added values as options, so that later daemons do not depend on the context of
   *     their time
   */
  List<String> fillIn(Map<String, String> environment) throws MountFailure {
    List<String> added = new ArrayList<>();
    String hosts = environment.getOrDefault("CACHECTL_NODE", "");
    ContextFile.Context chosen =
        !context.isEmpty() || (nodes.isEmpty() && hosts.isEmpty()) ? context(environment) : null;
    if (chosen != null) {
      hosts = String.join(",", chosen.hosts());
      if (tokenFile == null && mtlsCertificate == null) {
        tokenFile = readerToken(chosen);
        if (tokenFile != null) {
          added.add("--token-file=" + tokenFile);
        }
      }
    }
    if (nodes.isEmpty() && hosts.isEmpty() && tokenFile == null && mtlsCa == null) {
      added.addAll(takeServerDefaults(environment));
    }
    if (nodes.isEmpty()) {
      nodes = List.of((hosts.isEmpty() ? "127.0.0.1" : hosts).split(","));
      added.add("--node=" + String.join(",", nodes));
    }
    return added;
  }

  /** Takes the options that {@code cachectl init} has written for this server, and returns them. */
  private List<String> takeServerDefaults(Map<String, String> environment) throws MountFailure {
    Path file = Path.of(environment.getOrDefault("CACHECTL_ETC", "/etc/blockring"), "mount.env");
    Properties defaults = new Properties();
    try {
      defaults.load(new StringReader(Files.isReadable(file) ? Files.readString(file) : ""));
    } catch (IOException e) {
      throw new MountFailure(MountFailure.CONFIG, file + " cannot be read: " + e.getMessage(), e);
    }
    // The other words are for the unit, which passes on the whole line.
    String[] options =
        Stream.of(defaults.getProperty("MOUNT_CONNECTION", "").split(" +"))
            .filter(word -> word.matches("--(node|token-file|mtls-\\w+)=.*"))
            .toArray(String[]::new);
    // picocli takes the present values of the fields for their defaults.
    Mount.withUnits(new CommandLine(this)).parseArgs(options);
    return List.of(options);
  }

  private ContextFile.@Nullable Context context(Map<String, String> environment)
      throws MountFailure {
    String name = context.isEmpty() ? environment.getOrDefault("CACHECTL_CONTEXT", "") : context;
    try {
      ContextFile file = ContextFile.read(ContextFile.pathIn(environment));
      name = name.isEmpty() ? file.current() : name;
      return name.isEmpty() ? null : file.context(name);
    } catch (ContextException e) {
      boolean isUnknown = e.kind() == ContextException.Kind.NOT_FOUND;
      throw new MountFailure(isUnknown ? MountFailure.NOT_FOUND : MountFailure.CONFIG, e);
    }
  }

  private static @Nullable Path readerToken(ContextFile.Context context) {
    if (!context.readerTokenFile().isEmpty()) {
      return Path.of(context.readerTokenFile());
    }
    Path file = Path.of(context.tokenFile());
    try {
      PeerCredentials.ofToken(file);
      return file;
    } catch (IOException e) {
      // The context has no token, or a key of the admin API, which the control port does not take.
      return null;
    }
  }

  /**
   * Connects once, without waiting for a node; see {@link CacheClient#connect(CacheClientSettings,
   * Path)}.
   */
  CacheClient connect(@Nullable Path topologyFile) throws MountFailure, IOException {
    // The page cache is this reader's memory, so the client keeps nothing itself. The mount has its
    // own read-ahead, which knows what the kernel has.
    return CacheClient.connect(
        new CacheClientSettings(nodes(), 0, credentials(), zone), topologyFile);
  }

  /**
   * Waits for a node that is starting, but not for one that refuses the credentials.
   *
   * @param progress gets one line when the wait begins
   */
  CacheClient awaitCluster(@Nullable Path topologyFile, Consumer<String> progress)
      throws MountFailure, InterruptedException {
    long start = System.nanoTime();
    CacheClient client = null;
    for (boolean isFirst = true; ; isFirst = false) {
      String problem = nodes() + " knows no member that takes reads";
      try {
        client = client != null ? client : connect(topologyFile);
        if (client.isReady()) {
          return client;
        }
      } catch (IOException e) {
        checkCredentials(e);
        problem = e.getMessage();
      }
      if (System.nanoTime() - start >= maxWait.toNanos()) {
        if (client != null) {
          client.close();
        }
        throw new MountFailure(MountFailure.UNAVAILABLE, "no node answers: " + problem);
      }
      if (isFirst) {
        progress.accept(
            "waiting up to %d s (--wait) for one of %s".formatted(maxWait.toSeconds(), nodes()));
      }
      Thread.sleep(RETRY_PAUSE);
    }
  }

  private void checkCredentials(IOException failure) throws MountFailure {
    if (failure instanceof ControlException call && call.isAboutCredentials()) {
      Throwable cause = Throwables.getRootCause(call);
      throw new MountFailure(MountFailure.DENIED, advice() + ": " + cause.getMessage(), failure);
    }
    for (ControlAddress node : nodes()) {
      if (mtlsCertificate == null && TlsProbe.speaksTls(node, TlsProbe.TIMEOUT)) {
        throw new MountFailure(
            MountFailure.DENIED,
            node + " asks for a reader's --mtls-certificate, --mtls-key and --mtls-ca");
      }
    }
  }

  private String advice() {
    if (tokenFile != null) {
      return "the cluster does not accept --token-file " + tokenFile;
    }
    return mtlsCertificate != null
        ? "the cluster does not accept --mtls-certificate "
            + mtlsCertificate
            + ", or has another --mtls-ca"
        : "the cluster asks for a reader's --token-file (cachectl token issue --role reader NAME)";
  }

  List<ControlAddress> nodes() throws MountFailure {
    List<ControlAddress> addresses = new ArrayList<>();
    for (String one : nodes) {
      try {
        addresses.add(ControlAddress.parse(one));
      } catch (IllegalArgumentException e) {
        throw wrong("the address of a node is HOST or HOST:PORT, not '" + one + "'");
      }
    }
    return addresses;
  }

  /** Returns the credentials that the mount presents to the nodes. */
  PeerCredentials credentials() throws MountFailure {
    String option = tokenFile != null ? "--token-file" : "--mtls-…";
    try {
      if (tokenFile != null) {
        return PeerCredentials.ofToken(tokenFile);
      }
      return mtlsCertificate != null && mtlsKey != null && mtlsCa != null
          ? PeerCredentials.ofCertificate(mtlsCertificate, mtlsKey, mtlsCa)
          : PeerCredentials.none();
    } catch (IOException e) {
      throw new MountFailure(MountFailure.CONFIG, option + ": " + e.getMessage(), e);
    }
  }
}
