package io.blockring.node.admin.audit;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.LoadingCache;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.flow.TokenBucket;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.ObjectName;
import io.blockring.node.admin.http.MessageJson;
import io.blockring.node.serve.http.ReadTrace;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.wire.v1.AuditEntry;
import io.blockring.wire.v1.AuditQuery;
import io.blockring.wire.v1.AuditReport;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeFormatterBuilder;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's record of changes, as lines of JSON. Each series of lines has its own queue and files,
 * so a flood displaces only lines of its own kind. Safe for many threads. See ADR 0073.
 */
public final class AuditLog implements AutoCloseable {
  public static final int FILE_BYTES = 16 << 20;
  static final int FILES = 4;
  static final int MAX_QUEUED = 16_384;
  private static final int BATCH_LINES = 256;
  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Set<String> WRITES = Set.of("write", "append", "mkdir", "tag", "abort");
  private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);
  private static final DateTimeFormatter TIME =
      new DateTimeFormatterBuilder().appendInstant(6).toFormatter(Locale.ROOT);

  private record Queued(Instant time, AuditEntry.Builder entry) {}

  private final Path directory;
  private final String nodeId;
  private final int fileBytes;
  private final Series changes = new Series("changes");
  private final Series bulk = new Series("bulk");
  private final Series writes = new Series("writes");
  private final Series refusals = new Series("refusals");
  private final List<Series> all = List.of(changes, bulk, writes, refusals);

  /** The bytes that each user may add to {@link #changes}. Further ones go to {@link #bulk}. */
  private final LoadingCache<String, TokenBucket> shares;

  /** A mount repeats a failed change many times, and that gives one line a minute. */
  private final Cache<AuditEntry, Boolean> failures = Caches.expiring(1_000, Duration.ofMinutes(1));

  private final LongAdder lost = new LongAdder();
  private final OncePerMinute warnings = new OncePerMinute(System::nanoTime);
  private final AtomicBoolean isFlushDue = new AtomicBoolean();
  private final WorkerPool writer = pool("audit-writer-");
  private final WorkerPool searcher = pool("audit-searcher-");

  /** Lines gather for a moment, so that few changes pay for waking a thread. */
  private final Executor soon =
      CompletableFuture.delayedExecutor(100, MILLISECONDS, writer::tryExecute);

  public AuditLog(Path directory, String nodeId, int fileBytes) {
    this.directory = directory;
    this.nodeId = nodeId;
    this.fileBytes = fileBytes;
    double perSecond = fileBytes / 4.0 / Duration.ofDays(1).toSeconds();
    this.shares =
        Caches.builder(10_000)
            .build(_ -> new TokenBucket(perSecond, fileBytes / 4, System::nanoTime));
  }

  private static WorkerPool pool(String name) {
    return WorkerPool.onPlatformThreads(name, 1, 16).endingIdleThreadsAfter(TIMEOUT);
  }

  /** Takes an entry over, and gives it its time and node. It never waits for the disk. */
  public void add(AuditEntry.Builder entry) {
    entry.setAction(cut(entry.getAction())).setPath(cut(entry.getPath())).setTo(cut(entry.getTo()));
    entry.setHost(cut(entry.getHost())).setDetail(cut(entry.getDetail()));
    if (entry.getOutcome().equals("failed")
        && failures.asMap().putIfAbsent(entry.build(), true) != null) {
      return;
    }
    Series series =
        entry.getOutcome().equals("refused")
            ? refusals
            : WRITES.contains(entry.getAction()) ? writes : changes;
    if (!series.queue.offer(new Queued(Instant.now(), entry))) {
      lost.increment();
    }
    if (!isFlushDue.getAndSet(true)) {
      soon.execute(this::flush);
    }
  }

  private static String cut(String text) {
    return text.substring(0, Math.min(text.length(), VolumePath.MAX_BYTES));
  }

  /** Returns how many lines have met a full queue or a failing disk. */
  public long lostLines() {
    return lost.sum();
  }

  private void flush() {
    isFlushDue.set(false);
    // The series take turns, and a flood does not keep a search waiting.
    for (int lines = 0; lines < MAX_QUEUED; lines += BATCH_LINES) {
      all.forEach(Series::writeBatch);
    }
  }

  /** Returns the newest lines that match, also those that were added a moment ago. */
  public AuditReport search(AuditQuery query) {
    try {
      writer.submit(this::flush).get(TIMEOUT.toMillis(), MILLISECONDS);
      return searcher.submit(() -> read(query)).get(TIMEOUT.toMillis(), MILLISECONDS);
    } catch (ExecutionException | TimeoutException | InterruptedException e) {
      throw new IllegalStateException(directory + " cannot be searched: " + e, e);
    }
  }

  private AuditReport read(AuditQuery query) throws IOException {
    Predicate<String> matches = matcher(query);
    TreeSet<String> newest = new TreeSet<>();
    for (Series series : all) {
      // In this order, a rotation can only show a line twice, and the set drops the second.
      for (int age = 0; age < FILES; age++) {
        try (Stream<String> lines = Files.lines(series.file(age), ISO_8859_1)) {
          lines
              .filter(matches)
              .forEach(line -> {
                if (newest.add(line) && newest.size() > query.getLimit()) {
                  newest.pollFirst();
                }
              });
        } catch (NoSuchFileException e) {
          // The series has fewer files.
        }
      }
    }
    AuditReport.Builder report = AuditReport.newBuilder().setLostLines(lostLines());
    for (String line : newest) {
      try {
        JsonNode fields = MessageJson.MAPPER.readTree(line);
        fields.properties().removeIf(field -> field.getValue().isNull());
        AuditEntry.Builder entry = AuditEntry.newBuilder();
        MessageJson.read(fields, entry);
        report.addEntries(entry);
      } catch (IOException | OperationException e) {
        report.setLostLines(report.getLostLines() + 1);
      }
    }
    return report.build();
  }

  /**
   * It need not parse a line: the quotes in a value are escaped, so no value looks like a field.
   */
  private static Predicate<String> matcher(AuditQuery query) throws IOException {
    String path = query.getPath().replaceFirst("/$", "");
    List<String> names = new ArrayList<>();
    for (String end : List.of("/", "\"", ObjectName.LINK_SUFFIX + '"')) {
      names.addAll(List.of(beginning("path", path) + end, beginning("to", path) + end));
    }
    String action = beginning("action", query.getAction());
    String outcome = beginning("outcome", query.getOutcome());
    String before = "{" + beginning("time", query.getBefore());
    return line ->
        line.endsWith("}")
            && names.stream().anyMatch(line::contains)
            && line.contains(action)
            && line.contains(outcome)
            && (query.getBefore().isEmpty() || line.compareTo(before) < 0);
  }

  /** Returns a field as a line has it, without its last quote. */
  private static String beginning(String field, String value) throws IOException {
    String whole = "\"" + field + "\":" + MessageJson.MAPPER.writeValueAsString(value);
    return whole.substring(0, whole.length() - 1);
  }

  @Override
  public void close() {
    searcher.shutdownNow();
    writer.tryExecute(this::flush);
    writer.shutdown();
    writer.awaitEnd(Duration.ofSeconds(5));
  }

  /** Only the writer's thread touches the batch and changes the files. */
  private final class Series {
    final Queue<Queued> queue = new LinkedBlockingQueue<>(MAX_QUEUED);
    private final List<String> batch = new ArrayList<>();
    private final String name;

    Series(String name) {
      this.name = name;
    }

    Path file(int age) {
      return directory.resolve(name + ".jsonl" + (age == 0 ? "" : "." + age));
    }

    void writeBatch() {
      try {
        for (int i = 0; i < BATCH_LINES && !queue.isEmpty(); i++) {
          Queued next = queue.remove();
          next.entry.setAddress(ReadTrace.Reader.idOf(next.entry.getAddress()));
          AuditEntry entry = next.entry.setTime(TIME.format(next.time)).setNode(nodeId).build();
          String line = MessageJson.MAPPER.writeValueAsString(entry) + "\n";
          boolean isBulk =
              equals(changes)
                  && shares.get(entry.getUser() + " " + entry.getKey()).tryTake(line.length()) > 0;
          (isBulk ? bulk : this).batch.add(line);
        }
        if (!batch.isEmpty()) {
          append(String.join("", batch).getBytes(ISO_8859_1));
        }
      } catch (IOException e) {
        lost.add(batch.size());
        if (warnings.isDue()) {
          LOG.warn("the record of changes in {} loses lines: {}", directory, e.toString());
        }
      }
      batch.clear();
    }

    private void append(byte[] lines) throws IOException {
      if (file(0).toFile().length() + lines.length > fileBytes) {
        for (int age = FILES - 1; age > 0; age--) {
          if (Files.exists(file(age - 1))) {
            Files.move(file(age - 1), file(age), StandardCopyOption.ATOMIC_MOVE);
          }
        }
      }
      if (!Files.exists(file(0))) {
        SecretFile.createDirectories(directory);
        SecretFile.recreate(file(0));
      }
      try (RandomAccessFile file = new RandomAccessFile(file(0).toFile(), "rw")) {
        file.seek(Math.max(0, file.length() - 1));
        if (file.length() > 0 && file.read() != '\n') { // A crash or a full disk has torn a line.
          file.write('\n');
        }
        file.write(lines);
      }
    }
  }
}
