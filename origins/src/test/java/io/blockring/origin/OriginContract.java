package io.blockring.origin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * What every kind of origin must do. Each provider has a subclass that runs against a real store.
 */
public abstract class OriginContract {
  protected static final int SIZE = 9_000_000;
  protected static final byte[] CONTENT = new byte[SIZE];

  static {
    new Random(1).nextBytes(CONTENT);
  }

  protected final OriginCounters counters = new OriginCounters();
  protected Origin origin =
      Origins.open(OriginSettings.at("file:///", "", Map.of()), new OriginCounters());

  /** Returns the settings of a place that only the running test uses. */
  protected abstract OriginSettings settings();

  /** Returns the settings of a bucket or directory called {@code nowhere}, which is missing. */
  protected abstract OriginSettings missingSettings();

  /** Creates or overwrites an object of the place, without the origin's knowledge. */
  protected abstract void put(String key, byte[] bytes) throws Exception;

  protected abstract void delete(String key) throws Exception;

  protected boolean allowsColons() {
    return true;
  }

  protected boolean allowsLineBreaks() {
    return true;
  }

  /** Returns the key under which the origin shows what was {@linkplain #put put}. */
  protected String key(String name) {
    return name;
  }

  protected int requestsForHeadAndFirst() {
    return 2;
  }

  @BeforeEach
  protected void open() throws Exception {
    put("model.safetensors", CONTENT);
    origin.close();
    origin = Origins.open(settings(), counters);
  }

  @AfterEach
  protected void close() {
    origin.close();
  }

  @Test
  void an_object_is_read_by_its_first_bytes_and_ranges_of_that_version() throws Exception {
    ObjectMetadata head = origin.head(key("model.safetensors"), in(60_000));
    assertThat(head.size()).isEqualTo(SIZE);

    try (Origin.Body first = origin.getFirst(key("model.safetensors"), 4 << 20, in(60_000))) {
      assertThat(first.metadata()).isEqualTo(head);
      assertThat(readAll(first)).isEqualTo(Arrays.copyOf(CONTENT, 4 << 20));
    }
    for (int[] range : new int[][] {{4 << 20, SIZE}, {12_345, 912_345}}) {
      try (Origin.Body body =
          origin.getRange(
              key("model.safetensors"),
              identity(head),
              SIZE,
              range[0],
              range[1] - range[0],
              in(60_000))) {
        assertThat(readAll(body)).isEqualTo(Arrays.copyOfRange(CONTENT, range[0], range[1]));
        assertThat(body.read(ByteBuffer.allocate(1))).isEqualTo(-1);
      }
    }
  }

  @Test
  void requests_and_bytes_are_counted() throws Exception {
    origin.head(key("model.safetensors"), in(60_000));
    try (Origin.Body body = origin.getFirst(key("model.safetensors"), 4096, in(60_000))) {
      readAll(body);
    }

    assertThat(counters.succeeded.sum()).isEqualTo(requestsForHeadAndFirst());
    assertThat(counters.bytes.sum()).isEqualTo(4096);
    assertThat(counters.inFlight.sum()).isZero();
  }

  @Test
  void many_readers_at_the_same_time_get_their_own_bytes_within_the_limit() throws Exception {
    try (Origin bounded =
            Origins.open(
                settings().withLimits(OriginLimits.DEFAULT.withMaxConcurrentRequests(4)),
                counters);
        var readers = Executors.newVirtualThreadPerTaskExecutor()) {
      Identity identity = identity(bounded.head(key("model.safetensors"), in(60_000)));
      List<Future<byte[]>> parts = new ArrayList<>();
      for (int i = 0; i < 64; i++) {
        int offset = i * 100_000;
        parts.add(
            readers.submit(() -> {
              try (Origin.Body body =
                  bounded.getRange(
                      key("model.safetensors"), identity, SIZE, offset, 100_000, in(60_000))) {
                return readAll(body);
              }
            }));
      }
      for (int i = 0; i < parts.size(); i++) {
        assertThat(parts.get(i).get())
            .isEqualTo(Arrays.copyOfRange(CONTENT, i * 100_000, (i + 1) * 100_000));
      }
    }
    assertThat(counters.inFlight.sum()).isZero();
  }

