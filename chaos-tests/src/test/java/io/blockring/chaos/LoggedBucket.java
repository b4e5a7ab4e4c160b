package io.blockring.chaos;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.chaos.WriteHistory.Commit;
import io.blockring.demo.GeneratedBucket;
import io.blockring.demo.GeneratedBucket.Reply;
import io.blockring.demo.GeneratedBucket.Write;
import io.blockring.demo.SampleFile;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.WeakHashMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A bucket in memory that takes writes, applies each in one step, and logs when it did. Its log is
 * the truth that {@link WriteHistory} judges by. Safe for many threads.
 */
final class LoggedBucket implements AutoCloseable {
  private static final Pattern KEY = Pattern.compile("<Key>(.*?)</Key>");
  private static final Pattern PART = Pattern.compile("<PartNumber>(\\d+)</PartNumber>");
  private static final String COPY_SOURCE = "x-amz-copy-source";
  private static final Reply NO_KEY = error("404 Not Found", "NoSuchKey");
  private static final Reply CHANGED = error("412 Precondition Failed", "PreconditionFailed");
  private static final Reply NO_CONTENT = new Reply("204 No Content", "", "");
  private static final Reply BROKEN = error("500 Internal Server Error", "InternalError");
  private static final int MAX_DELAY_MILLIS = 400;
  private static final int MAX_LATE_MILLIS = 3_000;

  /** How the bucket behaves. */
  enum Mood {
    WELL,
    /** Answers are up to 400 ms old when they leave, so they overtake each other. */
    SLOW,
    /**
     * Half of the writes go wrong: they get a 500 before or after their commit, lose their answer,
     * or are committed up to 3 s after their connection broke.
     */
    FLAKY,
    /** Every connection breaks. */
    AWAY
  }

  /** A write of this key waits before its commit, also if its sender has died. */
  record Held(String key, CountDownLatch arrived, CountDownLatch released) {}

  private record Upload(Write creation, Map<String, ByteBuffer> parts) {}

  private final GeneratedBucket server;
  private final Random choices;
  private final Map<String, Upload> uploads = new ConcurrentHashMap<>();
  private final Map<SampleFile, List<String>> metadata =
      Collections.synchronizedMap(new WeakHashMap<>());
  private final Map<String, CompletableFuture<Reply>> late = new ConcurrentHashMap<>();
  private volatile Mood mood = Mood.WELL;
  private volatile Predicate<String> isRefused = _ -> false;
  private volatile @Nullable Held held;

  @GuardedBy("this")
  private final List<Commit> log = new ArrayList<>();

  /** Each commit replaces the map, so a listing sees one moment. */
  @GuardedBy("this")
  private NavigableMap<String, SampleFile> objects = new TreeMap<>();

  LoggedBucket(Seed seed) throws IOException {
    choices = new Random(seed.value());
    server = GeneratedBucket.start(Stage.BUCKET, List.of());
    server.generate(key -> objects().tailMap(key, true).values().iterator());
    server.holdAnswers(this::beforeAnswer);
    server.takeWrites(this::write, file -> metadata.getOrDefault(file, List.of()));
  }

  GeneratedBucket server() {
    return server;
  }

  void become(Mood next) {
    mood = next;
  }

  /** From now on, each write of such a key gets a 500. */
  void refuse(Predicate<String> keys) {
    isRefused = keys;
  }

  /** The next write of this key loses its connection, and is committed 3 s later. */
  Future<?> commitLate(String key) {
    return late.computeIfAbsent(key, _ -> new CompletableFuture<>());
  }

  Held hold(String key) {
    Held next = new Held(key, new CountDownLatch(1), new CountDownLatch(1));
    held = next;
    return next;
  }

  synchronized NavigableMap<String, SampleFile> objects() {
    return Collections.unmodifiableNavigableMap(objects);
  }

