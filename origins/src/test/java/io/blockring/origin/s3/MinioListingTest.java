package io.blockring.origin.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.origin.OriginSettings;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Each pool of the bucket walks its folders as MinIO does, and stops a few names after a page is
 * full.
 */
class MinioListingTest extends ScriptedBucketTests {
  private static final int PAGE = 32;

  private final NavigableSet<String> keys = new TreeSet<>();
  private final AtomicInteger requests = new AtomicInteger();
  private volatile Predicate<String> inNewPool = _ -> false;
  private volatile String hostId = "d".repeat(64);

  @BeforeEach
  void fill() {
    for (String stem :
        List.of("train-", "train-old/", "train/", "train/a.b/", "train/a/", "train/z", "val/")) {
      for (int i = 100; i < 150; i++) {
        keys.add("run/" + stem + i);
      }
    }
    keys.addAll(List.of("run/train0", "run/train00", "run/train/a0", "zoo"));
    bucket.then((request, out) -> respond(request).write(request, out));
    origin.close();
    OriginSettings settings = OriginSettings.at("s3://bucket", bucket.endpoint(), Map.of());
    origin =
        new S3Origin(settings.withCredentials(keys("id", "secret")).withLimits(PATIENT), counters);
  }

  private ScriptedBucket.Reply respond(ScriptedBucket.Request request) {
    requests.incrementAndGet();
    Map<String, String> query = new HashMap<>();
    new QueryStringDecoder(request.target())
        .parameters()
        .forEach((name, values) -> query.put(name, values.getFirst()));
    String prefix = query.getOrDefault("prefix", "");
    String start = query.getOrDefault("start-after", "");
    int most = Integer.parseInt(query.get("max-keys"));
    if (prefix.contains("//")) {
      return ScriptedBucket.error(400, "XMinioInvalidObjectName", Map.of());
    }
    List<String> found =
        Stream.of(true, false)
            .flatMap(isNewPool ->
                names(prefix, query.getOrDefault("delimiter", ""))
                    .filter(name -> isNewPool == inNewPool.test(name))
                    .filter(name -> name.compareTo(start) > 0 || isSibling(name, prefix, start))
                    .limit(most + 5))
            .filter(name -> name.compareTo(start) > 0)
            .sorted()
            .toList();
    String xml =
        found.stream()
            .limit(most)
            .map(name ->
                name.endsWith("/")
                    ? "<CommonPrefixes><Prefix>" + name + "</Prefix></CommonPrefixes>"
                    : "<Contents><Key>" + name + "</Key></Contents>")
            .collect(Collectors.joining());
    byte[] body =
        "<R>%s<IsTruncated>%s</IsTruncated><NextContinuationToken>x</NextContinuationToken></R>"
            .formatted(xml, found.size() > most)
            .getBytes(UTF_8);
    return ScriptedBucket.answer(
        200, Map.of("Content-Length", "" + body.length, "x-amz-id-2", hostId), body);
  }

  /** Whether a name sorts between a folder of the start without its slash and with it. */
  private static boolean isSibling(String name, String prefix, String start) {
    for (int at = start.indexOf('/', prefix.length()); at >= 0; at = start.indexOf('/', at + 1)) {
      if (name.startsWith(start.substring(0, at))
          && name.compareTo(start.substring(0, at + 1)) < 0) {
        return true;
      }
    }
    return false;
  }

  private Stream<String> names(String prefix, String delimiter) {
    return keys.stream()
        .filter(key -> key.startsWith(prefix))
        .map(key -> {
          int slash = delimiter.isEmpty() ? -1 : key.indexOf('/', prefix.length());
          return slash < 0 ? key : key.substring(0, slash + 1);
        })
        .distinct();
  }

  private List<String> listed(String prefix, String delimiter, String start)
      throws OriginException {
    List<String> names = new ArrayList<>();
    String after = start;
    do {
      ListPage page = origin.list(new ListPage.Query(prefix, delimiter, after, PAGE), in(60_000));
      page.entries().forEach(entry -> names.add(entry.name()));
      after = page.nextStartAfter();
    } while (!after.isEmpty());
    return names;
  }

  @ParameterizedTest
  @CsvSource({
    "'', '', ''",
    "run/, '', ''",
    "run/tr, '', run/train/a/120",
    "run/, '', run//x",
    "run/, '', zoo/a/b",
    "run/, /, run/train/",
    "run/, /, run/train/120"
  })
  void a_listing_goes_on_behind_a_folder_with_many_siblings(
      String prefix, String delimiter, String start) throws Exception {
    assertThat(listed(prefix, delimiter, start))
        .isEqualTo(names(prefix, delimiter).filter(name -> name.compareTo(start) > 0).toList());
  }

  @Test
  void a_pool_without_siblings_fills_no_page_alone() throws Exception {
    inNewPool = name -> name.matches("run/(train/|val/).*[02468]");

    assertThat(listed("run/", "", "run/train/100"))
        .containsExactlyElementsOf(keys.subSet("run/train/100", false, "s", false));
  }

  @Test
  void each_request_counts_and_a_known_minio_costs_one_inside_a_folder() throws Exception {
    listed("run/", "", "run/train/a/120");
    assertThat(counters.succeeded.sum()).isEqualTo(requests.getAndSet(0));

    origin.list(new ListPage.Query("run/", "", "run/train/a/100", PAGE), in(60_000));
    assertThat(requests).hasValue(1);
  }

  @Test
  void the_last_page_of_another_store_is_believed() throws Exception {
    hostId = "Uuag1LuByRx9e6j5Onimru9pO4ZVKnJ2Qz7/C1NPcfTWAtRPfTaOFg==";

    assertThat(listed("run/", "", "run/train/120")).isEmpty();
    assertThat(requests).hasValue(1);
  }
}
