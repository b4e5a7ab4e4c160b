package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.demo.Await;
import io.blockring.demo.LocalNode;
import io.blockring.mount.staging.Journal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserDefinedFileAttributeView;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** {@code cachectl mount} as its users run it: a background process and a directory. */
final class MountedDirectory implements AutoCloseable {
  private static final Duration SLOW = Duration.ofSeconds(60);
  private static final String JOURNAL = Journal.ATTRIBUTE.substring("user.".length());
  private static final Pattern PROCESS = Pattern.compile("\\(process (\\d+), log (.*)\\)");

  /** What a program ended with. */
  record Ended(int status, String output) {}

  private final Path directory;
  private final ProcessHandle process;
  private final String said;

  private MountedDirectory(Path directory, ProcessHandle process, String said) {
    this.directory = directory;
    this.process = process;
    this.said = said;
  }

  static boolean isPermitted() {
    return Files.isWritable(Path.of("/dev/fuse")) && "root".equals(System.getProperty("user.name"));
  }

  /** Skips the test, with the reason, where this machine cannot mount. */
  static void assumePermitted() {
    boolean isPermitted = isPermitted();
    if (!isPermitted) {
      System.out.println("SKIPPED: mounting takes root and a writable /dev/fuse");
    }
    assumeTrue(isPermitted, "mounting takes root and a writable /dev/fuse");
  }

  /** Mounts through one node; returns when the directory answers. */
  static MountedDirectory mount(String path, Path directory, LocalNode node, String... options)
      throws IOException, InterruptedException {
    return mount(List.of(), path, directory, node, options);
  }

  /** The same with more flags for the daemon's JVM. */
  static MountedDirectory mount(
      List<String> jvmFlags, String path, Path directory, LocalNode node, String... options)
      throws IOException, InterruptedException {
    Path log = directory.resolveSibling(directory.getFileName() + ".log");
    List<String> arguments = new ArrayList<>(javaCommand());
    arguments.addAll(1, jvmFlags);
    arguments.addAll(List.of("mount", path, directory.toString()));
    arguments.addAll(
        List.of("--node", node.host().bound() + ":" + node.ports().control(), "--log", "" + log));
    arguments.addAll(List.of(options));
    Ended ended = run(arguments.toArray(String[]::new));
    assertThat(ended.status()).as(ended.output()).isZero();
    Matcher said = PROCESS.matcher(ended.output());
    assertThat(said.find()).as(ended.output()).isTrue();
    ProcessHandle process = ProcessHandle.of(Long.parseLong(said.group(1))).orElseThrow();
    return new MountedDirectory(directory, process, ended.output());
  }

  /** Runs {@code mount} or {@code umount}. */
  static Ended cachectl(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(javaCommand());
    command.addAll(List.of(arguments));
    return run(command.toArray(String[]::new));
  }

  static List<String> javaCommand() throws IOException {
    return NodeArchive.command("io.blockring.mount.Mount");
  }

  /** Runs any program; its standard output and error are one. */
  static Ended run(String... command) throws IOException, InterruptedException {
    return run(SLOW, command);
  }

  static Ended run(Duration within, String... command) throws IOException, InterruptedException {
    Path output = Files.createTempFile("mount-it", ".out");
    try {
      Process started =
          new ProcessBuilder(command)
              .redirectErrorStream(true)
              .redirectInput(Path.of("/dev/null").toFile())
              .redirectOutput(output.toFile())
              .start();
      if (!started.waitFor(within)) {
        started.descendants().forEach(ProcessHandle::destroyForcibly);
        started.destroyForcibly();
        throw new IOException(String.join(" ", command) + " did not end within " + within);
      }
      return new Ended(
          started.exitValue(),
          new String(Files.readAllBytes(output), StandardCharsets.UTF_8).strip());
    } finally {
      Files.delete(output);
    }
  }

  Path path(String below) {
    return directory.resolve(below);
  }

  /** Returns the failed commits below a folder of a writable mount. */
  List<Journal.Entry> journal(String folder) throws IOException {
    ByteBuffer lines = ByteBuffer.allocate(64 << 10);
    attributes(folder).read(JOURNAL, lines);
    return StandardCharsets.US_ASCII
        .decode(lines.flip())
        .toString()
        .lines()
        .map(Journal.Entry::parse)
        .toList();
  }

  /** Gives up all failed commits of a writable mount. */
  void discardJournal() throws IOException {
    attributes("").write(JOURNAL, StandardCharsets.US_ASCII.encode("discard"));
  }

  private UserDefinedFileAttributeView attributes(String folder) {
    return Files.getFileAttributeView(path(folder), UserDefinedFileAttributeView.class);
  }

  /** What the command said when it had mounted. */
  String said() {
    return said;
  }

  boolean isMounted() throws IOException {
    return Files.readString(Path.of("/proc/self/mounts")).contains(" " + directory + " ");
  }

  boolean isRunning() {
    return process.isAlive();
  }

  long supervisorPid() {
    return process.pid();
  }

  boolean outlivesDaemon() {
    return !said.contains("a restart needs Linux 6.9");
  }

  /** SIGKILL for the daemon; does nothing on a kernel where that would end the mount. */
  void killDaemon() throws IOException, InterruptedException {
    if (!outlivesDaemon()) {
      return;
    }
    ProcessHandle daemon = daemon();
    daemon.destroyForcibly();
    awaitEnd(daemon);
  }

  /** Waits until a daemon answers, and returns its process. */
  ProcessHandle daemon() throws IOException, InterruptedException {
    run("stat", "-f", directory.toString());
    return process.children().findFirst().orElse(process);
  }

  /** SIGTERM. */
  void terminate() throws InterruptedException {
    process.destroy();
    awaitEnd();
  }

  void awaitEnd() throws InterruptedException {
    awaitEnd(process);
  }

  private static void awaitEnd(ProcessHandle process) throws InterruptedException {
    Await.until(
        "process " + process.pid() + " is gone",
        SLOW,
        () -> process.isAlive() ? "it is still there" : null);
  }

  @Override
  public void close() throws IOException, InterruptedException {
    if (isMounted()) {
      // -f aborts the connection, so that no reader of a failed test waits for ever.
      run("umount", "-flc", directory.toString());
    }
    // Files that this JVM maps until it collects them keep the mount, and with it the process.
    List<ProcessHandle> daemons = process.children().toList();
    process.destroy();
    // A failed test may have left its daemon stopped.
    daemons.forEach(ProcessHandle::destroyForcibly);
    awaitEnd();
  }
}
