package io.blockring.warmup.listing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListingIndexTest {
  /** Short, so that names share beginnings; the last is beyond UTF-16's first 65,536 characters. */
  private static final String[] PARTS = {"a", "b", "ab", "/", "/", "-", "ö", "\uffee", "😀"};

  @TempDir Path directory;

  private static String name(Random random, int maxParts) {
    StringBuilder name = new StringBuilder();
    for (int parts = random.nextInt(maxParts + 1); parts > 0; parts--) {
      name.append(PARTS[random.nextInt(PARTS.length)]);
    }
    return name.toString();
  }

  @Test
  void lists_as_the_bucket_does() throws Exception {
    long seed = System.nanoTime();
    Random random = new Random(seed);
    FakeBucket bucket = new FakeBucket();
    for (int i = 0; i < 2_000; i++) {
      bucket.put("x" + name(random, 8), i);
    }
    bucket.pageSize = 1_000;
    try (ListingIndex index = written(bucket, random)) {
      for (int i = 0; i < 2_000; i++) {
        String prefix = random.nextBoolean() ? "" : "x" + name(random, 3);
        String delimiter = random.nextBoolean() ? "" : "/";
        String startAfter = random.nextBoolean() ? "" : "x" + name(random, 6);
        int maxKeys = 1 + random.nextInt(20);
        assertThat(index.list(prefix, delimiter, startAfter, maxKeys))
            .as("seed %d: '%s' '%s' after '%s'", seed, prefix, delimiter, startAfter)
            .isEqualTo(bucket.list(prefix, delimiter, startAfter, maxKeys, 0));
      }
    }
  }

  @Test
  void keeps_identities_that_an_etag_does_not_imply() throws Exception {
    Identity generation = new Identity(Identity.Kind.VERSION_ID, "17");
    List<ListPage.Entry> names =
        List.of(
            new ListPage.Entry("a", false, 1, "\"1\"", 5),
            new ListPage.Entry("b", false, 1, "\"2\"", 5, "", generation),
            new ListPage.Entry("c", false, 1, "\"3\"", 5, "", null));
    Path file = directory.resolve("identities");
    ListingIndex written = ListingIndex.create(file);
    written.add(names);
    written.finish();

    try (ListingIndex index = ListingIndex.open(file)) {
      assertThat(index.list("", "", "", 10).entries()).isEqualTo(names);
    }
  }

  /** In rows of different lengths, added in any order. */
  private ListingIndex written(FakeBucket bucket, Random random) throws IOException {
    List<ListPage.Entry> names = List.copyOf(bucket.objects.values());
    List<List<ListPage.Entry>> rows = new ArrayList<>();
    for (int from = 0, to; from < names.size(); from = to) {
      to = Math.min(names.size(), from + 1 + random.nextInt(50));
      rows.add(names.subList(from, to));
    }
    java.util.Collections.shuffle(rows, random);
    Path file = directory.resolve("index");
    try (ListingIndex index = ListingIndex.create(file)) {
      for (List<ListPage.Entry> row : rows) {
        index.add(row);
      }
    }
    return ListingIndex.open(file);
  }

  @Test
  void an_empty_bucket_has_an_index_and_a_damaged_file_is_none() throws IOException {
    Path file = directory.resolve("index");
    ListingIndex.create(file).close();
    try (ListingIndex index = ListingIndex.open(file)) {
      assertThat(index.list("", "/", "", 10)).isEqualTo(new ListPage(List.of(), ""));
    }
    Files.write(file, new byte[20_000]);
    assertThatThrownBy(() -> ListingIndex.open(file))
        .isInstanceOf(IOException.class)
        .hasMessageContaining(file.toString());
    assertThatThrownBy(() -> ListingIndex.open(directory.resolve("missing")))
        .isInstanceOf(IOException.class);
  }
}
