package io.blockring.mount;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.host.Mounted;
import io.blockring.mount.kernel.FuseDevice;
import io.blockring.mount.kernel.MountPoint;
import io.blockring.mount.kernel.ThisProcess;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.lang.management.ManagementFactory;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts {@code supervisor.sh}, which holds the mount and runs this program as its {@link Daemon}.
 *
 * @param options the options of {@code cachectl mount}, which each daemon gets
 */
record Supervisor(List<String> options, MountPoint target, MountState state) {
  /** The daemon prints this line once the mount answers. Earlier lines are for the user. */
  static final String READY = "ready";

  /** The script opens {@code /dev/fuse} under this number. */
  static final int DESCRIPTOR = 3;

  private static final String SCRIPT = "supervisor.sh";

  /** This process becomes the supervisor, so that no idle JVM stays. */
  void runInForeground() throws IOException {
    ThisProcess.replaceWith(command(List.of()));
  }

  /** The same for a mount that runs already, and whose descriptor that process holds. */
  void join(long holder) throws IOException {
    List<String> command = command(List.of());
    int copy = ThisProcess.copyDescriptor(holder, DESCRIPTOR);
    // The JVM reads its own classes from that number, and sh cannot name a descriptor above 9.
    command.addAll(
        0, List.of("/bin/bash", "-c", "exec \"$0\" \"$@\" " + DESCRIPTOR + "<&" + copy + "-"));
    ThisProcess.replaceWith(command);
  }

  /** Prints one line and returns when the mount answers. */
  void startInBackground(@Nullable Path chosenLog)
      throws MountFailure, IOException, InterruptedException {
    Path log = chosenLog != null ? chosenLog.toAbsolutePath() : defaultLog();
    makePrivate(log, chosenLog != null);
    long before = Files.exists(log) ? Files.size(log) : 0;
    List<String> command = command(List.of("--in-background"));
    command.addFirst("setsid");
    Process process =
        new ProcessBuilder(command)
            .redirectInput(new File("/dev/null"))
            .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    if (!awaitReady(process)) {
      int code = process.waitFor();
      boolean isOwnStatus = code >= MountFailure.USAGE && code <= MountFailure.CONFIG;
      throw new MountFailure(isOwnStatus ? code : MountFailure.INTERNAL, reason(log, before));
    }
    String source = target.source().substring(Mounted.SOURCE_PREFIX.length());
    // With %d, the command would load the locale's data first.
    System.out.printf(
        "%s is mounted at %s (process %s, log %s)%n", source, target, process.pid(), log);
  }

  /**
   * Creates the log with the permissions 0600, because it names the files of a private mount. A log
   * that the operator has prepared keeps its permissions.
   *
   * @throws MountFailure when another user has taken the default name, as anybody can in /tmp
   */
  static void makePrivate(Path log, boolean isChosen) throws MountFailure, IOException {
    Set<PosixFilePermission> own = PosixFilePermissions.fromString("rw-------");
    try {
      Files.createFile(log, PosixFilePermissions.asFileAttribute(own));
    } catch (FileAlreadyExistsException e) {
      if (isChosen) {
        return;
      }
      int owner = (int) Files.getAttribute(log, "unix:uid", LinkOption.NOFOLLOW_LINKS);
      if (owner != ThisProcess.userId() || Files.isSymbolicLink(log)) {
        throw new MountFailure(
            MountFailure.CONFIG,
            "the log %s is a link or another user's file: remove it, or give --log".formatted(log),
            e);
      }
      Files.setPosixFilePermissions(log, own);
    }
  }

  private static boolean awaitReady(Process process) throws IOException {
    // After Ctrl-C the supervisor must not go on and mount.
    Thread cancel = new Thread(process.toHandle()::destroy, "cancel");
    Runtime.getRuntime().addShutdownHook(cancel);
    FuseDevice.prepare(); // The exit needs it.
    BufferedReader lines = process.inputReader(UTF_8);
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (line.equals(READY)) {
        Runtime.getRuntime().removeShutdownHook(cancel);
        return true;
      }
      System.err.println(Mount.PREFIX + line);
    }
    return false;
  }

  private List<String> command(List<String> moreOptions) throws IOException {
    Path script = state.directory().resolve(SCRIPT);
    try (InputStream text = Supervisor.class.getResourceAsStream(SCRIPT)) {
      // This makes a new file, so a running supervisor keeps its own script.
      Files.copy(Objects.requireNonNull(text), script, StandardCopyOption.REPLACE_EXISTING);
    }
    List<String> command = new ArrayList<>(List.of("/bin/sh", "" + script, "" + target));
    command.addAll(program());
    command.addAll(List.of("mount", "--state=" + state.directory()));
    command.addAll(moreOptions);
    command.addAll(options);
    return command;
  }

  /** After an upgrade, only the launcher knows the right runtime, flags and ahead-of-time cache. */
  private static List<String> program() {
    String launcher = System.getenv("CACHECTL_MOUNT_LAUNCHER");
    if (launcher != null) {
      return List.of(launcher);
    }
    String classPath =
        Stream.of(System.getProperty("java.class.path").split(":", -1))
            .map(entry -> new File(entry).getAbsolutePath())
            .collect(Collectors.joining(":"));
    List<String> java = new ArrayList<>();
    java.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    java.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    java.addAll(List.of("-cp", classPath, Mount.class.getName()));
    return List.copyOf(java);
  }

  /** The last line that the process wrote before it ended says what was wrong. */
  private static String reason(Path log, long before) throws IOException {
    try (InputStream logged = Files.newInputStream(log)) {
      logged.skipNBytes(before);
      return new String(logged.readAllBytes(), UTF_8)
          .lines()
          .filter(line -> line.startsWith(Mount.PREFIX))
          .map(line -> line.substring(Mount.PREFIX.length()))
          .reduce("the daemon died; its log is " + log, (_, last) -> last);
    }
  }

  private Path defaultLog() {
    return writableOrTemporary("/var/log")
        .resolve("blockring-mount" + target.toString().replace('/', '-') + ".log");
  }

  static Path writableOrTemporary(String folder) {
    return Path.of(
        Files.isWritable(Path.of(folder)) ? folder : System.getProperty("java.io.tmpdir"));
  }
}
