package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ListPage;
import io.blockring.node.admin.api.ListingHandler.NameFilter;
import io.blockring.node.volumes.OperationException;
import org.junit.jupiter.api.Test;

class NameFilterTest {
  private static boolean finds(String glob, String key) throws OperationException {
    return NameFilter.of(glob, 0, 0).accepts(new ListPage.Entry(key, false, 100, "", 1000));
  }

  @Test
  void a_glob_is_about_the_last_part_of_a_key() throws OperationException {
    assertThat(finds("*.bin", "a/b/c.bin")).isTrue();
    assertThat(finds("a*", "a/b/c.bin")).isFalse();
    assertThat(finds("c?bin", "a/b/c.bin")).isTrue();
    assertThat(finds("c?", "a/b/c.bin")).isFalse();
    assertThat(finds("*a*b", "xaxbxab")).isTrue();
    assertThat(finds("*a*b", "xaxbxac")).isFalse();
    assertThat(finds("\\*", "a/*")).isTrue();
    assertThat(finds("\\*", "a/b")).isFalse();
    assertThat(finds("", "a//")).isTrue();
    assertThat(finds("*a".repeat(50) + "b", "a".repeat(1000))).as("in no time").isFalse();
  }

  @Test
  void sizes_and_times_count_too() throws OperationException {
    ListPage.Entry entry = new ListPage.Entry("k", false, 100, "", 1000);
    assertThat(NameFilter.of("", 100, 999).accepts(entry)).isTrue();
    assertThat(NameFilter.of("", 101, 0).accepts(entry)).isFalse();
    assertThat(NameFilter.of("", 0, 1000).accepts(entry)).isFalse();
  }
}
