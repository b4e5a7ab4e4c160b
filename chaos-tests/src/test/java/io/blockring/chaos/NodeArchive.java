package io.blockring.chaos;

import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.MountPlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.File;
import java.io.IOException;
import java.lang.System.Logger.Level;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * For tests, which start many nodes that end soon: the classes of a node, loaded and linked, as a
 * trial run leaves them. Every later node starts with less than half of the processor time (JEP
 * 514). Lies where the build puts what it makes, for all tests until a jar changes.
 */
final class NodeArchive {
  private static final Duration READY = Duration.ofMinutes(1);
  private static final Duration WRITTEN = Duration.ofMinutes(2);
  private static final Path HOME = Path.of("target", "node-archive");
  private static final String BUCKET = "trial";
  private static final List<SampleFile> FILES =
      IntStream.range(0, 16)
          .mapToObj(i -> SampleFile.ofBytes("file-" + i, 100_000 * i + 1, i))
          .toList();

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
      List<String> all = new ArrayList<>(List.of("-XX:TieredStopAtLevel=1"));
      all.addAll(isOfJars ? make() : List.of());
      flags = all.toArray(String[]::new);
    }
    return flags.clone();
  }

  private static List<String> make() throws IOException {
    Path home = Files.createDirectories(HOME);
    Path archive = home.resolve("node.aot").toAbsolutePath();
    try (FileChannel lock =
            FileChannel.open(
                home.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        FileLock _ = lock.lock()) {
      if (!isNewerThanItsJars(archive)) {
        Files.deleteIfExists(archive);
        Path directory = Files.createTempDirectory(home, "trial");
        try {
          trial(directory, archive);
        } finally {
          Programs.run("rm", "-rf", directory.toString());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (IllegalStateException e) {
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

  /**
   * Two members, read from as tests do it: over S3, by the Java client, from the bucket and from
   * each other. The second writes the archive as it ends.
   */
  private static void trial(Path directory, Path archive) throws IOException, InterruptedException {
    try (GeneratedBucket bucket = GeneratedBucket.start(BUCKET, FILES);
        LocalCluster cluster =
            LocalCluster.start(
                directory,
                ClusterPlan.ofWeights(1, 1)
                    .withMount(BUCKET, MountPlan.bucket("s3://" + BUCKET, bucket.endpoint()))
                    .withEnvironment(bucket.environment())
                    .shortLived(),
                1)) {
      LocalNode written = cluster.node(2);
      written.start(LocalNode.classPath(), "-XX:AOTCacheOutput=" + archive.getFileName());
      cluster.awaitReady(READY);
      ClusterStatus.awaitOneRing(cluster, READY);
      List<RangeReader> readers = new ArrayList<>();
      readers.add(new JavaReads(cluster.nodes(), BUCKET));
      for (LocalNode node : cluster.nodes()) {
        readers.add(new S3Reads(node.name(), BUCKET, node.s3Endpoint()));
      }
      for (RangeReader reader : readers) {
        FILES.forEach(file -> reader.read(file, 0, (int) file.size()));
        reader.close();
      }
      written.terminate(WRITTEN);
      Files.move(written.directory().resolve(archive.getFileName()), archive);
    }
  }
}
