package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.Environment;
import io.blockring.cachectl.ExitCode;
import io.blockring.client.credentials.ContextException;
import io.blockring.client.units.Durations;
import java.io.IOException;
import java.io.PrintWriter;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.UnmatchedArgumentException;

/** The command {@code cachectl}. */
@Command(
    name = "cachectl",
    description = "Shows and operates a Blockring cluster through the admin port of its nodes.",
    synopsisSubcommandLabel = "COMMAND",
    footer = {
      "  cachectl status",
      "  cachectl warmup /models/sd --wait",
      "  cachectl --address gpu-01,gpu-02 nodes",
      "",
      "cachectl serve starts a node, and cachectl mount mounts files as a directory (umount ends it).",
      "cachectl journal shows the files that a writable mount could not save.",
      "cachectl csi gives folders of such a directory to the pods of Kubernetes.",
      "In the source tree, ./cachectl demo starts a sample cluster. Each has its own --help.",
      "A PATH is /VOLUME/KEY, a URL such as s3://BUCKET/KEY or hf://ORG/MODEL, or a path in a mount.",
      "Which cluster: --address, else --context, else CACHECTL_ADDRESS, else CACHECTL_CONTEXT,",
      "else the current context of ~/.config/blockring/config.yaml, else the one that cachectl init has",
      "written to /etc/blockring (or CACHECTL_ETC), else 127.0.0.1:7073.",
      "With --address, the token of /etc/blockring goes only to the nodes of its own cluster."
    })
public final class Cachectl {
  /** The commands, in the order in which help lists them. */
  static final Map<String, Supplier<Subcommand>> COMMANDS = new LinkedHashMap<>();

  static {
    COMMANDS.put("status", StatusCommand::new);
    COMMANDS.put("nodes", NodesCommand::new);
    COMMANDS.put("top", TopCommand::new);
    COMMANDS.put("why", WhyCommand::new);
    COMMANDS.put("bench", BenchCommand::new);
    COMMANDS.put("audit", AuditCommand::new);
    COMMANDS.put("node", NodesCommand.Node::new);
    COMMANDS.put("ring", RingCommand::new);
    COMMANDS.put("repair", RingCommand.Repair::new);
    COMMANDS.put("forget-unsaved", StatusCommand.ForgetUnsaved::new);
    COMMANDS.put("volumes", VolumesCommand::new);
    COMMANDS.put("mirror", VolumesCommand.Mirror::new);
    COMMANDS.put("bypass", VolumesCommand.Bypass::new);
    COMMANDS.put("ls", LsCommand::new);
    COMMANDS.put("du", DuCommand::new);
    COMMANDS.put("stat", StatCommand::new);
    COMMANDS.put("cat", CatCommand::new);
    COMMANDS.put("import", ImportCommand::new);
    COMMANDS.put("warmup", WarmupCommand::new);
    COMMANDS.put("gate", GateCommand::new);
    COMMANDS.put("verify", VerifyCommand::new);
    COMMANDS.put("unpin", KeepCommand.Unpin::new);
    COMMANDS.put("evict", KeepCommand.Evict::new);
    COMMANDS.put("purge", KeepCommand.Purge::new);
    COMMANDS.put("apply", ApplyCommand::new);
    COMMANDS.put("diff", ApplyCommand.Diff::new);
    COMMANDS.put("export", ApplyCommand.Exporter::new);
    COMMANDS.put("doctor", DoctorCommand::new);
    COMMANDS.put("init", InitCommand::new);
    COMMANDS.put("kubernetes-node", KubernetesNodeCommand::new);
    COMMANDS.put("ca", CredentialsCommand.Ca::new);
    COMMANDS.put("token", CredentialsCommand.Token::new);
    COMMANDS.put("context", ContextCommand::new);
    COMMANDS.put("completion", CompletionCommand::new);
  }

  /** What replaces the commands and options that version 0.4 has removed. */
  private static final Map<String, String> REPLACED =
      Map.of(
          "find", "cachectl ls -r, or find in a mount",
          "get", "cachectl cat PATH > FILE",
          "pin", "cachectl warmup PATH --pin",
          "origin", "cachectl doctor, or cachectl serve --check for a new bucket",
          "mounts", "cachectl volumes",
          "--mount", "--volume");

  @Mixin private final Invocation invocation;

  // Read by picocli, which prints the version.
  @SuppressWarnings("UnusedVariable")
  @Option(names = "--version", versionHelp = true, description = "Show the version.")
  private boolean isVersionWanted;

  private Cachectl(Environment environment) {
    this.invocation = new Invocation(environment);
  }

  public static void main(String[] arguments) {
    // Jackson needs this class, whose tables take an eighth of a short command's time.
    Thread.ofPlatform().daemon().start(() -> Objects.requireNonNull(BigDecimal.ONE));
    int code = run(Environment.ofProcess(), arguments);
    if (code != 0) {
      System.exit(code); // It searches all jars for a logger, which takes a fifth.
    }
  }

