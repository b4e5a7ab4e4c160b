package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.admin.Address;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Login;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.credentials.ContextFile;
import io.blockring.client.host.Mounted;
import io.blockring.client.units.Durations;
import java.io.PrintStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;

/** One run of cachectl: the options that every command takes, and what follows from them. */
public final class Invocation {
  private static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration MAX_TIMEOUT = Duration.ofMinutes(5);

  /** How answers are shown. */
  public enum Output {
    /** For people: sizes rounded, units in words. */
    table,
    /** For programs: as the admin API gives it. */
    json
  }

  private final Environment environment;
  private @Nullable PathNames pathNames;

  @Option(
      names = "--address",
      paramLabel = "HOST[:PORT][,...]",
      hideParamSyntax = true,
      split = ",",
      scope = ScopeType.INHERIT,
      description = "Admin address of a node; several with commas, tried in order.")
  private List<String> addresses = List.of();

  @Option(
      names = "--context",
      paramLabel = "NAME",
      scope = ScopeType.INHERIT,
      description = "Cluster from the configuration file instead of the current one.")
  private String context = "";

  @Option(
      names = "--token-file",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "File with the token of a key. Otherwise: CACHECTL_TOKEN, or the context's.")
  private String tokenFile = "";

  @Option(
      names = "--ca-file",
      paramLabel = "FILE",
      scope = ScopeType.INHERIT,
      description = "PEM of the nodes' certificate authority. Otherwise: CACHECTL_CA_FILE.")
  private String caFile = "";

  @Option(
      names = "--timeout",
      paramLabel = "TIME",
      scope = ScopeType.INHERIT,
      description = "Longest wait for an answer (10s; at most 5m); with --wait for the end.")
  private @Nullable Duration timeout;

  @Option(
      names = {"-o", "--output"},
      paramLabel = "FORM",
      scope = ScopeType.INHERIT,
      description = "table or json. Default: table.")
  private Output output = Output.table;

  // Read by picocli, which prints the help.
  @SuppressWarnings("UnusedVariable")
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  private boolean isHelpWanted;

  Invocation(Environment environment) {
    this.environment = environment;
  }

  public Environment environment() {
    return environment;
  }

  public PrintStream out() {
    return environment.out();
  }

  PrintStream err() {
    return environment.err();
  }

  void pause(Duration length) throws InterruptedException {
    environment.pause().pause(length);
  }

  public boolean isJson() {
    return output == Output.json;
  }

  /** Shows an answer to people. */
  interface View {
    void print(Json answer) throws CommandFailure;
  }

  /** Prints an answer: unchanged with {@code -o json}, else through the view. */
  void print(Json answer, View view) throws CommandFailure {
    if (isJson()) {
      out().println(answer.source());
    } else {
      view.print(answer);
    }
  }

  /** Prints an answer: unchanged with {@code -o json}, else the objects as a table. */
  void print(Json answer, List<Json> objects, Columns columns) throws CommandFailure {
    print(answer, _ -> columns.table(objects).print(out()));
  }

  /** Prints an answer: unchanged with {@code -o json}, else the words. */
  void print(Json answer, String words) {
    out().println(isJson() ? answer.source() : words);
  }

  /** Returns a client for the cluster that the options, the environment or the context name. */
  public AdminClient client() throws CommandFailure {
    return client(DEFAULT_TIMEOUT);
  }

  /**
   * Returns a client for a request that takes longer than most.
   *
   * @param otherwise the timeout when {@code --timeout} was not given
   */
  public AdminClient client(Duration otherwise) throws CommandFailure {
    Duration chosen = timeout == null ? otherwise : timeout;
    if (chosen.isZero() || chosen.compareTo(MAX_TIMEOUT) > 0) {
      throw CommandFailure.mustBe("--timeout", Durations.format(chosen), "from 1ms to 5m");
    }
    return clientWithin(chosen);
  }

