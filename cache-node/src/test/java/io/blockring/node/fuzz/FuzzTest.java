package io.blockring.node.fuzz;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.cluster.WireVersion;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Page;
import io.blockring.node.TestedNode;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.TopologyRequest;
import io.blockring.wire.v1.Version;
import io.blockring.wire.v1.VolumeStatus;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/**
 * Odd inputs on all four ports of a running node cause no internal error and no hang, and the node
 * serves right bytes afterwards. The build sends a few inputs of one seed, port after port. {@code
 * cache-node/fuzz} loads all ports at once; it also counts exceptions that only the log shows.
 */
class FuzzTest {
  static final String KEY = "sd/unet.safetensors";
  private static final long SEED = Long.parseLong(System.getenv().getOrDefault("FUZZ_SEED", "19"));
  private static final long SECONDS =
      Long.parseLong(System.getenv().getOrDefault("FUZZ_SECONDS", "0"));
  private static final int SHORT_INPUTS = Boolean.getBoolean("long") ? 300 : 30;

  /** The first example of each. */
  private final Map<String, String> findings = new ConcurrentHashMap<>();

  private final LongAdder sent = new LongAdder();

  @Test
  void no_input_breaks_a_node(@TempDir Path folder) throws Exception {
    byte[] content = new byte[20_000];
    new Random(SEED).nextBytes(content);
    Path bucket = folder.resolve("bucket");
    Files.createDirectories(bucket.resolve("sd"));
    Files.write(bucket.resolve(KEY), content);
    try (TestedNode node =
        new TestedNode(folder, "--volumes.models.origin.url=" + bucket.toUri())) {
      ManagedChannel channel =
          ManagedChannelBuilder.forAddress("127.0.0.1", node.control().port())
              .usePlaintext()
              .proxyDetector(_ -> null)
              .build();
      try {
        Version version = open(channel);
        Map<String, Function<Mutator, Input>> ports =
            new TreeMap<>(
                Map.of(
                    "S3", HttpInputs.s3(node.address.s3Port()),
                    "admin", HttpInputs.admin(node.address.adminPort(), bucket.toUri()),
                    "blocks", HttpInputs.blocks(node.address.blockPort(), version),
                    "gRPC", new GrpcInputs(channel, version)));
        if (SECONDS == 0) {
          ports.forEach(this::fuzz);
        } else {
          fuzzConcurrently(ports);
        }
      } finally {
        channel.shutdownNow();
      }
      System.out.printf(
          "fuzz: %d inputs of seed %d, %d findings%n", sent.sum(), SEED, findings.size());
      findings.forEach(
          (what, example) ->
              System.out.printf(
                  "finding: %s <- %.600s%n", what, example.replaceAll("\\p{Cntrl}+", "|")));
      assertThat(findings.keySet()).as("seed %d", SEED).isEmpty();
      for (String endpoint :
          List.of("status", "nodes", "ring", "history", "warmups", "imports", "declared")) {
        assertThat(node.admin(endpoint)).isNotEmpty();
      }
      assertThat(node.get(node.address.s3Port(), "/models/" + KEY)).isEqualTo(content);
    }
  }

  private static Version open(ManagedChannel channel) {
    var control = ControlGrpc.newBlockingStub(channel).withDeadlineAfter(1, TimeUnit.MINUTES);
    VolumeStatus volume =
        control
            .getTopology(TopologyRequest.newBuilder().setWireVersion(WireVersion.CURRENT).build())
            .getVolumes(0);
    PageRequest request =
        PageRequest.newBuilder()
            .setVolumeId(volume.getId())
            .setFolder("sd/")
            .setName(KEY)
            .setNeed(PageRequest.Need.STAT)
            .build();
    PageReply.Builder reply = PageReply.newBuilder();
    NamesGrpc.newBlockingStub(channel)
        .withDeadlineAfter(1, TimeUnit.MINUTES)
        .getPages(request)
        .forEachRemaining(reply::mergeFrom);
    Fact fact = Objects.requireNonNull(Page.of(reply.getPages(0)).fact(KEY));
    return ControlWire.wire(Objects.requireNonNull(fact.details()))
        .setVolumeId(volume.getId())
        .setKey(KEY)
        .setBlockBytes(volume.getBlockBytes())
        .build();
  }

  /** Takes over the log and the uncaught exceptions of this process, so no other test may run. */
  private void fuzzConcurrently(Map<String, Function<Mutator, Input>> ports) {
    Thread.setDefaultUncaughtExceptionHandler(
        (thread, e) -> found("uncaught", e, thread.getName()));
    AppenderBase<ILoggingEvent> errors =
        new AppenderBase<>() {
          @Override
          protected void append(ILoggingEvent event) {
            if (event.getThrowableProxy() instanceof ThrowableProxy thrown
                && (event.getLevel().equals(Level.ERROR)
                    || thrown.getThrowable() instanceof RuntimeException)) {
              found("logged", thrown.getThrowable(), event.getFormattedMessage());
            }
          }
        };
    errors.start();
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    root.detachAndStopAllAppenders();
    root.addAppender(errors);
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      ports.forEach((name, inputs) -> threads.execute(() -> fuzz(name, inputs)));
    }
  }

  private void fuzz(String port, Function<Mutator, Input> inputs) {
    // A seed for each input: the folder and the identity differ in each run and must not shift
    // later inputs.
    Random seeds = new Random(SEED + port.hashCode());
    Map<String, Integer> answers = new TreeMap<>();
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(SECONDS);
    for (int i = 0; i < SHORT_INPUTS || System.nanoTime() - end < 0; i++) {
      Input input = inputs.apply(new Mutator(new Random(seeds.nextLong())));
      try {
        answers.merge(input.send().call(), 1, Integer::sum);
      } catch (Exception e) {
        found(port, e, "input " + i + ": " + input.text());
      }
      sent.increment();
      if (i % 20_000 == 19_999) {
        System.out.printf("%s: %d inputs so far%n", port, i + 1);
      }
    }
    System.out.printf("fuzz: %s answered %s%n", port, answers);
    assertThat(answers.keySet())
        .as("some inputs reach the core of %s", port)
        .containsAnyOf("200", "OK");
  }

  private void found(String where, Throwable e, String example) {
    List<String> frames =
        Stream.of(e.getStackTrace())
            .filter(frame -> frame.getClassName().startsWith("io.blockring"))
            .limit(3)
            .map(frame -> frame.getFileName() + ":" + frame.getLineNumber())
            .toList();
    findings.putIfAbsent(
        where + " " + e.getClass().getSimpleName() + " " + frames,
        "%.200s: %s".formatted(e.getMessage(), example));
  }
}
