package io.blockring.chaos;

import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import java.io.File;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * For tests, which start many nodes that end soon: the classes of a node, loaded and linked, as a
 * training run leaves them. Every later node starts with less than half of the processor time (JEP
 * 514). Lies where the build puts what it makes, for all tests until a jar changes.
 */
final class NodeArchive {
  private static final Path HOME = Path.of("target", "node-archive");
  private static final String LAUNCHER =
      """
      #!/bin/sh
      program=io.blockring.cachectl.command.Cachectl
      [ "$1" != serve ] || { program=io.blockring.node.Node && shift; }
      options="$BLOCKRING_JAVA_OPTIONS ${CACHECTL_AOT_OUTPUT:+-XX:AOTCacheOutput=$CACHECTL_AOT_OUTPUT}"
      unset BLOCKRING_JAVA_OPTIONS
      exec '%s' $options $program "$@"
      """;

  private static final List<String> SHORT_LIFE =
      List.of(
          "-XX:+UnlockDiagnosticVMOptions",
          // The compiler works only on what this process finds hot.
          "-XX:TieredStopAtLevel=1",
          "-XX:-AOTReplayTraining",
          // Beside the other tests, a warm-up on nice threads would get no processor for minutes.
          "-Dblockring.backgroundNice=0",
          // A start needs no full collection.
          "-Xms128m",
          "-XX:MetaspaceSize=128m",
          "-XX:ReservedCodeCacheSize=240m");

  private static String @Nullable [] flags;

  private NodeArchive() {}

  /**
   * What starts a program of this class path, up to its arguments. All of them share most classes
   * with a node, and so its archive.
   */
  static List<String> command(String mainClass) throws IOException {
    List<String> command = new ArrayList<>(List.of(Programs.ofJdk("java")));
    command.addAll(ClusterPlan.ofWeights(1).withJvmFlags(flags()).jvmFlags());
    command.addAll(List.of("-cp", LocalNode.classPath(), mainClass));
    return command;
  }

  /** For the JVMs of such nodes. The first call takes some ten seconds. */
  static synchronized String[] flags() throws IOException {
    if (flags == null) {
      // An archive cannot be made of directories.
      boolean isOfJars = jars().allMatch(entry -> entry.endsWith(".jar"));
      List<String> all = new ArrayList<>(SHORT_LIFE);
      all.addAll(isOfJars ? make() : List.of());
      flags = all.toArray(String[]::new);
    }
    return flags.clone();
  }

  private static List<String> make() throws IOException {
    Path home = Files.createDirectories(HOME);
    Path archive = home.resolve("cache-node.aot").toAbsolutePath();
    try (FileChannel lock =
            FileChannel.open(
                home.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock _ = lock.lock()) {
      if (!isNewerThanItsJars(archive)) {
        Files.deleteIfExists(archive);
        train(home);
      }
    } catch (IOException e) {
      System.getLogger("node-archive").log(Level.WARNING, "nodes start without an archive", e);
    }
    // A JVM that cannot use it starts without, and is not to say so in a program's output.
    return Files.exists(archive) ? List.of("-XX:AOTCache=" + archive, "-Xlog:aot*=off") : List.of();
  }

  private static boolean isNewerThanItsJars(Path archive) {
    long written = archive.toFile().lastModified(); // 0 when there is none
    return jars().allMatch(jar -> new File(jar).lastModified() < written);
  }

  private static Stream<String> jars() {
    return Arrays.stream(LocalNode.classPath().split(File.pathSeparator, -1));
  }

  /** The training run of a release, with a launcher that starts nodes as the tests do. */
  private static void train(Path home) throws IOException {
    List<String> java = new ArrayList<>(List.of(Programs.ofJdk("java")));
    java.addAll(ClusterPlan.ofWeights(1).shortLived().jvmFlags());
    java.addAll(List.of("-cp", LocalNode.classPath()));
    Path launcher = home.resolve("launcher");
    Files.writeString(launcher, LAUNCHER.formatted(String.join("' '", java)));
    Files.setPosixFilePermissions(launcher, PosixFilePermissions.fromString("rwx------"));
    Programs.run(
        "env",
        "CACHECTL_TRAIN_BRIEFLY=1",
        "../packaging/bin/train",
        launcher.toString(),
        home.toString(),
        "cache-node");
  }
}
