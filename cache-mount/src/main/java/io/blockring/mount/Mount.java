package io.blockring.mount;

import io.blockring.client.units.ByteSize;
import io.blockring.client.units.Durations;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.MountPoint;
import io.blockring.mount.kernel.SystemCallException;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.TypeConversionException;

/** The commands {@code cachectl mount}, {@code umount}, {@code journal} and {@code csi}. */
@Command(name = "cachectl", synopsisSubcommandLabel = "COMMAND")
public final class Mount {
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
    System.exit(commandLine(arguments).execute(withNewNames(arguments)));
  }

  /** A supervisor is never upgraded, and may pass the names of version 0.2 to each new daemon. */
  static String[] withNewNames(String... arguments) {
    return Stream.of(arguments)
        .map(word -> word.replaceFirst("^--local-", "--file-cache-"))
        .toArray(String[]::new);
  }

  /** Builds the command line. A mount starts sooner without the other commands. */
  static CommandLine commandLine(String... arguments) {
    CommandLine line = new CommandLine(new Mount()).addSubcommand(new MountCommand());
    if (List.of(arguments).indexOf("mount") != 0) {
      Stream.of(new UmountCommand(), new JournalCommand(), new CsiCommand())
          .forEach(line::addSubcommand);
    }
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

  /** Returns the directory that a user has named, who may also name a link to it. */
  static MountPoint pointAt(Path written) throws MountFailure {
    Path absolute = written.toAbsolutePath().normalize();
    if (absolute.getNameCount() == 0) {
      throw MountFailure.wrong("nothing can be mounted on /");
    }
    try {
      MountPoint point = MountPoint.at(absolute);
      return point.isLink() ? new MountPoint(absolute.toRealPath()) : point;
    } catch (IOException e) {
      throw new MountFailure(MountFailure.NOT_FOUND, absolute + ": no such directory", e);
    }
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
    if (failure instanceof SystemCallException call
        && List.of(Errno.EPERM, Errno.EACCES, Errno.ENODEV, Errno.ENOENT).contains(call.errno())) {
      System.err.printf(
          "%sFUSE is not permitted here: %s; it takes /dev/fuse and root (CAP_SYS_ADMIN)%n",
          PREFIX, call.getMessage());
      return MountFailure.NO_FUSE;
    }
    if (failure instanceof IOException) {
      System.err.println(PREFIX + failure);
      return MountFailure.INTERNAL;
    }
    System.err.println(PREFIX + "a fault of the mount itself; please report it:");
    failure.printStackTrace();
    return MountFailure.INTERNAL;
  }
}
