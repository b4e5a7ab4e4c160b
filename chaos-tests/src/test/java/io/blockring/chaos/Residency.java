package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.CommandFailure;
import io.blockring.client.CacheClient;
import io.blockring.client.cluster.ClusterWatch;
import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.Version;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.Await;
import io.blockring.demo.ClientReader;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFile;
import io.blockring.node.cluster.MemberClient;
import io.blockring.ring.Ring;
import io.blockring.wire.v1.Topology;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a node owns, and what of that is on its SSD: equal before and after means that nothing moved
 * and nothing was lost. Copies of others' blocks come and go, and do not count.
 *
 * @param own its blocks that are there, by path and number
 * @param ring fingerprint of the ring it owns them by
 */
record Residency(Set<String> own, String ring) {
  private static final int THREADS = 8;

  /** A node that was away is asked last for up to 10 s after its return. */
  private static final int MAX_DETOURS = 10;

  private static final Duration ANSWER = Duration.ofSeconds(60);

  /** The store flushes every second. This time leaves a margin for a busy machine. */
  private static final Duration FLUSHED = Duration.ofSeconds(6);

  /** One for each node, in their order. */
  static List<Residency> ofNodes(Stage stage, List<SampleFile> samples) throws Exception {
    List<Residency> all = new ArrayList<>();
    ControlAddress seed = stage.nodes().getFirst().controlAddress();
    try (CacheClient cache = JavaReads.connect(stage.nodes());
        MemberClient control = new MemberClient(PeerCredentials.none(), ControlClient.SILENCE)) {
      Ring ring = ClusterWatch.ring(control.topology(seed, Topology.getDefaultInstance(), ANSWER));
      for (LocalNode node : stage.nodes()) {
        Set<String> own = new TreeSet<>();
        for (SampleFile file : samples) {
          ReadScope scope = ReadScope.forReader(ANSWER.toMillis());
          OpenObject object =
              ClientReader.open(cache, "/" + Stage.VOLUME + "/" + file.path(), scope);
          Version version = Objects.requireNonNull(object.version());
          for (int block : control.residency(node.controlAddress(), version, ANSWER)) {
            int slot = ring.slotOf(object.name().placement().hash(block));
            if (ring.ownerOf(slot).orElseThrow().id().equals(node.name())) {
              own.add(file.path() + " " + block);
            }
          }
        }
        all.add(new Residency(own, ring.fingerprint()));
      }
    }
    return all;
  }

  /** Returns the size of all blocks on a node's SSD, whoever owns them. */
  static long bytes(LocalNode node) throws CommandFailure {
    return Stage.status(node).object("stats").number("storeBytes");
  }

  /** Reads everything, and returns when the SSDs have it for good. */
  static void readAndSettle(Stage stage, List<SampleFile> samples) throws Exception {
    readEverything(stage, samples);
    long start = System.nanoTime();
    Await.until(
        "the stores have flushed",
        FLUSHED.plusSeconds(5),
        () -> System.nanoTime() - start > FLUSHED.toNanos() ? null : "not yet");
  }

  /**
   * Reads everything again and shows that the bucket sent no byte, but for a few blocks whose owner
   * was not asked or got no processor in time. The owners of names may still ask the bucket whether
   * the versions that they know are current.
   */
  static void assertAllIsThere(Stage stage, List<SampleFile> samples, String scenario)
      throws Exception {
    OriginTraffic before = stage.bucket().proxy().traffic();
    long fetchedBefore = fetched(stage);
    long detoursBefore = stage.detours();
    readEverything(stage, samples);
    OriginTraffic asked = stage.bucket().proxy().traffic().since(before);
    long fetched = fetched(stage) - fetchedBefore;
    long detours = stage.detours() - detoursBefore;
    System.out.printf(
        "%s: read again: %,d bytes fetched of %,d, %d blocks past who has them; the bucket was"
            + " asked %,d times and sent %,d bytes%n",
        scenario,
        fetched,
        samples.stream().mapToLong(SampleFile::size).sum(),
        detours,
        asked.allRequests(),
        asked.bytes(Operation.GET));
    assertThat(detours).as("blocks fetched past who has them").isLessThanOrEqualTo(MAX_DETOURS);
    long allowed = detours * Blocks.DEFAULT_BLOCK_BYTES;
    assertThat(fetched).as("bytes fetched from the bucket").isLessThanOrEqualTo(allowed);
    assertThat(asked.bytes(Operation.GET)).as("bytes it sent").isLessThanOrEqualTo(allowed);
    assertThat(asked.allRequests())
        .as("questions to the bucket")
        .isLessThanOrEqualTo(samples.size());
  }

  static void readEverything(Stage stage, List<SampleFile> samples) throws Exception {
    List<S3Reads> readers = stage.s3Readers(Stage.VOLUME);
    Storm.read(readers, THREADS, 1, samples);
    for (S3Reads reader : readers) {
      assertThat(reader.findings().wrong()).as("wrong bytes").isEmpty();
      assertThat(reader.findings().errors()).as("errors").isEmpty();
      reader.close();
    }
  }

  /** By all nodes, since they started. */
  private static long fetched(Stage stage) throws CommandFailure {
    long bytes = 0;
    for (LocalNode node : stage.nodes()) {
      bytes += Stage.status(node).object("stats").number("originBytesForReaders");
    }
    return bytes;
  }
}
