package io.blockring.mount;

import io.blockring.client.units.ByteSize;
import io.blockring.client.units.Durations;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Function;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.TypeConversionException;

/** The commands {@code cachectl mount}, {@code umount}, {@code journal} and {@code csi}. */
@Command(name = "cachectl", synopsisSubcommandLabel = "COMMAND")
public final class Mount implements Runnable {
  /** Begins the one line that says what is wrong. */
  static final String PREFIX = "cachectl: ";

  // Read by picocli, which prints the help.
  @SuppressWarnings("UnusedVariable")
  @Option(
      names = {"-h", "--help"},
      usageHelp = true,
      scope = ScopeType.INHERIT,
      description = "Show this help.")
  private boolean isHelpWanted;

  private Mount() {}

  /**
   * Runs one of the commands.
   *
   * @param arguments the command's name, and what belongs to it
   */
  public static void main(String[] arguments) {
    System.setProperty("logback.configurationFile", "mount-logback.xml");
    System.exit(commandLine(arguments).execute(arguments));
  }

  /** Builds the command line. The reference page is generated from it too. */
  static CommandLine commandLine(String... arguments) {
    CommandLine line =
        new CommandLine(new Mount())
            .addSubcommand(new MountCommand(arguments))
            .addSubcommand(new UmountCommand())
            .addSubcommand(new JournalCommand())
            .addSubcommand(new CsiCommand());
    // A supervisor runs its daemons in /, and names the directory where the user has mounted.
    Path base = Path.of(System.getenv().getOrDefault("CACHECTL_WORKING_DIRECTORY", ""));
    return withUnits(line)
        .registerConverter(Path.class, base::resolve)
        .setUsageHelpWidth(100)
        .setParameterExceptionHandler((failure, given) -> refuse(failure))
        .setExecutionExceptionHandler((failure, command, parsed) -> fail(failure));
  }

  /** Options take sizes and times as the settings of a node do. */
  static CommandLine withUnits(CommandLine line) {
    return line.registerConverter(ByteSize.class, text -> read(text, ByteSize::parse))
        .registerConverter(Duration.class, text -> read(text, Durations::parse));
  }

  private static <T> T read(String text, Function<String, T> parser) {
    try {
      return parser.apply(text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(e.getMessage());
    }
  }

  /** Runs only when no command was named. */
  @Override
  public void run() {
    throw new ParameterException(
        new CommandLine(this), "name a command: mount, umount, journal or csi");
  }

  private static int refuse(ParameterException failure) {
    System.err.println(PREFIX + failure.getMessage());
    System.err.println(
        "See " + failure.getCommandLine().getCommandSpec().qualifiedName() + " --help");
    return MountFailure.USAGE;
  }

  private static int fail(Exception failure) {
    if (failure instanceof MountFailure expected) {
      System.err.println(PREFIX + expected.getMessage());
      return expected.status();
    }
    System.err.println(PREFIX + "a fault of the mount itself; please report it:");
    failure.printStackTrace();
    return MountFailure.INTERNAL;
  }
}
