package io.blockring.origin.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.remote.NameSource;
import io.blockring.origin.remote.SortedListings;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.services.s3.model.CommonPrefix;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Request;
import software.amazon.awssdk.services.s3.model.ListObjectsV2Response;
import software.amazon.awssdk.services.s3.model.S3Object;

class SortedListingsTest {
  private static final int PER_ANSWER = 40;

  /** In the bucket's order. */
  private final List<String> keys =
      new ArrayList<>(
          IntStream.range(0, 200).mapToObj(i -> "d%d/%03d".formatted(i / 50, i)).toList());

  private final List<ListObjectsV2Request> requests = new ArrayList<>();
  private SortedListings listings = new SortedListings(source("bucket"), false, 100);
  private int failingRequest;

  private ListObjectsV2Response respond(
      String what, ListObjectsV2Request request, long deadlineNanos) throws OriginException {
    requests.add(request);
    if (requests.size() == failingRequest) {
      throw new OriginException(Kind.UNAVAILABLE, what);
    }
    List<String> all = keys.stream().filter(key -> key.startsWith(request.prefix())).toList();
    int from =
        request.continuationToken() != null
            ? Integer.parseInt(request.continuationToken())
            : all.indexOf(request.startAfter()) + 1;
    int to = Math.min(all.size(), from + Math.min(PER_ANSWER, request.maxKeys()));
    var response = ListObjectsV2Response.builder().isTruncated(to < all.size());
    Stream<String> names = all.subList(from, to).stream();
    if (request.delimiter() == null) {
      response.contents(
          names.map(key -> S3Object.builder().key(key).storageClass("GLACIER").build()).toList());
    } else {
      response.commonPrefixes(
          names
              .map(key -> CommonPrefix.builder().prefix(key.substring(0, 3)).build())
              .distinct()
              .toList());
    }
    return response.nextContinuationToken(Integer.toString(to)).build();
  }

  private ListPage page(String prefix, String delimiter, String after, int most)
      throws OriginException {
    var query = new NameSource.Query(prefix, delimiter, after);
    return listings.page(query, most, ScriptedBucketTests.in(60_000));
  }

  private NameSource source(String bucket) {
    return new S3Listing(bucket, "", this::respond);
  }

  /** The same bucket, if it had only cursors. */
  private NameSource withoutSeeking() {
    NameSource bucket = source("bucket");
    return new NameSource() {
      @Override
      public String what(Query query) {
        return bucket.what(query);
      }

      @Override
      public boolean canSeek() {
        return false;
      }

      @Override
      public Batch batch(Query query, String cursor, int maxKeys, long deadlineNanos)
          throws OriginException {
        return bucket.batch(query.after(""), cursor, maxKeys, deadlineNanos);
      }
    };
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

  @ParameterizedTest
  @ValueSource(ints = {8, PER_ANSWER})
  void a_store_with_only_cursors_costs_one_request_for_a_page(int most) throws Exception {
    listings = new SortedListings(withoutSeeking(), false, 100);

    assertThat(all("", "", most)).isEqualTo(keys);
    assertThat(requests).hasSize(keys.size() / most);
  }

  @Test
  void a_store_with_only_cursors_is_read_from_its_start_for_an_unknown_name() throws Exception {
    listings = new SortedListings(withoutSeeking(), false, 100);

    ListPage page = page("", "", keys.get(89), PER_ANSWER);

    assertThat(page.entries()).extracting(ListPage.Entry::name).isEqualTo(keys.subList(90, 120));
    assertThat(page.isSortedHere()).isFalse();
    assertThat(requests).hasSize(3);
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
    assertThat(requests).allMatch(one -> one.prefix().equals("d0/") && one.startAfter() == null);
  }
}
