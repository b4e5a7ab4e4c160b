package io.blockring.benchmarks.installed;

import io.blockring.client.credentials.SecretFile;
import io.blockring.demo.Await;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * One server: a mount namespace with the folders of an installation, and in a fleet also a network
 * namespace behind a bridge. Its programs start as the systemd units start them, but as root.
 */
final class Server implements AutoCloseable {
  static final String LOCALHOST = "localhost";

  private static final String WRITE_TOKEN = "the-token-of-the-benchmarks-writer";
  private static final Duration START = Duration.ofMinutes(3);
  private static final String FOLDERS =
      """
      mount --bind "$0" /etc/blockring
      mount --bind "$1" /var/lib/blockring
      mount -t tmpfs -o mode=755 run /run/blockring
      echo
      exec cat
      """;
  private static final String LINK =
      """
      ip link add "s$0" mtu 9000 type veth peer name eth0 mtu 9000 netns "$0"
      ip link set "s$0" master fleet up
      nsenter -t "$0" -n sh -ec "ip link set lo up; ip addr add $1/24 dev eth0; ip link set eth0 up"
      """;

  private final String launcher;
  private final Path config;
  private final Path folder;
  private final String host;
  private final Process namespaces;
  private final List<Process> programs = new ArrayList<>();

  /**
   * @param config what {@code cachectl init} wrote
   * @param host an address in the bridge's network, or {@link #LOCALHOST} for a lone machine
   */
  Server(String launcher, Path config, String host) throws IOException {
    this.launcher = launcher;
    this.config = config;
    this.host = host;
    this.folder = config.resolve("servers").resolve(host);
    String kinds = host.equals(LOCALHOST) ? "-m" : "-mn";
    String state = "" + Files.createDirectories(stateFolder());
    namespaces =
        new ProcessBuilder("unshare", kinds, "sh", "-ec", FOLDERS, "" + etc(), state).start();
    if (namespaces.inputReader().readLine() == null) {
      throw new IOException(host + " has no namespaces: " + namespaces.errorReader().readLine());
    }
    if (!host.equals(LOCALHOST)) {
      Programs.run("sh", "-ec", LINK, "" + namespaces.pid(), host);
    }
  }

  String host() {
    return host;
  }

  /** The folder that this server sees as {@code /etc/blockring}. */
  Path etc() {
    return folder.resolve("etc");
  }

  /** The folder that this server sees as {@code /var/lib/blockring}. */
  Path stateFolder() {
    return folder.resolve("state");
  }

  /** Starts the node. The JVM's options are empty, except in the one row that needs some. */
  Process startNode(String javaOptions) throws IOException {
    String command = launcher + " serve --config=/etc/blockring/node.yaml";
    String systemd = "STATE_DIRECTORY=/var/lib/blockring RUNTIME_DIRECTORY=/run/blockring";
    return start(
        "node", "env %s BLOCKRING_JAVA_OPTIONS='%s' %s".formatted(systemd, javaOptions, command));
  }

  /** Returns false if the node ends before it is ready. */
  boolean awaitReady(Process node) throws InterruptedException {
    Await.until(
        host + " is ready",
        START,
        () -> !node.isAlive() || admin("/readyz") != null ? null : "it is not");
    return node.isAlive();
  }

  /** Returns the sum of those series of a metric whose labels contain this text. */
  double metric(String name, String label) throws IOException {
    return admin("/metrics")
        .lines()
        .filter(line -> line.startsWith(name + " ") || line.startsWith(name + "{"))
        .filter(line -> line.contains(label))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }

  private String admin(String path) throws IOException {
    String token = Files.readString(config.resolve("metrics.token")).strip();
    return run("%s -H 'Authorization: Bearer %s'".formatted(curl(7073, path), token));
  }

  /** Returns the command that GETs an object from the S3 port, with the key of {@code init}. */
  String get(String key) throws IOException {
    String secret = Files.readString(config.resolve("job.token")).strip();
    return curl(7070, "/models/" + key)
        + " --aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD -u job:"
        + secret;
  }

  private String curl(int port, String path) {
    return "curl -sSf --cacert /etc/blockring/ca.pem %s://127.0.0.1:%d%s"
        .formatted(scheme(), port, path);
  }

  private String scheme() {
    return host.equals(LOCALHOST) ? "http" : "https";
  }