  @Test
  void an_overwritten_or_deleted_object_is_changed() throws Exception {
    put("changing", new byte[] {1, 2, 3});
    Identity before = identity(origin.head(key("changing"), in(60_000)));

    put("changing", new byte[] {4, 5, 6});
    assertFails(Kind.CHANGED, () -> origin.getRange(key("changing"), before, 3, 0, 3, in(60_000)));

    delete("changing");
    assertFails(Kind.CHANGED, () -> origin.getRange(key("changing"), before, 3, 0, 3, in(60_000)));
    assertFails(Kind.NOT_FOUND, () -> origin.getFirst(key("changing"), 3, in(60_000)), "changing");
    assertFails(Kind.NOT_FOUND, () -> origin.head(key("changing"), in(60_000)), "changing");
  }

  @Test
  void an_overwrite_in_the_middle_of_a_read_never_mixes_versions() throws Exception {
    Identity before = identity(origin.head(key("model.safetensors"), in(60_000)));
    ByteBuffer read = ByteBuffer.allocate(SIZE);

    try (Origin.Body body =
        origin.getRange(key("model.safetensors"), before, SIZE, 0, SIZE, in(60_000))) {
      body.read(read.limit(1000));
      put("model.safetensors", new byte[SIZE]);
      read.limit(SIZE).put(readAll(body));
    } catch (OriginException e) {
      assertThat(e.kind()).isIn(Kind.CHANGED, Kind.UNAVAILABLE);
    }

    assertThat(read.flip().mismatch(ByteBuffer.wrap(CONTENT, 0, read.limit()))).isEqualTo(-1);
    assertFails(
        Kind.CHANGED,
        () -> origin.getRange(key("model.safetensors"), before, SIZE, 1000, 1000, in(60_000)));
  }

  @Test
  void an_empty_object_has_no_bytes_and_an_identity() throws Exception {
    put("empty", new byte[0]);

    try (Origin.Body body = origin.getFirst(key("empty"), 4 << 20, in(60_000))) {
      assertThat(body.length()).isZero();
      assertThat(body.read(ByteBuffer.allocate(1))).isEqualTo(-1);
      assertThat(body.metadata().size()).isZero();
      assertThat(body.metadata().identity()).isNotNull();
    }
  }

  @Test
  protected void identity_mode_none_gives_no_identity() throws Exception {
    try (Origin plain =
        Origins.open(settings().withIdentityMode(IdentityMode.NONE), new OriginCounters())) {
      assertThat(plain.head("model.safetensors", in(60_000)).identity()).isNull();
    }
  }

  @Test
  protected void a_missing_bucket_is_not_a_missing_key() {
    try (Origin nowhere = Origins.open(missingSettings(), new OriginCounters())) {
      assertFails(Kind.NO_BUCKET, () -> nowhere.head("key", in(60_000)), "nowhere");
      assertFails(Kind.NO_BUCKET, () -> nowhere.getFirst("key", 1, in(60_000)), "nowhere");
      assertFails(
          Kind.NO_BUCKET,
          () -> nowhere.list(new ListPage.Query("", "", "", 1), in(60_000)),
          "nowhere");
    }
  }

  @Test
  void keys_of_any_script_and_punctuation_are_read() throws Exception {
    for (String key :
        List.of(
            "a b+c%d",
            "a b+c%20d",
            "q?x=1&y#z",
            "é/😀",
            "(x)*!'~",
            allowsColons() ? "x=1,2;3:4@5$6" : "x=1,2;34@5$6",
            allowsLineBreaks() ? "line\nbreak" : "line break",
            "-r",
            "~")) {
      byte[] bytes = key.getBytes(StandardCharsets.UTF_8);
      put(key, bytes);
      try (Origin.Body body = origin.getFirst(key(key), 1000, in(60_000))) {
        assertThat(readAll(body)).as(key).isEqualTo(bytes);
      }
    }
  }

