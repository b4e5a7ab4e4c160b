package io.blockring.benchmarks.restart;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.client.CacheClient;
import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.Await;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import io.blockring.ring.Ring;
import io.blockring.store.BlockStore;
import io.blockring.store.SsdBlockStore;
import io.blockring.store.StoreSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.stream.IntStream;

/**
 * Opens resident objects while the bucket is away and one of four nodes is dead.
 *
 * <p>To spare a million requests, the set-up writes each node's blocks with the node's own classes,
 * as a warm-up would leave them. The names come from a real import. The reader is a new client,
 * which remembers no version.
 */
public final class OutageBenchmark {
  private static final int REPLICAS = 2;
  private static final int BYTES = 256;
  private static final int OPENS = 10_000;
  private static final int CONCURRENT_WRITES = 32;
  private static final long BUDGET_BYTES = 4L << 30;
  private static final Duration WAIT = Duration.ofMinutes(3);

  private OutageBenchmark() {}

  /** Arguments: an empty folder, the number of objects. */
  public static void main(String[] arguments) throws Exception {
    List<SampleFile> files =
        IntStream.range(0, Integer.parseInt(arguments[1]))
            .mapToObj(
                i -> SampleFile.ofBytes("train/%04d/%07d.json".formatted(i / 1_000, i), BYTES, i))
            .toList();
    GeneratedBucket bucket = GeneratedBucket.start("bench", files);
    VolumePlan data =
        VolumePlan.bucket("s3://bench", bucket.endpoint()).with("replicas", "" + REPLICAS);
    ClusterPlan plan =
        Fleet.nodes(4)
            .withVolume(Fleet.VOLUME, data)
            .withStoreBudget("" + BUDGET_BYTES)
            .withJvmFlags("-Xmx384m"); // as cachectl serve
    try (Fleet fleet = Fleet.open(Path.of(arguments[0]), files, plan, bucket, 4)) {
      makeResident(fleet);
      System.out.print(fleet.cachectl("import", "/" + Fleet.VOLUME).orFail().out());
      Await.until(
          "both owners have each page",
          WAIT,
          () -> fleet.metric("blockring_metadata_pages_unsent") == 0 ? null : "some are unsent");
      double blocks = fleet.metric("blockring_store_blocks");
      bucket.close();
      awaitOnEachNode(fleet, "blockring_origin_outage");
      try (CacheClient client = fleet.connect()) {
        fleet.up().removeLast().kill();
        measure(client, files);
      }
      Goal.atLeast("outage: resident blocks / objects", blocks / files.size(), REPLICAS);
    }
  }

  private static void makeResident(Fleet fleet) throws Exception {
    Ring ring;
    VolumeInfo volume;
    try (CacheClient client = fleet.connect()) {
      ring = client.ring();
      volume = client.volumes().getFirst();
    }
    for (LocalNode node : fleet.up()) {
      node.terminate(WAIT);
    }
    for (LocalNode node : fleet.up()) {
      write(node, ring, volume, fleet.files());
    }
    for (LocalNode node : fleet.up()) {
      node.start();
    }
    fleet.awaitOneRing(fleet.up().size());
  }

  private static void write(LocalNode node, Ring ring, VolumeInfo volume, List<SampleFile> files)
      throws IOException, InterruptedException {
    var disk =
        new StoreSettings.DiskSettings(
            node.directory().resolve("blocks"), new StoreSettings.Budget.Bytes(BUDGET_BYTES), 0);
    int written = 0;
    BlockingQueue<ByteBuffer> free = new ArrayBlockingQueue<>(CONCURRENT_WRITES);
    for (int i = 0; i < CONCURRENT_WRITES; i++) {
      free.add(ByteBuffer.allocateDirect(BYTES));
    }
    try (BlockStore store = SsdBlockStore.open(StoreSettings.of(List.of(disk)))) {
      for (SampleFile file : files) {
        ObjectName name = new ObjectName(volume.id(), file.path());
        long hash = name.placement().hash(0);
        if (ring.owners(ring.slotOf(hash), REPLICAS).stream()
            .noneMatch(owner -> owner.id().equals(node.name()))) {
          continue;
        }
        Identity etag = new Identity(Identity.Kind.ETAG, GeneratedBucket.etag(file));
        written++;
        ByteBuffer bytes = free.take().clear();
        file.read(0, bytes);
        BlockKey key = new Version(name, etag, BYTES, volume.blockBytes()).block(0);
        Await.until(
            "the store takes a block",
            WAIT,
            () -> {
              BlockStore.Reservation room = store.reserve(key, volume.id(), hash, BYTES);
              if (room == null) {
                return "it refuses " + name;
              }
              var _ = room.commit(bytes.clear()).thenRun(() -> free.add(bytes));
              return null;
            });
      }
      for (int i = 0; i < CONCURRENT_WRITES; i++) {
        free.take();
      }
    }
    System.out.printf("%s has %,d objects%n", node.name(), written);
  }

  private static void awaitOnEachNode(Fleet fleet, String metric) throws InterruptedException {
    for (LocalNode node : fleet.up()) {
      Await.until(
          metric + " of " + node.name() + " is above 0",
          WAIT,
          () -> fleet.metric(node, metric) > 0 ? null : "it is 0");
    }
  }

  private static void measure(CacheClient client, List<SampleFile> files) {
    Random random = new Random(1);
    ByteBuffer bytes = ByteBuffer.allocateDirect(BYTES);
    double[] millis = new double[OPENS];
    List<String> errors = new ArrayList<>();
    for (int i = 0; i < OPENS; i++) {
      SampleFile file = files.get(random.nextInt(files.size()));
      ReadScope scope = ReadScope.forReader(30_000);
      long start = System.nanoTime();
      try {
        OpenObject object = client.open("/" + Fleet.VOLUME + "/" + file.path(), scope);
        if (client.read(object, 0, bytes.clear(), scope) != BYTES
            || file.firstDifference(0, bytes.flip()) >= 0) {
          errors.add("wrong bytes of " + file);
        }
      } catch (ReadException e) {
        errors.add(e.toString());
      }
      millis[i] = (System.nanoTime() - start) / 1e6;
    }
    Arrays.sort(millis);
    errors.stream().limit(5).forEach(System.out::println);
    System.out.printf(
        Locale.ROOT,
        "open and read: median %.1f ms, longest %.0f ms%n",
        millis[OPENS / 2],
        millis[OPENS - 1]);
    Goal.atMost("outage: errors", errors.size(), 0);
    Goal.atMost("outage: p99 of open and read, ms", millis[OPENS * 99 / 100], 100);
  }
}
