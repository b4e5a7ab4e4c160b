package io.blockring.benchmarks.dataset;

import io.blockring.demo.Await;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A program that serves a directory until it is closed. */
final class MountedBy implements AutoCloseable {
  private static final Duration START = Duration.ofSeconds(60);
  private static final long STOP_SECONDS = 20;

  private final String name;
  private final Path directory;
  private final String command;
  private final Process process;

  /**
   * Returns when the directory is mounted.
   *
   * @param command with {@code DIRECTORY}
   */
  MountedBy(Path work, String name, String command) throws IOException, InterruptedException {
    this.name = name;
    this.directory = Files.createDirectories(work.resolve(name.replaceAll("\\W+", "-")));
    this.command = command;
    this.process = start();
    awaitMounted();
  }

  /** A program that does not see this process's settings for S3. */
  private static ProcessBuilder program(String command) {
    ProcessBuilder builder =
        new ProcessBuilder(command.strip().split(" +")).redirectErrorStream(true);
    builder.environment().keySet().removeIf(key -> key.matches("(?i)(AWS|RCLONE)_.*|.*_proxy"));
    return builder;
  }

  private Process start() throws IOException {
    return program(command.replace("DIRECTORY", "" + directory))
        .redirectOutput(Path.of(directory + ".log").toFile())
        .start();
  }

  private void awaitMounted() throws IOException, InterruptedException {
    try {
      Await.until(
          name + " is mounted",
          START,
          () -> isMounted() || !process.isAlive() ? null : "it is not");
      if (!isMounted() || !Files.isDirectory(directory)) {
        throw new IOException(name + " ended: " + Files.readString(Path.of(directory + ".log")));
      }
    } catch (IOException | RuntimeException e) {
      close();
      throw e;
    }
  }

  private boolean isMounted() throws IOException {
    return Files.readString(Path.of("/proc/self/mountinfo")).contains(" " + directory + " ");
  }

  Path file(String key) {
    return directory.resolve(key);
  }

  /** The sum over the processes of the program. */
  double rssMib() throws IOException {
    double kib = 0;
    for (ProcessHandle one : processes()) {
      for (String line : Files.readAllLines(Path.of("/proc/" + one.pid() + "/status"))) {
        kib += line.startsWith("VmRSS:") ? Double.parseDouble(line.replaceAll("\\D", "")) : 0;
      }
    }
    return kib / 1024;
  }

  private List<ProcessHandle> processes() {
    return Stream.concat(Stream.of(process.toHandle()), process.descendants()).toList();
  }

  @Override
  public void close() throws IOException, InterruptedException {
    if (isMounted()) {
      Programs.run("umount", "-l", directory.toString());
    }
    if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
      processes().forEach(ProcessHandle::destroyForcibly);
    }
  }
}
