package io.blockring.benchmarks.mount;

import io.blockring.demo.Await;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** A program that serves a directory until it is closed. */
public final class MountedBy implements AutoCloseable {
  private static final Duration START = Duration.ofSeconds(60);
  private static final long STOP_SECONDS = 20;

  private final String name;
  private final Path directory;
  private final Path cache;
  private final String command;
  private Process process;

  /**
   * Returns when the directory is mounted.
   *
   * @param command with {@code DIRECTORY}, and {@code CACHE} if the program keeps files on disk
   */
  public MountedBy(Path work, String name, String command)
      throws IOException, InterruptedException {
    this.name = name;
    this.directory = Files.createDirectories(work.resolve(name.replaceAll("\\W+", "-")));
    this.cache = Files.createDirectories(Path.of(directory + "-cache"));
    this.command = command;
    this.process = start();
    awaitMounted();
  }

  static MountedBy blockring(Path work, LocalNode node, String... options)
      throws IOException, InterruptedException {
    return new MountedBy(
        work,
        options.length == 0 ? "blockring" : "blockring " + options[0],
        "./cachectl mount /models DIRECTORY --foreground --node %s %s"
            .formatted(node.controlAddress(), String.join(" ", options)));
  }

  static MountedBy withCopies(Path work, LocalNode node) throws IOException, InterruptedException {
    return blockring(work, node, "--file-cache-dir", "CACHE", "--file-cache-size", "1TiB");
  }

  /** A program that does not see this process's settings for S3. */
  static ProcessBuilder program(String command) {
    ProcessBuilder builder =
        new ProcessBuilder(command.strip().split(" +")).redirectErrorStream(true);
    builder.environment().keySet().removeIf(key -> key.matches("(?i)(AWS|RCLONE)_.*|.*_proxy"));
    return builder;
  }

  private Process start() throws IOException {
    return program(command.replace("DIRECTORY", "" + directory).replace("CACHE", "" + cache))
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

  String name() {
    return name;
  }

  public Path file(String key) {
    return directory.resolve(key);
  }

  boolean isOurs() {
    return name.startsWith("blockring");
  }

  /** Returns when a file that was read is on the disk, if the program keeps files there. */
  void awaitCopy(String key) throws IOException, InterruptedException {
    if (command.contains("--file-cache-dir")) {
      Await.until(
          "the copy is complete",
          START,
          () -> {
            byte[] value = (byte[]) Files.getAttribute(file(key), "user:blockring.local");
            String percent = new String(value, StandardCharsets.US_ASCII);
            return percent.equals("100") ? null : percent + " %";
          });
    }
  }

  /** The next read finds nothing of the file in the page cache, nor in a cache of the program. */
  void forget(String key) throws IOException, InterruptedException {
    if (isOurs()) {
      // Our process stays, because a JVM's speed depends on its age.
      dropPages(key);
      Programs.run("find", "" + cache, "-name", "*.data", "-delete");
    } else {
      close();
      Programs.run("find", "" + cache, "-mindepth", "1", "-delete");
      process = start();
      awaitMounted();
    }
  }

  /** Drops a file of our mount, and its copy, from the page cache. */
  void dropPages(String key) throws IOException {
    for (String copy : Programs.run("find", "" + cache, "-name", "*.data").lines().toList()) {
      dropPages(Path.of(copy));
    }
    dropPages(file(key));
  }

  static void dropPages(Path file) throws IOException {
    Programs.run("dd", "status=none", "if=" + file, "iflag=nocache", "count=0");
    String resident = Programs.run("fincore", "-bnro", "RES", file.toString()).strip();
    if (Long.parseLong(resident) != 0) {
      throw new IOException(resident + " bytes of " + file + " are still in the page cache");
    }
  }

  /** Processor time of the program's processes so far, in steps of 10 ms. */
  double cpuSeconds() {
    return processes().stream()
        .mapToDouble(one -> one.info().totalCpuDuration().orElse(Duration.ZERO).toMillis() / 1e3)
        .sum();
  }

  /** The sum of each process's highest RSS. */
  double peakRssMib() throws IOException {
    return statusMib("VmHWM");
  }

  /** The sum of each process's present RSS. */
  public double rssMib() throws IOException {
    return statusMib("VmRSS");
  }

  private double statusMib(String field) throws IOException {
    double kib = 0;
    for (ProcessHandle one : processes()) {
      for (String line : Files.readAllLines(Path.of("/proc/" + one.pid() + "/status"))) {
        kib += line.startsWith(field) ? Double.parseDouble(line.replaceAll("\\D", "")) : 0;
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

  /** Mounts that are closed together. */
  record Group(List<MountedBy> all) implements AutoCloseable {
    Group() {
      this(new ArrayList<>());
    }

    MountedBy add(MountedBy mount) {
      all.add(mount);
      return mount;
    }

    /** There and back, so that no mount always follows the same neighbour. */
    List<MountedBy> inRound(int round) {
      return round % 2 == 0 ? all : all.reversed();
    }

    @Override
    public void close() throws IOException, InterruptedException {
      for (MountedBy mount : all) {
        mount.close();
      }
    }
  }
}
