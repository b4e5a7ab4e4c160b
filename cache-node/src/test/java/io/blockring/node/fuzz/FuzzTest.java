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
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.hub.Repository;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.TopologyRequest;
import io.blockring.wire.v1.Version;
import io.blockring.wire.v1.VolumeStatus;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import java.io.IOException;
import java.net.ServerSocket;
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
 * Odd requests on every port of a running node, and odd answers of every kind of store, cause no
 * internal error and no hang. The build sends a few inputs of one seed, door after door. {@code
 * cache-node/fuzz} loads the doors of a test at once; it also counts exceptions that only the log
 * shows.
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
      ManagedChannel channel = connect(node);
      try {
        Version version = open(channel);
        Map<String, Function<Mutator, Input>> ports =
            Map.of(
                "S3", HttpInputs.s3(node.address.s3Port()),
                "admin", HttpInputs.admin(node.address.adminPort(), bucket.toUri()),
                "blocks", HttpInputs.blocks(node.address.blockPort(), version),
                "gRPC", new GrpcInputs(channel, version));
        fuzz(ports);
      } finally {
        channel.shutdownNow();
      }
      for (String endpoint :
          List.of("status", "nodes", "ring", "history", "warmups", "imports", "declared")) {
        assertThat(node.admin(endpoint)).isNotEmpty();
      }
      assertThat(node.get(node.address.s3Port(), "/models/" + KEY)).isEqualTo(content);
    }
  }

  @Test
  void no_save_and_no_request_for_a_model_breaks_a_node(@TempDir Path folder) throws Exception {
    try (OddServer bucket = new OddServer(Stores::s3);
        OddServer hub = new OddServer(Stores::hub)) {
      int hubPort = freePort(7174);
      Path settings =
          Files.writeString(
              folder.resolve("node.yaml"),
              """
              ports: {hub: %d}
              store: {disks: [{path: %s/disk, budget: 256MiB, freeSpaceFloor: 0}]}
              volumes:
                saves: {origin: {url: 's3://bucket', endpoint: '%s', pathStyle: true, credentials: {anonymous: true}}, writable: true}
                hf: {origin: {url: 'hf://', endpoint: '%s'}}
              """
                  .formatted(hubPort, folder, bucket.url(), hub.url()));
      try (TestedNode node = new TestedNode(folder, "--config=" + settings)) {
        ManagedChannel channel = connect(node);
        String volumeId = volume(channel, "saves").getId();
        channel.shutdownNow();
        fuzz(
            Map.of(
                "saves",
                new SaveInputs(node.address.blockPort(), volumeId, bucket),
                "S3 writes",
                HttpInputs.s3Writes(node.address.s3Port()),
                "Hub",
                HttpInputs.hub(hubPort)));
      }
    }
  }

  @Test
  void no_answer_of_a_store_breaks_an_origin() throws Exception {
    try (OddServer s3 = new OddServer(Stores::s3);
        OddServer azure = new OddServer(Stores::azure);
        OddServer google = new OddServer(Stores::google);
        OddServer hub = new OddServer(Stores::hub)) {
      String snapshot = new Repository(false, "acme/model").snapshot(Stores.COMMIT);
      fuzz(
          Map.of(
              "s3://",
              new OriginInputs(s3, anonymous("s3://bucket"), "sd/"),
              "az://",
              new OriginInputs(azure, anonymous("az://account/container"), "sd/"),
              "gs://",
              new OriginInputs(google, anonymous("gs://bucket"), "sd/"),
              "hf://",
              new OriginInputs(hub, OriginSettings.at("hf://", "", Map.of()), snapshot + "sd/")));
    }
  }

  /** A node does not tell its Hub port. The kernel gives so low a port to no other socket. */
  private static int freePort(int from) {
    try (ServerSocket socket = new ServerSocket(from)) {
      return socket.getLocalPort();
    } catch (IOException e) {
      return freePort(from + 1);
    }
  }

  @Test
  void no_answer_of_a_node_to_a_hint_or_a_write_breaks_a_client() throws Exception {
    try (OddServer node = new OddServer(PeerInputs::answer)) {
      fuzz(Map.of("peer", new PeerInputs(node)));
    }
  }

  private static OriginSettings anonymous(String url) {
    return OriginSettings.at(url, "", Map.of())
        .withCredentials(OriginOptions.NONE.with("anonymous", true));
  }

  private static ManagedChannel connect(TestedNode node) {
    return ManagedChannelBuilder.forAddress("127.0.0.1", node.control().port())
        .usePlaintext()
        .proxyDetector(_ -> null)
        .build();
  }

  private static VolumeStatus volume(ManagedChannel channel, String name) {
    return ControlGrpc.newBlockingStub(channel)
        .withDeadlineAfter(1, TimeUnit.MINUTES)
        .getTopology(TopologyRequest.newBuilder().setWireVersion(WireVersion.CURRENT).build())
        .getVolumesList()
        .stream()
        .filter(volume -> volume.getName().equals(name))
        .findAny()
        .orElseThrow();
  }

  private static Version open(ManagedChannel channel) {
    VolumeStatus volume = volume(channel, "models");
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

  private void fuzz(Map<String, Function<Mutator, Input>> doors) {
    if (SECONDS == 0) {
      new TreeMap<>(doors).forEach(this::fuzz);
    } else {
      fuzzConcurrently(doors);
    }
    System.out.printf(
        "fuzz: %d inputs of seed %d, %d findings%n", sent.sum(), SEED, findings.size());
    findings.forEach((what, example) ->
        System.out.printf("finding: %s <- %.900s%n", what, example.replaceAll("\\p{Cntrl}+", "|")));
    assertThat(findings.keySet()).as("seed %d", SEED).isEmpty();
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
        Throwable cause = Objects.requireNonNullElse(e.getCause(), e);
        found(port, cause, "input " + i + ": " + input.text() + " " + e.getMessage());
      }
      sent.increment();
      if (i % 20_000 == 19_999) {
        System.out.printf("%s: %d inputs so far%n", port, i + 1);
      }
    }
    System.out.printf("fuzz: %s answered %s%n", port, answers);
    assertThat(answers.keySet())
        .as("some inputs reach the core of %s", port)
        .containsAnyOf("200", "OK", "DONE");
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
