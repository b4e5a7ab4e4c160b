package io.blockring.mount;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Starts this program again in the background, and waits until that process serves or exits. */
final class Daemon {
  /** What it says on its standard output once the mount answers. */
  static final String READY = "ready";

  private final String[] arguments;
  private final Target target;
  private final Path log;

  Daemon(String[] arguments, Target target, @Nullable Path log) {
    this.arguments = arguments;
    this.target = target;
    this.log = log != null ? log.toAbsolutePath() : defaultLog(target);
  }

  /** Prints one line and returns when it serves. */
  void start() throws MountFailure, InterruptedException {
    try {
      long before = Files.exists(log) ? Files.size(log) : 0;
      Process process =
          new ProcessBuilder(command())
              .redirectInput(Path.of("/dev/null").toFile())
              .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()))
              .start();
      String first = process.inputReader(StandardCharsets.UTF_8).readLine();
      if (READY.equals(first)) {
        String source = target.source().substring("blockring:".length());
        System.out.printf(
            "%s is mounted at %s (process %d, log %s)%n", source, target, process.pid(), log);
        return;
      }
      int code = process.waitFor();
      boolean isOwnStatus = code >= MountFailure.USAGE && code <= MountFailure.CONFIG;
      throw new MountFailure(isOwnStatus ? code : MountFailure.INTERNAL, reason(before));
    } catch (IOException e) {
      throw new MountFailure(
          MountFailure.INTERNAL, "the background process does not start: " + e.getMessage(), e);
    }
  }

  private List<String> command() {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
    command.addAll(List.of("-cp", System.getProperty("java.class.path"), Mount.class.getName()));
    command.addAll(List.of(arguments));
    command.add("--in-background");
    return command;
  }

  /** The last line that the process wrote before it ended says what was wrong. */
  private String reason(long before) throws IOException {
    byte[] all = Files.readAllBytes(log);
    String logged =
        new String(all, (int) before, (int) (all.length - before), StandardCharsets.UTF_8);
    String last = "";
    for (String line : logged.lines().toList()) {
      if (line.startsWith(Mount.PREFIX)) {
        last = line.substring(Mount.PREFIX.length());
      }
    }
    return last.isEmpty() ? "the background process died; its log is " + log : last;
  }

  private static Path defaultLog(Target target) {
    Path logs = Path.of("/var/log");
    Path folder =
        Files.isWritable(logs) ? logs : Path.of(System.getProperty("java.io.tmpdir", "/tmp"));
    return folder.resolve("blockring-mount" + target.toString().replace('/', '-') + ".log");
  }
}
