package io.blockring.warmup.listing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.wire.v1.Import;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(60)
class ListingImportTest {
  private final FakeBucket bucket = new FakeBucket();
  @TempDir Path directory;
  private int imports;

  private ListingImport newImport(@Nullable Path before) {
    return new ListingImport(bucket, directory.resolve("index" + ++imports), 1 << 20, before);
  }

  private ListingIndex last() throws IOException {
    return ListingIndex.open(directory.resolve("index" + imports));
  }

  private static Import counts(ListingImport ended) {
    Import.Builder counts = Import.newBuilder();
    ended.countInto(counts);
    return counts.build();
  }

  private void assertComplete() throws IOException {
    try (ListingIndex index = last()) {
      List<ListPage.Entry> names = new ArrayList<>();
      index.names().forEachRemaining(names::add);
      assertThat(names).containsExactlyElementsOf(bucket.objects.values());
    }
  }

  /** Lists on only when another worker lists behind this name: without one it would hang. */
  private void requireAnotherWorkerBehind(String name) {
    CountDownLatch isThere = new CountDownLatch(1);
    bucket.script =
        (prefix, startAfter) -> {
          // Else it looks for a place to divide at.
          boolean isListing = prefix.isEmpty() && bucket.objects.containsKey(startAfter);
          if (isListing && startAfter.compareTo(name) > 0) {
            isThere.countDown();
          } else if (isListing && startAfter.compareTo("d0/f0030") > 0) {
            try {
              isThere.await();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
              throw new OriginException(OriginException.Kind.UNAVAILABLE, "interrupted");
            }
          }
        };
  }

  @Test
  void workers_divide_the_names_at_directories() throws Exception {
    for (int i = 0; i < 2_000; i++) {
      bucket.put("d%d/f%04d".formatted(i / 200, i), i);
    }
    requireAnotherWorkerBehind("d5/");
    assertThat(newImport(null).run()).isTrue();
    assertComplete();
  }

  @Test
  void workers_divide_a_directory_of_many_names() throws Exception {
    for (int i = 0; i < 2_000; i++) {
      bucket.put("d0/f%04d".formatted(5 * i), i);
    }
    requireAnotherWorkerBehind("d0/f1");
    newImport(null).run();
    assertComplete();
  }

  @Test
  void asks_for_no_half_of_a_character() throws Exception {
    for (int i = 0; i < 500; i++) {
      bucket.put("d/" + Character.toString(0x1F300 + i), i);
    }
    bucket.script =
        (prefix, startAfter) -> {
          if (!StandardCharsets.UTF_8.newEncoder().canEncode(startAfter)) {
            throw new OriginException(OriginException.Kind.BROKEN, "not in key order");
          }
        };
    newImport(null).run();
    assertComplete();
  }

  @Test
  void says_what_is_new_changed_and_gone() throws Exception {
    for (int i = 0; i < 100; i++) {
      bucket.put("f%04d".formatted(i), i);
    }
    ListingImport first = newImport(null);
    assertThat(first.run()).isTrue();
    assertThat(counts(first).getAdded()).isEqualTo(100);
    Path before = directory.resolve("index1");
    assertThat(newImport(before).run()).as("something changed").isFalse();

    bucket.put("f0050", 7_000);
    bucket.put("e", 1);
    bucket.put("z", 1);
    bucket.objects.remove("f0099");
    ListingImport second = newImport(before);
    assertThat(second.run()).isTrue();
    Import counts = counts(second);
    assertThat(counts.getListed()).isEqualTo(101);
    assertThat(counts.getAdded()).isEqualTo(2);
    assertThat(counts.getChanged()).isEqualTo(1);
    assertThat(counts.getDeleted()).isEqualTo(1);
    assertComplete();
  }

  @Test
  void refuses_names_that_are_too_long_and_takes_the_others() throws Exception {
    bucket.put("a", 1);
    bucket.put("ä".repeat(2_049), 1);
    ListingImport ended = newImport(null);
    ended.run();
    Import counts = counts(ended);
    assertThat(counts.getListed()).isEqualTo(1);
    assertThat(counts.getRefused()).isEqualTo(1);
    assertThat(counts.getFirstRefused(0).getReason()).isEqualTo("it is longer than 4096 bytes");
  }

  @Test
  void asks_again_for_a_page_that_may_come_and_fails_for_one_that_will_not() throws Exception {
    for (int i = 0; i < 30; i++) {
      bucket.put("f%04d".formatted(i), i);
    }
    AtomicBoolean isFirst = new AtomicBoolean(true);
    bucket.script =
        (prefix, startAfter) -> {
          if (startAfter.equals("f0009") && isFirst.getAndSet(false)) {
            throw new OriginException(OriginException.Kind.UNAVAILABLE, "503");
          }
        };
    newImport(null).run();
    assertComplete();
    bucket.script =
        (prefix, startAfter) -> {
          throw new OriginException(OriginException.Kind.DENIED, "403 AccessDenied");
        };
    assertThatThrownBy(() -> newImport(null).run())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("the page after '' (attempt 1 of 5): 403 AccessDenied");
  }

  @Test
  void fails_when_the_index_takes_more_than_it_may() {
    for (int i = 0; i < 1_000; i++) {
      bucket.put("f%04d".formatted(i), i);
    }
    assertThatThrownBy(
            () -> new ListingImport(bucket, directory.resolve("large"), 1_000, null).run())
        .isInstanceOf(IOException.class)
        .hasMessageContaining("more than the 1000 bytes that limits.listingIndex leaves it");
  }

  @Test
  void lists_a_bucket_without_key_order_from_front_to_back() throws Exception {
    for (int i = 0; i < 500; i++) {
      bucket.put("d" + i % 10 + "/" + i, i);
    }
    List<String> starts = new CopyOnWriteArrayList<>();
    bucket.script = (_, startAfter) -> starts.add(startAfter);
    bucket.isSortedHere = true;
    newImport(null).run();
    assertComplete();
    assertThat(starts).hasSize(50).isSorted();
  }
}