  /** Returns the command line of an operator. */
  String cachectl(String arguments) {
    return "%s %s --address=%s://127.0.0.1 --token-file=%s %s"
        .formatted(
            launcher,
            arguments,
            scheme(),
            config.resolve("operator.token"),
            host.equals(LOCALHOST) ? "" : "--ca-file=/etc/blockring/ca.pem");
  }

  /** A program that serves a directory, which this process reaches under that path. */
  record Mount(String name, Process process, Path directory) {
    /** The directory as the server's own programs see it, without {@code /proc/PID/root}. */
    Path inside() {
      return Path.of("/").resolve(directory.subpath(3, directory.getNameCount()));
    }

    /** Returns the nodes behind this mount, and its own program. */
    List<Process> with(List<Process> nodes) {
      return Stream.concat(nodes.stream(), Stream.of(process)).toList();
    }
  }

  /** Mounts the volume with the options of {@code init}. */
  Mount mount(String javaOptions) throws IOException, InterruptedException {
    return mountWith(javaOptions, "");
  }

  /** Makes the volume that was read writable, and adds a key for mounts. */
  void allowWrites() throws IOException {
    Files.writeString(
        etc().resolve("node.yaml"), "    writable: true\n", StandardOpenOption.APPEND);
    Files.writeString(
        etc().resolve("keys.yaml"),
        "  saver: {role: mount, token: %s, paths: [/models]}\n".formatted(WRITE_TOKEN),
        StandardOpenOption.APPEND);
    SecretFile.create(etc().resolve("write.token"), WRITE_TOKEN);
  }

  /** Needs a node that has started after {@link #allowWrites}. The mode is that of {@code init}. */
  Mount mountWritable() throws IOException, InterruptedException {
    return mountWith(
        "",
        "--writable --mode=0666 --staging-dir=CACHE --write-token-file=/etc/blockring/write.token");
  }

  Mount mountWith(String javaOptions, String options) throws IOException, InterruptedException {
    return mount(
        "blockring",
        "env BLOCKRING_JAVA_OPTIONS='%s' %s mount --foreground %s /models DIRECTORY"
            .formatted(javaOptions, launcher, options));
  }

  /**
   * Returns when a program has mounted its directory.
   *
   * @param command with {@code DIRECTORY}, and {@code CACHE} if the program keeps files on disk
   */
  Mount mount(String name, String command) throws IOException, InterruptedException {
    Path directory = Files.createTempDirectory(folder, name);
    Path cache = Files.createTempDirectory(folder, name);
    Process process =
        start(name, command.replace("DIRECTORY", "" + directory).replace("CACHE", "" + cache));
    Path self = Path.of("/proc/" + namespaces.pid());
    Await.until(
        name + " is mounted",
        START,
        () ->
            !process.isAlive()
                    || Files.readString(self.resolve("mountinfo")).contains(" " + directory + " ")
                ? null
                : "it is not");
    if (!process.isAlive()) {
      throw new IOException(name + " ended: " + log(name));
    }
    return new Mount(name, process, Path.of(self + "/root" + directory));
  }

  /** Starts a shell command, whose output goes to the log of this name. */
  Process start(String name, String command) throws IOException {
    Process process =
        new ProcessBuilder(inside("exec " + command))
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve(name + ".log").toFile())
            .start();
    programs.add(process);
    return process;
  }

  String log(String name) throws IOException {
    return Files.readString(folder.resolve(name + ".log"));
  }

  /** Runs a shell command to its end, and returns what it printed. */
  String run(String command) throws IOException {
    return Programs.run(inside(command));
  }

  /** Returns the words that run a shell command on this server. */
  String[] inside(String command) {
    return new String[] {"nsenter", "-t", "" + namespaces.pid(), "-m", "-n", "sh", "-c", command};
  }

  /** Returns the words that put a program into this server's network. */
  List<String> inNetwork() {
    return List.of("nsenter", "-t", "" + namespaces.pid(), "-n");
  }

  /** Stops all programs, the youngest first. */
  void stopPrograms() throws InterruptedException {
    for (Process process : programs.reversed()) {
      List<ProcessHandle> children = process.descendants().toList();
      process.destroy();
      process.waitFor(20, TimeUnit.SECONDS);
      process.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    }
    programs.clear();
  }

  @Override
  public void close() throws IOException, InterruptedException {
    stopPrograms();
    if (!host.equals(LOCALHOST)) {
      // Closed sockets keep the namespace for a minute, and it would answer for the next server.
      Programs.run("ip", "link", "delete", "s" + namespaces.pid());
    }

    namespaces.destroy();
  }
}