  /** Returns the commits below a prefix in their order, without the prefix in their keys. */
  synchronized List<Commit> log(String prefix) {
    List<Commit> below = new ArrayList<>();
    for (Commit commit : log) {
      Sight state = commit.state();
      if (state.name().startsWith(prefix)) {
        String key = state.name().substring(prefix.length());
        below.add(
            new Commit(
                new Sight(key, state.isPresent(), state.size(), state.etag()), commit.nanos()));
      }
    }
    return below;
  }

  /** Returns the keys of the uploads that are neither completed nor aborted. */
  List<String> openUploads() {
    return uploads.values().stream().map(upload -> upload.creation().key()).toList();
  }

  /** Frees the memory of an object, whose bytes the caller has found equal to these. */
  synchronized void compact(SampleFile object, SampleFile computed) {
    metadata.put(computed, metadata.getOrDefault(object, List.of()));
    objects = new TreeMap<>(objects);
    objects.replace(computed.path(), object, computed);
  }

  private void beforeAnswer() throws IOException, InterruptedException {
    if (mood == Mood.AWAY) {
      throw new IOException("the bucket is away");
    }
    if (mood == Mood.SLOW) {
      Thread.sleep(choices.nextInt(MAX_DELAY_MILLIS));
    }
  }

  private Reply write(Write write) throws IOException, InterruptedException {
    beforeAnswer();
    if (isRefused.test(write.key())) {
      return BROKEN;
    }
    CompletableFuture<Reply> committed = late.remove(write.key());
    if (committed != null) {
      throw applyLater(write, MAX_LATE_MILLIS, committed);
    }
    Held now = held;
    if (now != null && now.key().equals(write.key())) {
      now.arrived().countDown();
      now.released().await();
    }
    return switch (mood == Mood.FLAKY ? choices.nextInt(8) : -1) {
      case 0 -> BROKEN;
      case 1 -> {
        apply(write);
        yield BROKEN;
      }
      case 2 -> {
        apply(write);
        throw new IOException("the answer is lost");
      }
      case 3 ->
          throw applyLater(write, choices.nextInt(MAX_LATE_MILLIS), new CompletableFuture<>());
      default -> {
        Reply reply = apply(write);
        if (mood == Mood.SLOW) {
          Thread.sleep(choices.nextInt(MAX_DELAY_MILLIS));
        }
        yield reply;
      }
    };
  }

  private IOException applyLater(Write write, int millis, CompletableFuture<Reply> committed) {
    CompletableFuture.delayedExecutor(millis, TimeUnit.MILLISECONDS)
        .execute(() -> committed.complete(apply(write)));
    return new IOException("the commit comes later");
  }

  private synchronized Reply apply(Write write) {
    if (write.method().equals("GET")) {
      return listUploads(write.query().getOrDefault("prefix", ""));
    }
    Reply refusal = failedCondition(write);
    if (refusal != null) {
      return refusal;
    }
    String upload = write.query().get("uploadId");
    if (upload != null) {
      return continueUpload(upload, write);
    }
    if (write.method().equals("PUT")) {
      String source = write.header().apply(COPY_SOURCE);
      return source == null
          ? new Reply("200 OK", put(write, write.body().array()), "")
          : copy(source, write);
    }
    if (write.method().equals("DELETE")) {
      commit(write.key(), null);
      return NO_CONTENT;
    }
    if (write.key().isEmpty()) {
      KEY.matcher(text(write)).results().forEach(key -> commit(key.group(1), null));
      return result("DeleteResult", "");
    }
    String id = UUID.randomUUID().toString();
    uploads.put(id, new Upload(write, new ConcurrentHashMap<>()));
    return result("InitiateMultipartUploadResult", "<UploadId>" + id + "</UploadId>");
  }