  @Test
  void listings_fold_and_page_as_a_plain_set_would() throws Exception {
    TreeSet<String> keys = new TreeSet<>(KeyOrder.UTF_8);
    for (String key :
        List.of(
            "list/a.b",
            "list/a/1",
            "list/a/2",
            "list/a/b/3",
            "list/a0",
            "list/b/4",
            "list/c",
            "list/é",
            "list/ü/5",
            "list/z+ %25&",
            "list/😀")) {
      put(key, new byte[3]);
      keys.add(key);
    }
    for (String delimiter : List.of("", "/")) {
      for (String prefix : List.of("list/", "list/a", "list/a/", "list/nothing")) {
        for (int maxKeys : new int[] {1, 2, 3, 100}) {
          assertThat(pages(prefix, delimiter, maxKeys))
              .as("prefix '%s' delimiter '%s' by %d", prefix, delimiter, maxKeys)
              .isEqualTo(plain(keys, prefix, delimiter));
        }
      }
    }
    ListPage.Entry entry =
        origin.list(new ListPage.Query(key("list/c"), "", "", 1), in(60_000)).entries().getFirst();
    ObjectMetadata head = origin.head(key("list/c"), in(60_000));
    assertThat(entry.size()).isEqualTo(3);
    if (entry.identity() != null) {
      try (Origin.Body body =
          origin.getRange(key("list/c"), entry.identity(), 3, 0, 3, in(60_000))) {
        assertThat(readAll(body)).hasSize(3);
      }
    }
    assertThat(entry.etag()).isEqualTo(head.etag());
    assertThat(entry.lastModifiedEpochMillis() / 1000)
        .isEqualTo(head.lastModifiedEpochMillis() / 1000);
  }

  private List<String> pages(String prefix, String delimiter, int maxKeys) throws OriginException {
    List<String> names = new ArrayList<>();
    String after = "";
    ListPage page;
    do {
      page = origin.list(new ListPage.Query(key(prefix), delimiter, after, maxKeys), in(60_000));
      page.entries().forEach(e -> names.add(e.name().substring(key("").length())));
      after = page.nextStartAfter();
    } while (!page.isLast());
    return names;
  }

  private static List<String> plain(TreeSet<String> keys, String prefix, String delimiter) {
    return keys.stream()
        .filter(key -> key.startsWith(prefix))
        .map(key -> {
          int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
          return at < 0 ? key : key.substring(0, at + 1);
        })
        .distinct()
        .collect(Collectors.toList());
  }

  protected static Identity identity(ObjectMetadata metadata) {
    return Objects.requireNonNull(metadata.identity());
  }

  protected static byte[] readAll(Origin.Body body) throws OriginException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    ByteBuffer buffer = ByteBuffer.allocateDirect(256 * 1024);
    while (body.read(buffer.clear()) >= 0) {
      byte[] some = new byte[buffer.flip().remaining()];
      buffer.get(some);
      all.writeBytes(some);
    }
    return all.toByteArray();
  }

  protected static void assertFails(Kind kind, ThrowingCallable call, String... messageParts) {
    OriginException e = catchThrowableOfType(OriginException.class, call);
    assertThat(e).isNotNull();
    assertThat(e.kind()).as(e.getMessage()).isEqualTo(kind);
    for (String part : messageParts) {
      assertThat(e.getMessage()).contains(part);
    }
  }

  protected static long in(long millis) {
    return System.nanoTime() + millis * 1_000_000;
  }

  /** Returns how many requests have ended. */
  public static long ended(OriginCounters counters) {
    return counters.succeeded.sum()
        + counters.abandoned.sum()
        + Arrays.stream(Kind.values()).mapToLong(kind -> counters.failed(kind).sum()).sum();
  }
}
