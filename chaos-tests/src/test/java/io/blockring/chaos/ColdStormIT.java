package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockring.client.api.Blockring;
import io.blockring.client.api.CachedFile;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.Blocks;
import io.blockring.client.peer.PeerSettings;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.OriginFault;
import io.blockring.demo.OriginRequest;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.OriginTraffic;
import io.blockring.demo.SampleFile;
import io.blockring.demo.SampleFiles;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * However many readers start at once, the bucket gives each byte once, and nothing the second time.
 *
 * <p>Exactly, as long as owners and their disks answer in time, which a machine that is busy with
 * something else does not promise. The nodes count the blocks that were fetched past one that did
 * not: no more than those are let pass, and of those a few.
 *
 * <p>{@code -Dblockring.chaos.storm.mb=N} sets how much they read, about.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
class ColdStormIT {
  private static final int READERS = 32;
  private static final int TIMES_EACH = 4;
  private static final int MAX_DETOURS = 5;
  private static final double MEGABYTES_OF_NORMAL = 370;
  private static final double SCALE =
      Integer.getInteger("blockring.chaos.storm.mb", 40) / MEGABYTES_OF_NORMAL;
  private static final List<String> WHY_MORE =
      List.of(
          "peer_silences",
          "peer_left",
          "peer_probes",
          "fill_detours",
          "peer_shed",
          "fill_unstored",
          "in_flight_shed",
          "store_evicted_blocks",
          "origin_retries");
  private static final long CLI_SECONDS = 120;
  private static final String COPIED = "copied/";

  private Path directory;
  private final SampleFiles samples = new SampleFiles(Seed.of("ColdStormIT").value(), SCALE);
  private Stage stage;

  @BeforeAll
  void open(@TempDir Path directory) throws Exception {
    this.directory = directory;
    stage = Stage.open(directory, samples.all(), ColdStormIT::patient, 1, 2, 3);
  }

  @AfterAll
  void close() throws Exception {
    stage.close();
  }

  @Test
  void every_byte_comes_from_the_bucket_once_and_is_right() throws Exception {
    long before = stage.detours();
    OriginTraffic first = readAll(stage, samples, "first pass");
    long detours = stage.detours() - before;
    assertThat(detours).as("blocks fetched past their owner").isLessThanOrEqualTo(MAX_DETOURS);
    assertThat(first.bytes(Operation.GET))
        .as("bytes from the bucket, with %d blocks fetched past their owner", detours)
        .isBetween(samples.bytes(), samples.bytes() + detours * Blocks.DEFAULT_BLOCK_BYTES);

    before = stage.detours();
    OriginTraffic second = readAll(stage, samples, "second pass");
    detours = stage.detours() - before;
    assertThat(detours).as("blocks fetched past their owner").isLessThanOrEqualTo(MAX_DETOURS);
    assertThat(second.allRequests())
        .as("requests to the bucket, with %d blocks fetched past their owner", detours)
        .isLessThanOrEqualTo(detours);
  }

  /** The bucket takes longer than the ten attempts that a block gets. */
  @Test
  void more_threads_than_the_java_api_has_connections_wait_for_a_slow_bucket() throws Exception {
    SampleFile sample = SampleFile.ofBytes("crowded", 2L * Blocks.DEFAULT_BLOCK_BYTES, 3);
    stage.bucket().putAll("", List.of(sample), _ -> {});
    int threads = PeerSettings.defaults().connectionsPerPeer() + 4;
    try (Blockring cache = Blockring.connect("" + stage.node(1).controlAddress())) {
      CachedFile file = cache.open("/" + Stage.VOLUME + "/crowded");
      stage.bucket().proxy().breakExceptProbes(new OriginFault.Slow(400_000, () -> {}));
      List<Integer> counts =
          BoundedThreads.map(
              threads,
              Collections.nCopies(threads, Blocks.DEFAULT_BLOCK_BYTES),
              bytes -> file.read(ByteBuffer.allocate(bytes), bytes));
      assertThat(counts).containsOnly(Blocks.DEFAULT_BLOCK_BYTES);
    } finally {
      stage.bucket().proxy().heal();
    }
  }