  /**
   * Runs one command line.
   *
   * @return the {@link ExitCode}'s number
   */
  public static int run(Environment environment, String... arguments) {
    if (arguments.length == 2 && arguments[0].equals("__complete")) {
      CompletionCommand.answer(environment, arguments[1].equals("bash"));
      return 0;
    }
    int code = commandLine(environment, arguments).execute(arguments);
    if (environment.out().checkError() && code == 0) {
      if (!writesToPipe()) {
        environment.err().println("cachectl: standard output cannot be written");
      }
      return ExitCode.CANNOT_WRITE.code();
    }
    return code;
  }

  /** A write to a pipe fails only when its reader has left, as {@code head} does on purpose. */
  private static boolean writesToPipe() {
    try {
      return Files.readSymbolicLink(Path.of("/proc/self/fd/1")).toString().startsWith("pipe:");
    } catch (IOException e) {
      return false;
    }
  }

  /**
   * Builds a command line with only the commands that the arguments name, because picocli takes
   * longer to inspect twenty commands than the cluster takes to answer one. When the arguments name
   * none, it has all commands, so that help and suggestions are complete.
   */
  static CommandLine commandLine(Environment environment, String... arguments) {
    Cachectl root = new Cachectl(environment);
    CommandLine line = new CommandLine(root);
    String version = Cachectl.class.getPackage().getImplementationVersion();
    line.getCommandSpec().version("blockring " + (version == null ? "development" : version));
    List<String> given = Arrays.asList(arguments);
    boolean isAll = COMMANDS.keySet().stream().noneMatch(given::contains);
    COMMANDS.forEach((name, command) -> {
      if (isAll || given.contains(name)) {
        line.addSubcommand(command.get());
      }
    });
    CommandLine node = line.getSubcommands().get("node");
    if (node != null) {
      node.addSubcommand(new DrainCommand());
    }
    root.prepare(line);
    return line.registerConverter(Duration.class, Cachectl::duration)
        .setUsageHelpWidth(100)
        .setAllowSubcommandsAsOptionParameters(true)
        .setOut(new PrintWriter(environment.out(), true, StandardCharsets.UTF_8))
        .setErr(new PrintWriter(environment.err(), true, StandardCharsets.UTF_8))
        .setParameterExceptionHandler((failure, _) -> root.refuse(failure))
        .setExecutionExceptionHandler((failure, command, parsed) -> root.fail(failure));
  }

  private static Duration duration(String text) {
    try {
      Duration time = Durations.parse(text);
      if (time.toDays() > 99_999) { // A deadline counts nanoseconds, which would overflow.
        throw new IllegalArgumentException("'" + text + "' is more than 99999d");
      }
      return time;
    } catch (IllegalArgumentException e) {
      throw new CommandLine.TypeConversionException(e.getMessage()); // Shown without its class.
    }
  }

  Invocation invocation() {
    return invocation;
  }

  private void prepare(CommandLine line) {
    if (line.getCommandSpec().userObject() instanceof Subcommand command) {
      command.invocation = invocation;
    }
    line.getCommandSpec().usageMessage().footerHeading("%nExamples:%n");
    line.getSubcommands().values().forEach(this::prepare);
  }

  private int refuse(ParameterException failure) {
    invocation.err().println("cachectl: " + failure.getMessage());
    String word =
        failure instanceof UnmatchedArgumentException unknown && !unknown.getUnmatched().isEmpty()
            ? unknown.getUnmatched().getFirst().split("=", 2)[0]
            : "";
    if (REPLACED.containsKey(word)) {
      invocation.err().println("'" + word + "' is gone. Use " + REPLACED.get(word) + ".");
    } else {
      UnmatchedArgumentException.printSuggestions(failure, invocation.err());
    }
    String command = failure.getCommandLine().getCommandSpec().qualifiedName();
    invocation.err().println("See " + command + " --help");
    return ExitCode.USAGE.code();
  }

  private int fail(Exception failure) {
    invocation.out().flush();
    if (failure instanceof CommandFailure expected) {
      invocation.err().println("cachectl: " + expected.getMessage());
      return expected.exitCode().code();
    }
    if (failure instanceof ContextException context) {
      ExitCode code =
          switch (context.kind()) {
            case INVALID -> ExitCode.CONFIG;
            case NOT_FOUND -> ExitCode.NOT_FOUND;
            case CANNOT_WRITE -> ExitCode.CANNOT_WRITE;
          };
      return fail(new CommandFailure(code, String.valueOf(context.getMessage())));
    }
    invocation.err().println("cachectl: a fault of cachectl itself; please report it:");
    failure.printStackTrace(invocation.err());
    return ExitCode.INTERNAL.code();
  }
}
