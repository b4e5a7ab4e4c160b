package io.blockring.origin.hdfs;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.origin.TreePage;
import io.blockring.origin.hdfs.HdfsClient.Batch;
import io.blockring.origin.hdfs.HdfsClient.Status;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The walk over a name node that sorts by signed bytes, held against a plain set of keys. */
class HdfsListingTest {
  private static final Comparator<String> SIGNED =
      Comparator.comparing(name -> name.getBytes(StandardCharsets.UTF_8), Arrays::compare);
  private static final String[] LETTERS = {"a", "b", "d", ".", "0", "\u007F", "é", "\uFFFD", "😀"};

  private final Map<String, TreeMap<String, Status>> directories = new HashMap<>();
  private int requests;

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 3, 7, 1000})
  void a_page_is_a_part_of_the_plain_listing(int batchSize) throws Exception {
    Random random = new Random(batchSize);
    TreeSet<String> keys = new TreeSet<>(KeyOrder.UTF_8);
    for (int i = 0; i < 400; i++) {
      String key = key(random);
      if (keys.stream().noneMatch(k -> k.startsWith(key + "/") || key.startsWith(k + "/"))) {
        keys.add(key);
        create(key);
      }
    }
    for (int i = 0; i < (Boolean.getBoolean("long") ? 2000 : 200); i++) {
      String prefix = random.nextBoolean() ? "" : name(random) + (i % 4 == 0 ? "/" : "");
      String delimiter = List.of("", "/", ".").get(i % 3);
      String after = random.nextInt(4) == 0 ? "" : prefix + key(random);
      List<String> plain =
          keys.stream()
              .filter(key -> key.startsWith(prefix))
              .map(key -> {
                int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
                return at < 0 ? key : key.substring(0, at + 1);
              })
              .filter(name -> KeyOrder.UTF_8.compare(name, after) > 0)
              .distinct()
              .toList();
      ListPage page = list(prefix, delimiter, after, 9, batchSize);
      assertThat(page.entries().stream().map(ListPage.Entry::name).toList())
          .as("prefix '%s' delimiter '%s' after '%s'", prefix, delimiter, after)
          .isEqualTo(plain.stream().limit(9).toList());
      assertThat(page.isLast()).isEqualTo(plain.size() <= 9);
    }
  }

  @Test
  void a_page_of_a_large_directory_reads_little_of_it() throws Exception {
    for (int i = 0; i < 100_000; i++) {
      create("part-%05d".formatted(i));
    }
    assertThat(list("", "", "part-57321", 1000, 1000).nextStartAfter()).isEqualTo("part-58321");
    assertThat(requests).isEqualTo(4);
    assertThat(list("part-7000", "", "", 1000, 1000).entries()).hasSize(10);
    assertThat(requests).isEqualTo(5);
  }

  private ListPage list(String prefix, String delimiter, String after, int maxKeys, int batchSize)
      throws OriginException {
    HdfsListing.Directories nameNode =
        (directory, cursor) -> {
          requests++;
          var rest = directories.getOrDefault(directory, new TreeMap<>()).tailMap(cursor, false);
          return new Batch(
              rest.values().stream().limit(batchSize).toList(), rest.size() <= batchSize);
        };
    TreePage page = new TreePage(new ListPage.Query(prefix, delimiter, after, maxKeys));
    new HdfsListing(nameNode, page, true).walk(prefix.substring(0, prefix.lastIndexOf('/') + 1));
    return page.page();
  }

  private void create(String key) {
    String directory = "";
    for (String name : key.split("/")) {
      boolean isFile = key.equals(directory + name);
      directories
          .computeIfAbsent(directory, _ -> new TreeMap<>(SIGNED))
          .put(name, new Status(name, isFile, !isFile, 1, 0, 0));
      directory += name + "/";
    }
  }

  private static String key(Random random) {
    return name(random) + (random.nextInt(3) == 0 ? "/" + key(random) : "");
  }

  private static String name(Random random) {
    return LETTERS[random.nextInt(LETTERS.length)] + (random.nextInt(3) > 0 ? name(random) : "");
  }
}
