package io.blockring.benchmarks.installed;

import static io.blockring.benchmarks.installed.Bench.GIB;

import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** A process that runs {@link BareWork}, and the file that it fills. Closing removes both. */
record Probe(Process process, Path file) implements AutoCloseable {
  private static final List<String> FLAGS =
      List.of("--enable-native-access=ALL-UNNAMED", "-Dlogback.configurationFile=demo-logback.xml");

  /** Starts a probe that reaches the bucket over loopback, as a lone node does. */
  static Probe start(Bench bench) throws IOException {
    return start(bench, List.of());
  }

  /** Starts a probe that pays for a server's link and the bridge, as that server's node does. */
  static Probe start(Bench bench, Server server) throws IOException {
    return start(bench, server.inNetwork());
  }

  /** Starts a probe that has a server's certificate, and whose mount the server's programs see. */
  static Probe startInside(Bench bench, Server server) throws IOException {
    List<String> before = new ArrayList<>(server.inNetwork());
    before.add("-m");
    return start(bench, before);
  }

  /** Returns the shell command that runs another probe on a server. */
  static String command(Class<?> main, String... arguments) {
    return "'" + String.join("' '", java(main, arguments)) + "'";
  }

  private static List<String> java(Class<?> main, String... arguments) {
    // The class path may be relative, and a server's programs start at its root.
    List<String> command = new ArrayList<>(List.of("env", "-C", "" + Path.of("").toAbsolutePath()));
    command.addAll(Programs.java(FLAGS, main.getName(), arguments));
    return command;
  }

  private static Probe start(Bench bench, List<String> before) throws IOException {
    DistantBucket bucket = bench.bucket();
    String url = bucket.endpoint() + "/" + DistantBucket.NAME + "/" + bucket.put("probe", GIB);
    Path file = bench.work().resolve("probe");
    // The parts have their own folder, or the nodes would notice each of them change in ours.
    List<String> java = java(BareWork.class, "" + bucket.ca(), url, url + "-parts/", "" + file);
    Process process =
        new ProcessBuilder(Stream.concat(before.stream(), java.stream()).toList())
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
    Probe probe = new Probe(process, file);
    probe.awaitReady();
    return probe;
  }

  Side side(String work, long bytes) {
    return new Side("probe, " + work, List.of(process), bytes, _ -> run(work));
  }

  /** Returns the directory of the probe's {@link BareMount}. */
  Path mount() throws IOException {
    run("mount");
    return Path.of(file + BareWork.MOUNT_SUFFIX);
  }

  /** Returns the probe's {@link BareSave}. */
  Server.Mount mountWritable() throws IOException {
    run("mount-writable");
    return new Server.Mount("probe", process, Path.of(file + BareWork.MOUNT_SUFFIX));
  }

  /** Returns when the work is done. */
  void run(String work) throws IOException {
    process.outputWriter().append(work).append('\n').flush();
    awaitReady();
  }

  private void awaitReady() throws IOException {
    String line = process.inputReader().readLine();
    if (!BareWork.READY.equals(line)) {
      close();
      throw new IOException(line == null ? "the probe has ended" : "the probe said: " + line);
    }
  }

  @Override
  public void close() throws IOException {
    process.destroyForcibly();
    Programs.run(
        "sh",
        "-c",
        "umount -l \"$1\"; rm -df \"$0\" \"$1\" \"$1.sock\"",
        "" + file,
        file + BareWork.MOUNT_SUFFIX);
  }
}
