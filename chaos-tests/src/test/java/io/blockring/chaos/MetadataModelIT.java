package io.blockring.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.chaos.BucketHistory.Verdict;
import io.blockring.chaos.BucketScript.Change;
import io.blockring.client.CacheClient;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.ClusterStatus;
import io.blockring.demo.CountingProxy;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.OriginFault;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The bucket changes behind the cluster's back. No node, client or mount shows a state that is
 * older than the freshness (promise 1), or goes back behind what it has shown (promise 4).
 *
 * <p>In each round one change and a few requests of each observer run concurrently. The seed
 * repeats the changes and the requests, but not their timing.
 */
@Timeout(600)
class MetadataModelIT {
  private static final Duration READY = Duration.ofSeconds(120);
  private static final Duration FRESHNESS = Duration.ofSeconds(1);

  /** Processes count in milliseconds, and the kernel in ticks of up to 10 ms. */
  private static final Duration ROUNDING = Duration.ofMillis(30);

  private static final int CHANGES = 80;

  /** These rounds change nothing, so that every observer has to arrive at the last state. */
  private static final int QUIET_ROUNDS = 25;

  private static final int REQUESTS_PER_ROUND = 4;

  /** A fast machine must not finish before anything has expired. */
  private static final Duration MIN_ROUND = FRESHNESS.dividedBy(16);

  private static final int PROBLEMS_SHOWN = 8;

  private final Seed seed = Seed.of("MetadataModelIT");
  private final BucketScript script = new BucketScript(seed.choices(0), CHANGES);
  private final BucketHistory history = new BucketHistory(script.first(), System::nanoTime);
  private final int names = script.first().size();
  private final Observer.View view = new Observer.View(Stage.VOLUME, "", script);
  private final Map<Observer, List<Observer.Observed>> observed = new ConcurrentHashMap<>();

  @Test
  void every_port_shows_a_fresh_state_and_never_goes_back(@TempDir Path home) throws Exception {
    try (GeneratedBucket bucket = GeneratedBucket.start(Stage.BUCKET, script.first());
        CountingProxy proxy =
            CountingProxy.start(new InetSocketAddress("127.0.0.1", bucket.endpoint().getPort()));
        LocalCluster cluster = LocalCluster.start(home, plan(bucket, proxy))) {
      cluster.awaitReady(READY);
      ClusterStatus.awaitOneRing(cluster, READY);
      // A few late requests overtake each other on their way to the bucket.
      Random delays = new Random(seed.value());
      proxy.breakWith(_ ->
          delays.nextInt(8) == 0
              ? new OriginFault.Delay(Duration.ofMillis(delays.nextInt(60)))
              : OriginFault.NONE);
      try (HttpClient http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
          CacheClient client = connect(cluster);
          MountedDirectory mount = mount(home, cluster.node(1))) {
        List<Observer> observers = new ArrayList<>();
        cluster.nodes().forEach(node -> observers.add(Observer.at(node, http, view)));
        observers.add(Observer.at(client, view));
        if (mount != null) {
          observers.add(Observer.at(mount, view));
        }
        play(observers, bucket, cluster, http);
        judge(observers);
      }
    }
    // All other ports have passed. The report shall say that the mount was left out.
    MountedDirectory.assumePermitted();
  }

  private ClusterPlan plan(GeneratedBucket bucket, CountingProxy proxy) throws IOException {
    return ClusterPlan.ofWeights(1, 1, 1)
        .withJvmFlags(NodeArchive.flags())
        .withJvmFlags(SmallTables.flags(names))
        .withVolume(
            Stage.VOLUME,
            VolumePlan.bucket("s3://" + Stage.BUCKET, proxy.endpoint())
                .with("freshness", "ttl:" + FRESHNESS.toSeconds() + "s"))
        .withEnvironment(bucket.environment());
  }

  /** The property is set only for a moment, because other tests share this process. */
  private CacheClient connect(LocalCluster cluster) throws IOException {
    System.setProperty(SmallTables.PAGE_COPY_BYTES, "" + SmallTables.pageCopyBytes(names));
    try {
      return JavaReads.connect(cluster.nodes());
    } finally {
      System.clearProperty(SmallTables.PAGE_COPY_BYTES);
    }
  }