  /**
   * Returns a client for polling. {@code --timeout} then bounds the whole wait, not each answer.
   */
  public AdminClient pollingClient() throws CommandFailure {
    return clientWithin(DEFAULT_TIMEOUT);
  }

  /** Returns the cluster's path for a name that the user gave: see {@link PathNames}. */
  String path(String name) throws CommandFailure {
    if (pathNames == null) {
      pathNames =
          new PathNames(
              () -> pollingClient().ask(Request.get("volumes")).objects("volumes"), Mounted.TABLE);
    }
    return pathNames.inCluster(name);
  }

  /**
   * Also has a node resolve a name of the Hub, so that all requests of a command mean one commit.
   * Warm-ups and gates do not need this, because their endpoints take such names.
   */
  String fixedPath(String name) throws CommandFailure {
    if (!name.startsWith(PathNames.HUB)) {
      return path(name);
    }
    // The node may have to list the repository first.
    Request first = Request.get("list").with("path", name).with("limit", "1");
    return client(Duration.ofMinutes(1)).ask(first.with("from", "index")).text("path");
  }

  /** Returns {@code --timeout}; null when it was not given. */
  public @Nullable Duration timeout() {
    return timeout;
  }

  /** An option wins over the environment, and that over the context or the server's defaults. */
  private AdminClient clientWithin(Duration answer) throws CommandFailure {
    String ca = or(caFile, environment.variable("CACHECTL_CA_FILE"));
    String token =
        tokenFile.isEmpty()
            ? environment.variable("CACHECTL_TOKEN").strip()
            : Login.tokenIn(tokenFile);
    boolean hasToken = !token.isEmpty() || !tokenFile.isEmpty();
    String name = chosenContext();
    if (!name.isEmpty()) {
      ContextFile.Context chosen = contexts().context(name);
      Login login =
          new Login(hasToken ? token : Login.tokenIn(chosen.tokenFile()), or(ca, chosen.caFile()));
      return new AdminClient(Address.parseAll(String.join(",", chosen.addresses())), answer, login);
    }
    String named =
        addresses.isEmpty()
            ? environment.variable("CACHECTL_ADDRESS")
            : String.join(",", addresses);
    boolean isNamed = !addresses.isEmpty() || !named.isEmpty();
    ServerDefaults server = ServerDefaults.read(environment, !isNamed);
    List<Address> nodes = isNamed ? server.completed(named) : server.nodes();
    ca = or(ca, server.login().caFile());
    if (!hasToken && (!isNamed || server.isOwnCluster(nodes, ca))) {
      token = server.login().token();
    }
    return new AdminClient(nodes, answer, new Login(token, ca));
  }

  private static String or(String given, String otherwise) {
    return given.isEmpty() ? otherwise : given;
  }

  /** Returns a context that keeps {@code --token-file} and {@code --ca-file}. */
  public ContextFile.Context newContext(List<String> addresses, String readerTokenFile) {
    return new ContextFile.Context(
        addresses, absolute(tokenFile), absolute(caFile), absolute(readerTokenFile));
  }

  private static String absolute(String file) {
    return file.isEmpty() ? "" : Path.of(file).toAbsolutePath().toString();
  }

  /** Returns the context's name; empty when addresses were given, or no context is chosen. */
  private String chosenContext() {
    boolean areNamed =
        !addresses.isEmpty()
            || (context.isEmpty() && !environment.variable("CACHECTL_ADDRESS").isEmpty());
    if (areNamed) {
      return "";
    }
    String named = or(context, environment.variable("CACHECTL_CONTEXT"));
    // Without a file of contexts, the YAML parser is not even loaded.
    return named.isEmpty() && contextPath().toFile().exists() ? contexts().current() : named;
  }

  private Path contextPath() {
    return ContextFile.pathIn(environment.variables());
  }

  public ContextFile contexts() {
    return ContextFile.read(contextPath());
  }
}
