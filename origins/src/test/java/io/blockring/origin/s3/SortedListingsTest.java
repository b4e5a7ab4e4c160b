package io.blockring.origin.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.SortedListings;
import io.netty.handler.codec.http.QueryStringDecoder;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class SortedListingsTest extends ScriptedBucketTests {
  private static final int PER_ANSWER = 40;

  /** In the bucket's order. */
  private final List<String> keys =
      new ArrayList<>(
          IntStream.range(0, 200).mapToObj(i -> "d%d/%03d".formatted(i / 50, i)).toList());

  private final List<Map<String, String>> requests = new CopyOnWriteArrayList<>();
  private SortedListings listings;

  private volatile int failingRequest;

  @BeforeEach
  void connect() {
    bucket.then((request, out) -> respond(request).write(request, out));

    listings = new SortedListings(source("bucket"), false, 100);
  }

  private ScriptedBucket.Reply respond(ScriptedBucket.Request request) {
    Map<String, String> query = new HashMap<>();
    new QueryStringDecoder(request.target())
        .parameters()
        .forEach((name, values) -> query.put(name, values.getFirst()));
    requests.add(query);
    if (requests.size() == failingRequest) {
      return ScriptedBucket.error(500, "InternalError", Map.of());
    }
    List<String> all = keys.stream().filter(key -> key.startsWith(query.get("prefix"))).toList();
    String token = query.get("continuation-token");
    int from = token != null ? Integer.parseInt(token) : all.indexOf(query.get("start-after")) + 1;
    int to =
        Math.min(all.size(), from + Math.min(PER_ANSWER, Integer.parseInt(query.get("max-keys"))));
    String entry =
        query.containsKey("delimiter")
            ? "<CommonPrefixes><Prefix>%.3s</Prefix></CommonPrefixes>"
            : "<Contents><Key>%s</Key><StorageClass>GLACIER</StorageClass></Contents>";
    String names =
        all.subList(from, to).stream()
            .map(entry::formatted)
            .distinct()
            .collect(Collectors.joining());
    return ScriptedBucket.text(
        200,
        "<R>%s<IsTruncated>%s</IsTruncated><NextContinuationToken>%d</NextContinuationToken></R>"
            .formatted(names, to < all.size(), to));
  }

  private ListPage page(String prefix, String delimiter, String after, int most)
      throws OriginException {
    var query = new S3Origin.Query(prefix, delimiter, after);
    return listings.page(query, most, ScriptedBucketTests.in(60_000));
  }

  private S3Origin source(String name) {
    origin.close();
    OriginSettings settings = OriginSettings.at("s3://" + name, bucket.endpoint(), Map.of());
    origin =
        new S3Origin(settings.withCredentials(keys("id", "secret")).withLimits(PATIENT), counters);
    return (S3Origin) origin;
  }

  private List<String> all(String prefix, String delimiter, int most) throws OriginException {
    List<String> names = new ArrayList<>();
    String after = "";
    do {
      ListPage page = page(prefix, delimiter, after, most);
      page.entries().forEach(entry -> names.add(entry.name()));
      after = page.nextStartAfter();
    } while (!after.isEmpty());
    return names;
  }

  private List<String> sorted() {
    return keys.stream().sorted(KeyOrder.UTF_8).toList();
  }

  @Test
  void an_ordered_bucket_costs_one_request_for_a_page() throws Exception {
    assertThat(all("", "", PER_ANSWER)).isEqualTo(keys);
    assertThat(requests).hasSize(5);
    assertThat(page("", "", "", 1).entries())
        .extracting(ListPage.Entry::storageClass)
        .containsExactly("GLACIER");
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 7, 1000})
  void any_order_gives_each_name_once_in_key_order_with_one_scan_for_a_window(int most)
      throws Exception {
    Collections.shuffle(keys, new Random(most));
    assertThat(all("", "", most)).isEqualTo(sorted());
    assertThat(requests).hasSize(1 + 2 * 5);
    assertThat(all("", "/", most)).containsExactly("d0/", "d1/", "d2/", "d3/");
  }

  @Test
  void disorder_within_a_later_page_is_sorted() throws Exception {
    keys.addAll(100, List.of("d1/😀", "d1/！"));
    assertThat(all("", "", PER_ANSWER)).isEqualTo(sorted());
  }

  @Test
  void a_listing_that_has_passed_a_name_is_refused_and_the_next_one_is_whole() throws Exception {
    keys.addAll(100, List.of("d1/😀", "d1/！"));
    for (int attempt = 0; attempt < 2; attempt++) {
      assertThatThrownBy(() -> page("", "", "d1/😀", 10))
          .hasMessageContainingAll("d1/！", "unorderedListing");
    }
    assertThat(all("", "", 1)).isEqualTo(sorted());
  }

  @Test
  void a_retry_continues_the_scan_and_a_new_listing_sees_new_names() throws Exception {
    listings = new SortedListings(source("bucket"), true, 100);
    failingRequest = 4;
    assertThatThrownBy(() -> page("", "", "", 1)).isInstanceOf(OriginException.class);
    assertThat(page("", "", "", 1).nextStartAfter()).isEqualTo("d0/000");
    assertThat(requests).hasSize(5 + 1);
    keys.add("a");
    assertThat(page("", "", "", 1).nextStartAfter()).isEqualTo("a");
  }

  @Test
  void a_directory_bucket_gets_only_requests_that_it_supports() throws Exception {
    listings = new SortedListings(source("models--use1-az4--x-s3"), true, 100);
    Collections.reverse(keys);
    assertThat(page("d0/", ListPage.ANY_NAME, "", 1).entries()).hasSize(1);
    assertThat(requests).hasSize(1);
    assertThat(all("d0/01", "", 3)).isEqualTo(sorted().subList(10, 20));
    assertThat(requests)
        .allMatch(one -> "d0/".equals(one.get("prefix")) && !one.containsKey("start-after"));
  }
}
