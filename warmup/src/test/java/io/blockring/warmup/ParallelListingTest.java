package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.ReadException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.Random;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
class ParallelListingTest {
  private static final String PREFIX = "set/";
  private static final int PAGE = 10;

  /** What happens before a flat page of a range is made. It may wait, or refuse. */
  private interface Script {
    void beforePage(String startAfter) throws ReadException, InterruptedException;
  }

  /** What a flat page has covered. An empty {@code upTo} means no end. */
  private record Covered(String after, String upTo) {}

  private final NavigableSet<String> keys = new TreeSet<>(KeyOrder.UTF_8);
  private final Queue<Covered> covered = new ConcurrentLinkedQueue<>();
  private final AtomicInteger requests = new AtomicInteger();
  private boolean isSortedHere;
  private Script script = _ -> {};

  private void put(int count, IntFunction<String> name) {
    keys.clear();
    keys.addAll(List.of("set", "set.x", "set0", "z"));
    for (int i = 0; i < count; i++) {
      keys.add(PREFIX + name.apply(i));
    }
  }

  /** Lists in pages of a few names, and hides the objects whose names end with a slash. */
  private ListPage list(ListPage.Query query) throws ReadException, InterruptedException {
    String prefix = query.prefix();
    String after = query.startAfter();
    assertThat(prefix).startsWith(PREFIX);
    assertThat(after.isEmpty() || after.startsWith(prefix)).as(after).isTrue();
    assertThat(StandardCharsets.UTF_8.newEncoder().canEncode(after)).as(after).isTrue();
    assertThat(after).as("MinIO refuses a segment of dots").doesNotContainPattern("/\\.\\.?(/|$)");
    requests.incrementAndGet();
    boolean isFlat = query.delimiter().isEmpty();
    if (isFlat && query.maxKeys() > 1) {
      script.beforePage(after);
    }
    List<ListPage.Entry> page = new ArrayList<>();
    String last = after;
    String next = "";
    for (String key : keys.tailSet(after.isEmpty() ? prefix : after)) {
      if (!key.startsWith(prefix)) {
        break;
      }
      int slash = isFlat ? -1 : key.indexOf('/', prefix.length());
      String name = slash < 0 ? key : key.substring(0, slash + 1);
      if (KeyOrder.UTF_8.compare(name, last) > 0) {
        if (page.size() == Math.min(PAGE, query.maxKeys())) {
          next = last;
          break;
        }
        page.add(new ListPage.Entry(name, slash >= 0, 3, "", 0));
        last = name;
      }
    }
    if (isFlat) {
      covered.add(new Covered(after, next));
      page.removeIf(entry -> entry.name().endsWith("/"));
    }
    return new ListPage(page, next, 0, isSortedHere);
  }

  private void assertListsAll() throws Exception {
    covered.clear();
    requests.set(0);
    ParallelListing listing = new ParallelListing(this::list, PREFIX);
    listing.run();

    long count = keys.stream().filter(key -> key.startsWith(PREFIX) && !key.endsWith("/")).count();
    assertThat(listing.names()).isEqualTo(count);
    assertThat(listing.bytes()).isEqualTo(3 * count);
    String reached = "";
    for (Covered page :
        covered.stream().sorted(Comparator.comparing(Covered::after, KeyOrder.UTF_8)).toList()) {
      assertThat(page.after()).usingComparator(KeyOrder.UTF_8).isLessThanOrEqualTo(reached);
      if (page.upTo().isEmpty()) {
        return;
      }
      reached = KeyOrder.UTF_8.compare(page.upTo(), reached) > 0 ? page.upTo() : reached;
    }
    throw new AssertionError("no page goes beyond " + reached);
  }

  /** The first worker stops at one name until another worker lists behind a second name. */
  private void requireAnotherWorker(String stop, String behind) {
    CountDownLatch isThere = new CountDownLatch(1);
    script =
        after -> {
          if (after.compareTo(PREFIX + behind) >= 0) {
            isThere.countDown();
          } else if (after.compareTo(PREFIX + stop) > 0) {
            isThere.await();
          }
        };
  }

  @Test
  void workers_divide_the_names_at_folders() throws Exception {
    put(2_000, i -> "d%d/f%04d".formatted(i / 200, i));
    requireAnotherWorker("d0/f0060", "d1/");
    assertListsAll();
  }

  @Test
  void no_worker_starts_at_a_dot() throws Exception {
    put(2_000, i -> i == 0 ? ".gitkeep" : "-%04d".formatted(i));
    assertListsAll();
  }

  @Test
  void workers_divide_a_folder_of_many_names() throws Exception {
    put(2_000, i -> "d0/f%04d".formatted(5 * i));
    requireAnotherWorker("d0/f0300", "d0/f1");
    assertListsAll();
  }

  @Test
  void asks_for_no_half_of_a_character() throws Exception {
    put(500, i -> "d/" + Character.toString(0x1F300 + i));
    assertListsAll();
  }

  @Test
  void goes_on_after_empty_pages() throws Exception {
    put(1_000, i -> "%04d%s".formatted(i, i % 100 < 60 ? "/" : ""));
    assertListsAll();
  }

  @Test
  void five_pages_cost_five_requests() throws Exception {
    put(5 * PAGE, i -> "d%d/f%d".formatted(i % 7, i));
    assertListsAll();
    assertThat(requests).hasValue(5);
  }

  @Test
  void a_hundred_pages_cost_at_most_half_as_many_requests_again() throws Exception {
    Random random = new Random(1);
    script = _ -> Thread.yield();
    for (IntFunction<String> shape :
        List.<IntFunction<String>>of(
            i -> "shard-%06d.tar".formatted(i),
            i -> "%016x".formatted(random.nextLong()),
            i -> "d%d/f%d".formatted(i % 8, i),
            i -> "d%d/f%d".formatted(i / 2, i),
            i -> "%d/%d/%d/f%d".formatted(i % 3, i % 5, i % 7, i))) {
      put(100 * PAGE, shape);
      assertListsAll();
      assertThat(requests.get()).as(shape.apply(0)).isLessThanOrEqualTo(150);
    }
  }

  @Test
  void lists_a_bucket_without_key_order_from_front_to_back() throws Exception {
    put(500, i -> "d" + i % 10 + "/" + i);
    isSortedHere = true;
    assertListsAll();
    assertThat(requests).hasValue(50);
  }

  @Test
  void fails_with_the_refusal_of_any_page() {
    put(2_000, i -> "f%04d".formatted(i));
    ReadException refusal = new ReadException(ReadException.Kind.DENIED, "403 AccessDenied");
    script =
        after -> {
          if (after.compareTo(PREFIX + "f1500") > 0) {
            throw refusal;
          }
        };
    assertThatThrownBy(new ParallelListing(this::list, PREFIX)::run).isSameAs(refusal);
  }

  @Test
  void fails_when_the_pages_do_not_move_on() {
    ParallelListing listing = new ParallelListing(_ -> new ListPage(List.of(), "set/a"), PREFIX);
    assertThatThrownBy(listing::run).hasMessage("the listing does not get beyond 'set/a'");
  }
}
