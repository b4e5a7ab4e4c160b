package io.blockring.chaos;

import io.blockring.chaos.Observer.Observed;
import io.blockring.chaos.Observer.View;
import io.blockring.chaos.WriteHistory.Read;
import io.blockring.demo.Await;
import io.blockring.demo.LocalNode;
import java.net.http.HttpClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Writers at every node and in the writable mounts, and readers at every node and in a mount. They
 * work on the keys of the current {@link Round} until they are closed. A <em>place</em> is the name
 * of a node or the mount. One thread may use this.
 */
final class Workload implements AutoCloseable {
  /** This volume takes the writes. It shows the bucket below {@link #PREFIX}. */
  static final String WRITABLE = "data";

  /** This read-only volume shows the whole bucket. */
  static final String VIEW = "view";

  static final String PREFIX = "team/";

  /** A wait fails after this time. Only a cluster that makes no progress needs so long. */
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final int WRITERS_PER_NODE = 2;
  private static final int READERS_PER_PLACE = 2;
  private static final int MAX_WRITE_PAUSE_MILLIS = 400;
  private static final int MAX_READ_PAUSE_MILLIS = 50;

  /** A thread also rests for a multiple of its last operation, so a busy machine gets less work. */
  private static final int REST_FACTOR = 4;

  private static final long MAX_REST_MILLIS = 1_500;

  private interface Operation {
    /** Returns whether it succeeded. */
    boolean run(RandomGenerator choices) throws InterruptedException;
  }

  /** One thread. It counts the operations that have ended, and those that have succeeded. */
  private record Worker(String place, boolean isWriter, AtomicLong ended, AtomicLong succeeded) {}

  private final List<LocalNode> nodes;
  private final Seed seed;
  private final Random choices;
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** These are platform threads, because a call into a mount blocks its carrier. */
  private final ExecutorService threads =
      Executors.newCachedThreadPool(Thread.ofPlatform().daemon().factory());

  private final Map<String, Function<View, Observer>> places = new LinkedHashMap<>();
  private final List<Worker> workers = new ArrayList<>();
  private final List<Round> rounds = new CopyOnWriteArrayList<>(List.of(new Round(0)));
  private volatile List<String> keysToWrite = Round.HOT;
  private volatile boolean isClosed;

  /**
   * @param writable mounts of {@link #WRITABLE}. Nobody reads there, because a mount shows its own
   *     unsaved bytes
   */
  Workload(
      List<LocalNode> nodes,
      @Nullable MountedDirectory mount,
      List<MountedDirectory> writable,
      Seed seed) {
    this.nodes = nodes;
    this.seed = seed;
    this.choices = new Random(seed.value());
    nodes.forEach(node -> places.put(node.name(), view -> Observer.at(node, http, view)));
    if (mount != null) {
      places.put(Observer.MOUNT, view -> Observer.at(mount, view));
    }
    for (LocalNode node : nodes) {
      for (int i = 0; i < WRITERS_PER_NODE; i++) {
        start(node.name(), true, own -> new S3Writes(node, http, round()).any(keysToWrite, own));
      }
    }
    for (MountedDirectory one : writable) {
      String place = "writable mount " + (writable.indexOf(one) + 1);
      start(place, true, own -> new MountWrites(place, one, round()).any(keysToWrite, own));
    }
    for (String place : places.keySet()) {
      for (int i = 0; i < READERS_PER_PLACE; i++) {
        start(place, false, own -> readAny(place, own));
      }
    }
  }

  List<Round> rounds() {
    return rounds;
  }

  Round round() {
    return rounds.getLast();
  }

  /** Moves on to a new folder, gives it most of its keys, and lets every place read them. */
  void beginRound() throws InterruptedException, ExecutionException {
    keysToWrite = Round.HOT;
    rounds.add(new Round(rounds.size()));
    List<Future<?>> puts = new ArrayList<>();
    for (String key : Round.KEYS) {
      if (choices.nextInt(4) > 0) {
        puts.add(put(BucketScript.any(nodes, choices), key));
      }
    }
    awaitAll(puts);
    readEverything();
  }

  /** Lets the writers change the calm keys too. */
  void widenWrites() {
    keysToWrite = Stream.concat(Round.HOT.stream(), Round.CALM.stream()).toList();
  }

  /** Starts one more PUT. */
  Future<?> put(LocalNode node, String key) {
    S3Writes writes = new S3Writes(node, http, round());
    return threads.submit(() -> writes.put(key));
  }

