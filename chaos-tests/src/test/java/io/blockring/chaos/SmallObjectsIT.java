package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.CacheClient;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.ClientReader;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.SampleFile;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Many small objects read side by side are right, whichever nodes have them, cold and warm, and
 * while a node is down; one that is not there disturbs no other.
 */
@Tag("long")
class SmallObjectsIT {
  private static final int OBJECTS = 1_500;
  private static final int READERS = 16;
  private static final Duration READY = Duration.ofSeconds(120);
  private static final String GONE = "not/there";

  @Test
  void many_small_objects_read_side_by_side_are_right(@TempDir Path directory) throws Exception {
    Seed seed = Seed.of("SmallObjectsIT");
    List<SampleFile> files = files(directory.resolve("origin"), seed.value());
    ClusterPlan plan =
        ClusterPlan.ofWeights(1, 1, 2)
            .withJvmFlags(NodeArchive.flags())
            .withVolume(
                Stage.VOLUME, new VolumePlan("file://" + directory.resolve("origin"), Map.of()))
            .withSetting("timeouts.peer", "10s");
    try (LocalCluster cluster = LocalCluster.start(directory.resolve("nodes"), plan)) {
      cluster.awaitReady(READY);
      ClusterStatus.awaitOneRing(cluster, READY);
      try (CacheClient cache = JavaReads.connect(cluster.nodes())) {
        List<OpenObject> open = open(cache, files);
        for (String state : List.of("cold", "warm")) {
          expectRight(state, files, read(cache, open));
        }
        cluster.node(3).kill();
        expectRight("one node down", files, read(cache, open));
      }
    }
  }

  private static List<SampleFile> files(Path origin, long seed) throws Exception {
    Random random = new Random(seed);
    List<SampleFile> files = new ArrayList<>();
    for (int i = 0; i < OBJECTS; i++) {
      int size = 1 + random.nextInt(i % 100 == 0 ? 300_000 : 20_000);
      files.add(SampleFile.ofBytes("set-" + i % 7 + "/sample " + i, size, seed));
    }
    for (SampleFile file : files) {
      Path path = origin.resolve(file.path());
      Files.createDirectories(path.getParent());
      try (InputStream bytes = file.open()) {
        Files.copy(bytes, path);
      }
    }
    return files;
  }

  /** All of them, and one that is not there. */
  private static List<OpenObject> open(CacheClient cache, List<SampleFile> files) throws Exception {
    List<Callable<OpenObject>> opens = new ArrayList<>();
    opens.add(() -> open(cache, GONE));
    files.forEach(file -> opens.add(() -> open(cache, file.path())));
    List<Future<OpenObject>> opened = sideBySide(opens);
    assertThatThrownBy(opened.removeFirst()::get)
        .cause()
        .isInstanceOfSatisfying(
            ReadException.class, e -> assertThat(e.kind()).isEqualTo(ReadException.Kind.NOT_FOUND));
    return results(opened);
  }

  private static OpenObject open(CacheClient cache, String key) throws ReadException {
    return ClientReader.open(cache, "/" + Stage.VOLUME + "/" + key, ReadScope.forReader(60_000));
  }

  private static List<ByteBuffer> read(CacheClient cache, List<OpenObject> objects)
      throws Exception {
    List<Callable<ByteBuffer>> reads = new ArrayList<>();
    for (OpenObject object : objects) {
      reads.add(() -> {
        ByteBuffer bytes = ByteBuffer.allocate((int) object.size());
        cache.read(object, 0, bytes, ReadScope.forReader(60_000));
        return bytes.flip();
      });
    }
    return results(sideBySide(reads));
  }

  private static <T> List<Future<T>> sideBySide(List<Callable<T>> calls)
      throws InterruptedException {
    try (ExecutorService readers =
        Executors.newFixedThreadPool(READERS, Thread.ofVirtual().factory())) {
      return new ArrayList<>(readers.invokeAll(calls));
    }
  }

  private static <T> List<T> results(List<Future<T>> futures) throws Exception {
    List<T> results = new ArrayList<>();
    for (Future<T> future : futures) {
      results.add(future.get());
    }
    return results;
  }

  private static void expectRight(String state, List<SampleFile> files, List<ByteBuffer> all) {
    assertThat(all).as(state).hasSameSizeAs(files);
    for (int i = 0; i < files.size(); i++) {
      ByteBuffer bytes = all.get(i);
      assertThat((long) bytes.remaining())
          .as("%s: %s", state, files.get(i))
          .isEqualTo(files.get(i).size());
      assertThat(files.get(i).firstDifference(0, bytes))
          .as("%s: first wrong byte of %s", state, files.get(i))
          .isNegative();
    }
  }
}