  @Test
  void the_aws_command_line_reads_the_same() throws Exception {
    assumeTrue(isOnPath("aws"), "there is no aws on the PATH");
    List<SampleFile> files = new SampleFiles(5, SampleFiles.SMALL).under("sd/");
    stage.bucket().putAll(COPIED, files, _ -> {});
    long bytes = files.stream().mapToLong(SampleFile::size).sum();
    for (int pass = 1; pass <= 2; pass++) {
      OriginTraffic before = stage.settledTraffic();
      for (int node = 1; node <= 3; node++) {
        Path target = directory.resolve("copy-" + pass + "-" + node);
        copy(stage.node(node).s3Endpoint() + "", target, directory.resolve("aws.log"));
        assertRight(files, target);
      }
      OriginTraffic asked = stage.settledTraffic().since(before);
      assertThat(asked.bytes(Operation.GET)).isEqualTo(pass == 1 ? bytes : 0);
      assertThat(asked.requests(Operation.HEAD))
          .as("HEAD requests: for a checksum of each file of several blocks, once")
          .isLessThanOrEqualTo(pass == 1 ? files.size() : 0);
    }
  }

  /**
   * Three nodes, the bucket and all readers share one machine: a node may get no processor for
   * longer than the default 500 ms.
   */
  private static ClusterPlan patient(ClusterPlan plan) {
    return plan.withSetting("timeouts.peer", "10s");
  }

  private static OriginTraffic readAll(Stage stage, SampleFiles samples, String pass)
      throws Exception {
    OriginTraffic before = stage.bucket().proxy().traffic();
    long start = System.nanoTime();
    RepeatedRequests repeated =
        RepeatedRequests.at(stage.bucket().proxy(), OriginRequest::toString);
    List<S3Reads> readers = stage.s3Readers(Stage.VOLUME);
    Storm.read(readers, READERS, TIMES_EACH, samples.all());
    double seconds = (System.nanoTime() - start) / 1e9;
    for (S3Reads reader : readers) {
      assertThat(reader.findings().wrong()).as("wrong bytes").isEmpty();
      assertThat(reader.findings().errors()).as("errors").isEmpty();
      reader.close();
    }
    long delivered = readers.stream().mapToLong(reader -> reader.findings().bytes()).sum();
    assertThat(delivered).isEqualTo(TIMES_EACH * samples.bytes());
    OriginTraffic asked = stage.settledTraffic().since(before);
    System.out.printf(
        "ColdStormIT: %s: %,d bytes to %d readers in %.1f s; the bucket gave %,d bytes of %,d in"
            + " %,d GETs%n",
        pass,
        delivered,
        READERS,
        seconds,
        asked.bytes(Operation.GET),
        samples.bytes(),
        asked.requests(Operation.GET));
    repeated.lines().forEach(line -> System.out.println("ColdStormIT: " + line));
    printWhyMore(stage);
    return asked;
  }

  /** What makes a block come twice: an owner that was taken for dead, or that had no room. */
  private static void printWhyMore(Stage stage) throws Exception {
    for (int node = 1; node <= stage.nodes().size(); node++) {
      System.out.printf("ColdStormIT: node-%d", node);
      for (String name : WHY_MORE) {
        System.out.printf(" %s %.0f", name, stage.metric(node, "blockring_" + name + "_total"));
      }
      System.out.println();
    }
  }

  private static boolean isOnPath(String program) {
    for (String folder : System.getenv("PATH").split(":", -1)) {
      if (Files.isExecutable(Path.of(folder, program))) {
        return true;
      }
    }
    return false;
  }

  private static void copy(String endpoint, Path target, Path log) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
            "aws",
            "--no-sign-request",
            "--region",
            "us-east-1",
            "--endpoint-url",
            endpoint,
            "s3",
            "cp",
            "--recursive",
            "--only-show-errors",
            "s3://" + Stage.VOLUME + "/" + COPIED + "sd",
            target.toString());
    builder.environment().put("AWS_EC2_METADATA_DISABLED", "true");
    Process process = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
    boolean isEnded = process.waitFor(CLI_SECONDS, TimeUnit.SECONDS);
    process.destroyForcibly();
    assertThat(isEnded && process.exitValue() == 0).as(Files.readString(log)).isTrue();
  }

  private static void assertRight(List<SampleFile> files, Path directory) throws Exception {
    Findings findings = new Findings("aws s3 cp");
    for (SampleFile file : files) {
      byte[] bytes = Files.readAllBytes(directory.resolve(file.path().substring("sd/".length())));
      assertThat((long) bytes.length).isEqualTo(file.size());
      findings.check(file, 0, ByteBuffer.wrap(bytes));
    }
    assertThat(findings.wrong()).isEmpty();
  }
}
