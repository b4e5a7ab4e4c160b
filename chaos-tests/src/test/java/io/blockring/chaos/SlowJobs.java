package io.blockring.chaos;

import io.blockring.client.CacheClient;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.Await;
import io.blockring.demo.ClientReader;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Two jobs that read: one through the S3 port of node-1, one with the Java client, which the mount
 * uses too. Each job has a directory of its own.
 */
final class SlowJobs implements AutoCloseable {
  static final List<String> READERS = List.of("s3", "java");
  static final int ENDLESS = Integer.MAX_VALUE;
  private static final int PIECE_BYTES = 1 << 20;
  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  private final Stage stage;
  private final String name;
  private final int fileBytes;
  private final CacheClient cache;
  private final Set<String> keys = ConcurrentHashMap.newKeySet();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> jobs = new ArrayList<>();
  private volatile boolean isClosed;

  SlowJobs(Stage stage, String name, int fileBytes) throws InterruptedException {
    this.stage = stage;
    this.name = name;
    this.fileBytes = fileBytes;
    List<CacheClient> connected = new ArrayList<>();
    Await.until(
        "the Java client connects",
        TIMEOUT,
        () -> {
          connected.add(JavaReads.connect(stage.nodes()));
          return null;
        });
    this.cache = connected.getFirst();
  }

  /**
   * Gives each job one warm file to read again and again. Without it, every read is of a new file.
   */
  void warmUp() throws IOException, InterruptedException {
    for (String reader : READERS) {
      put(reader, 0);
    }
    CachectlRun.at(stage.node(1), "warmup", "/" + Stage.VOLUME + "/" + name, "--wait")
        .assertSuccess();
  }

  /**
   * @param work that keeps a processor busy after each MiB
   * @param files how many files each job reads at most
   */
  void start(Duration work, int files) {
    boolean isWarm = !keys.isEmpty();
    for (String reader : READERS) {
      jobs.add(
          threads.submit(() -> {
            for (int file = 0; file < files && !isClosed; file++) {
              read(reader, "/" + Stage.VOLUME + "/" + put(reader, isWarm ? 0 : file), work);
            }
            return null;
          }));
    }
  }

  /**
   * Runs {@code cachectl why} for one job, at a node that is neither the S3 job's nor the ill one.
   */
  String why(String reader, String... options) {
    List<String> command =
        new ArrayList<>(List.of("why", "/" + Stage.VOLUME + "/" + name + "/" + reader));
    command.addAll(List.of(options));
    CachectlRun run = CachectlRun.at(stage.node(3), command.toArray(String[]::new));
    return run.out() + run.err();
  }

  private String put(String reader, int file) throws IOException, InterruptedException {
    String key = "%s/%s/%d.bin".formatted(name, reader, file);
    if (keys.add(key)) {
      stage.bucket().putAll("", List.of(SampleFile.ofBytes(key, fileBytes, file)), _ -> {});
    }
    return key;
  }

  private void read(String reader, String path, Duration work) throws InterruptedException {
    try {
      if (reader.equals("s3")) {
        stream(path, work);
      } else {
        readPieces(path, work);
      }
    } catch (IOException | ReadException e) {
      System.out.println(path + " is read again after " + e);
      Thread.sleep(100);
    }
  }

  /**
   * One request for the whole file, past Toxiproxy, so that the node sees the reader's own socket.
   */
  private void stream(String path, Duration work) throws IOException {
    LocalNode node = stage.node(1);
    var request =
        URI.create("http://" + node.host().bound() + ":" + node.ports().s3() + path)
            .toURL()
            .openConnection();
    request.setReadTimeout((int) TIMEOUT.toMillis());
    byte[] piece = new byte[PIECE_BYTES / 16];
    try (InputStream body = request.getInputStream()) {
      while (!isClosed && body.readNBytes(piece, 0, piece.length) > 0) {
        burn(work.dividedBy(16));
      }
    }
  }

  private void readPieces(String path, Duration work) throws ReadException {
    OpenObject object = ClientReader.open(cache, path, ReadScope.forReader(TIMEOUT.toMillis()));
    ByteBuffer piece = ByteBuffer.allocate(PIECE_BYTES);
    for (int at = 0; at < fileBytes && !isClosed; at += PIECE_BYTES) {
      cache.read(object, at, piece.clear(), ReadScope.forReader(TIMEOUT.toMillis()));
      burn(work);
    }
  }

  private void burn(Duration work) {
    long end = System.nanoTime() + work.toNanos();
    while (System.nanoTime() - end < 0 && !isClosed) {
      Thread.onSpinWait();
    }
  }

  @Override
  public void close() throws ExecutionException, InterruptedException {
    isClosed = true;
    threads.close();
    cache.close();
    keys.forEach(stage.bucket()::delete);
    for (Future<?> job : jobs) {
      job.get();
    }
  }
}