  private @Nullable MountedDirectory mount(Path home, LocalNode node) throws Exception {
    if (!MountedDirectory.isPermitted()) {
      return null;
    }
    Path directory = Files.createDirectory(home.resolve("mount"));
    return MountedDirectory.mount(List.of(SmallTables.flags(names)), "/", directory, node);
  }

  private void play(
      List<Observer> observers, GeneratedBucket bucket, LocalCluster cluster, HttpClient http)
      throws Exception {
    List<Change> changes = script.changes();
    RandomGenerator choices = seed.choices(1);
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      for (int round = 0; round < CHANGES + QUIET_ROUNDS; round++) {
        long began = System.nanoTime();
        List<Future<?>> asking = new ArrayList<>();
        for (Observer observer : observers) {
          asking.add(threads.submit(requests(observer, round, new Random(choices.nextLong()))));
        }
        if (round < CHANGES) {
          // The change falls among the requests, not always before them.
          Thread.sleep(choices.nextInt(20));
          Change change = changes.get(round);
          apply(change, bucket);
          if (change.hasEvent()) {
            sendEvent(change, BucketScript.any(cluster.nodes(), choices), http);
          }
        }
        for (Future<?> requests : asking) {
          requests.get();
        }
        Thread.sleep(MIN_ROUND.minusNanos(System.nanoTime() - began));
      }
    }
  }

  private Runnable requests(Observer observer, int round, RandomGenerator choices) {
    return () -> {
      for (int i = 0; i < REQUESTS_PER_ROUND; i++) {
        observed
            .computeIfAbsent(observer, _ -> new ArrayList<>())
            .add(observer.ask(script.keyToAsk(choices, round), choices));
      }
    };
  }

  private void apply(Change change, GeneratedBucket bucket) {
    SampleFile next = change.next();
    if (next != null) {
      history.change(Sight.of(next), () -> bucket.put(next));
    } else {
      change.keys().forEach(key -> history.change(Sight.absent(key), () -> bucket.delete(key)));
    }
  }

  private static void sendEvent(Change change, LocalNode node, HttpClient http) throws Exception {
    String kind = change.next() == null ? "ObjectRemoved:Delete" : "ObjectCreated:Put";
    String records =
        change.keys().stream()
            .map(key ->
                """
                {"eventName": "%s", "s3": {"bucket": {"name": "%s"}, "object": {"key": "%s"}}}
                """
                    .formatted(kind, Stage.BUCKET, key))
            .collect(Collectors.joining(",", "{\"Records\": [", "]}"));
    HttpRequest request =
        HttpRequest.newBuilder(node.adminEndpoint().resolve("/api/v1/events"))
            .header("content-type", "application/json")
            .timeout(READY)
            .POST(HttpRequest.BodyPublishers.ofString(records))
            .build();
    HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 299);
  }

  private void judge(List<Observer> observers) {
    SoftAssertions softly = new SoftAssertions();
    for (Observer observer : observers) {
      List<Observer.Observed> all = observed.getOrDefault(observer, List.of());
      List<Answer> answers = all.stream().map(Observer.Observed::answer).toList();
      List<String> errors =
          all.stream()
              .filter(each -> each.error() != null)
              .map(each -> each.answer().request() + " failed: " + each.error())
              .toList();
      Verdict verdict = history.judge(answers, FRESHNESS.plus(ROUNDING), observer.isBehindKernel());
      int requests = answers.size();
      long failed = answers.stream().filter(each -> each.sights().isEmpty()).count();
      String summary =
          "%s (seed %d): %d requests, %d said nothing, %d errors, %d changes seen, %d broken promises"
              .formatted(
                  observer.name(),
                  seed.value(),
                  requests,
                  failed,
                  errors.size(),
                  verdict.changesSeen(),
                  verdict.problems().size());
      System.out.println("MetadataModelIT: " + summary);
      softly.assertThat(firstOf(verdict.problems())).as(summary).isEmpty();
      softly.assertThat(firstOf(errors)).as(summary).isEmpty();
      softly.assertThat(failed).as(summary).isLessThan(requests / 4);
      softly.assertThat(verdict.changesSeen()).as(summary).isGreaterThan(CHANGES / 10);
    }
    softly.assertAll();
  }

  private static String firstOf(List<String> problems) {
    return problems.stream().limit(PROBLEMS_SHOWN).collect(Collectors.joining("\n"));
  }
}