  private @Nullable Reply failedCondition(Write write) {
    SampleFile file = objects().get(write.key());
    String expected = write.header().apply("if-match");
    if (file == null) {
      // The log shall have every deletion that may be acknowledged.
      return expected == null || write.method().equals("DELETE") ? null : NO_KEY;
    }
    boolean isOther = expected != null && !expected.equals(GeneratedBucket.etag(file));
    return isOther || write.header().apply("if-none-match") != null ? CHANGED : null;
  }

  private Reply listUploads(String prefix) {
    StringBuilder found = new StringBuilder();
    uploads.forEach((id, upload) -> {
      String key = upload.creation().key();
      if (key.startsWith(prefix)) {
        found.append("<Upload><Key>%s</Key><UploadId>%s</UploadId></Upload>".formatted(key, id));
      }
    });
    return result("ListMultipartUploadsResult", found.toString());
  }

  private Reply copy(String source, Write write) {
    return copy(source, write, "CopyObjectResult", bytes -> put(write, bytes.array()));
  }

  /**
   * @param store returns the ETag of the copied bytes
   */
  private Reply copy(String source, Write write, String root, Function<ByteBuffer, String> store) {
    SampleFile file = objects().get(source.substring(source.indexOf('/', 1) + 1));
    if (file == null) {
      return NO_KEY;
    }
    String expected = write.header().apply(COPY_SOURCE + "-if-match");
    if (expected != null && !expected.equals(GeneratedBucket.etag(file))) {
      return CHANGED;
    }
    String range = write.header().apply(COPY_SOURCE + "-range");
    String[] ends = range == null ? null : range.split("[=-]", -1);
    int first = ends == null ? 0 : Integer.parseInt(ends[1]);
    int end = ends == null ? (int) file.size() : Integer.parseInt(ends[2]) + 1;
    ByteBuffer bytes = ByteBuffer.allocate(end - first);
    file.read(first, bytes);
    return result(root, "<ETag>" + store.apply(bytes) + "</ETag>");
  }

  private Reply continueUpload(String id, Write write) {
    boolean isPart = write.method().equals("PUT");
    Upload upload = isPart ? uploads.get(id) : uploads.remove(id);
    if (upload == null) {
      return error("404 Not Found", "NoSuchUpload");
    }
    if (isPart) {
      String number = write.query().get("partNumber");
      Function<ByteBuffer, String> store =
          bytes -> {
            upload.parts().put(number, bytes);
            return "\"part-" + number + "\"";
          };
      String source = write.header().apply(COPY_SOURCE);
      return source == null
          ? new Reply("200 OK", store.apply(write.body()), "")
          : copy(source, write, "CopyPartResult", store);
    }
    if (write.method().equals("DELETE")) {
      return NO_CONTENT;
    }
    ByteArrayOutputStream whole = new ByteArrayOutputStream();
    PART.matcher(text(write))
        .results()
        .forEach(number ->
            whole.writeBytes(Objects.requireNonNull(upload.parts().get(number.group(1))).array()));
    String etag = put(upload.creation(), whole.toByteArray());
    return result("CompleteMultipartUploadResult", "<ETag>" + etag + "</ETag>");
  }

  /** Returns the ETag. */
  private String put(Write write, byte[] bytes) {
    SampleFile file = SampleFile.ofContent(write.key(), bytes);
    metadata.put(file, write.metadata());
    commit(write.key(), file);
    return GeneratedBucket.etag(file);
  }

  private synchronized void commit(String key, @Nullable SampleFile file) {
    objects = new TreeMap<>(objects);
    objects.compute(key, (_, _) -> file);
    log.add(new Commit(file == null ? Sight.absent(key) : Sight.of(file), System.nanoTime()));
  }

  private static String text(Write write) {
    return new String(write.body().array(), StandardCharsets.UTF_8);
  }

  private static Reply result(String root, String content) {
    return new Reply("200 OK", "", "<%s>%s</%s>".formatted(root, content, root));
  }

  private static Reply error(String status, String code) {
    return new Reply(status, "", "<Error><Code>" + code + "</Code></Error>");
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