  /** Starts one more read of each key in each volume, all at once. */
  List<Future<?>> startReads(String place) {
    Round round = round();
    List<Future<?>> reads = new ArrayList<>();
    for (String key : Round.KEYS) {
      for (String volume : List.of(WRITABLE, VIEW)) {
        Random own = new Random(choices.nextLong());
        reads.add(threads.submit(() -> read(place, volume, round, key, own)));
      }
    }
    return reads;
  }

  void readEverything() throws InterruptedException, ExecutionException {
    for (String place : places.keySet()) {
      awaitAll(startReads(place));
    }
  }

  /** Returns when each writer at these places has got so many more acknowledgements. */
  void awaitWrites(Predicate<String> where, int more) throws InterruptedException {
    await("acknowledged writes", true, where, Worker::succeeded, more);
  }

  /** Returns when each writer at these places has ended so many more writes, in whatever way. */
  void awaitAttempts(Predicate<String> where, int more) throws InterruptedException {
    await("ended writes", true, where, Worker::ended, more);
  }

  /** Returns when each reader at these places has got so many more answers. */
  void awaitReads(Predicate<String> where, int more) throws InterruptedException {
    await("answered reads", false, where, Worker::succeeded, more);
  }

  private void await(
      String what,
      boolean isWriter,
      Predicate<String> where,
      Function<Worker, AtomicLong> counter,
      int more)
      throws InterruptedException {
    Map<Worker, Long> goals = new LinkedHashMap<>();
    workers.stream()
        .filter(worker -> worker.isWriter() == isWriter && where.test(worker.place()))
        .forEach(worker -> goals.put(worker, counter.apply(worker).get() + more));
    Await.until(
        "each thread has " + more + " more " + what,
        TIMEOUT,
        () -> {
          goals.entrySet().removeIf(goal -> counter.apply(goal.getKey()).get() >= goal.getValue());
          return goals.isEmpty() ? null : "these have not reached their goal: " + goals;
        });
  }

  private static void awaitAll(List<Future<?>> futures)
      throws InterruptedException, ExecutionException {
    Await.until(
        "single operations end",
        TIMEOUT,
        () -> futures.stream().allMatch(Future::isDone) ? null : "some are under way");
    for (Future<?> future : futures) {
      future.get();
    }
  }

  private void start(String place, boolean isWriter, Operation operation) {
    Worker worker = new Worker(place, isWriter, new AtomicLong(), new AtomicLong());
    workers.add(worker);
    RandomGenerator own = seed.choices(workers.size());
    threads.execute(() -> {
      try {
        while (!isClosed) {
          long began = System.nanoTime();
          worker.succeeded().addAndGet(operation.run(own) ? 1 : 0);
          worker.ended().incrementAndGet();
          long tookMillis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - began);
          Thread.sleep(
              Math.min(MAX_REST_MILLIS, REST_FACTOR * tookMillis)
                  + own.nextInt(isWriter ? MAX_WRITE_PAUSE_MILLIS : MAX_READ_PAUSE_MILLIS));
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  /** Some reads go to the round before, because a later fault may bring an old state back. */
  private boolean readAny(String place, RandomGenerator own) {
    Round round = rounds.get(Math.max(0, rounds.size() - (own.nextInt(6) == 0 ? 2 : 1)));
    String volume = own.nextBoolean() ? WRITABLE : VIEW;
    return read(place, volume, round, BucketScript.any(Round.KEYS, own), own);
  }

  private boolean read(String place, String volume, Round round, String key, RandomGenerator own) {
    View view = new View(volume, (volume.equals(VIEW) ? PREFIX : "") + round.folder(), round);
    Observed observed = Objects.requireNonNull(places.get(place)).apply(view).ask(key, own);
    String wrong = observed.isWrong() ? String.valueOf(observed.error()) : null;
    round.reads.add(new Read(place, volume, observed.answer(), wrong));
    return !observed.answer().sights().isEmpty();
  }

  /** Returns when the operations that are under way have ended and are recorded. */
  @Override
  public void close() throws InterruptedException {
    isClosed = true;
    threads.shutdown();
    boolean hasEnded = threads.awaitTermination(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
    http.shutdownNow();
    if (!hasEnded) {
      throw new IllegalStateException("an operation did not end within " + TIMEOUT);
    }
  }
}
