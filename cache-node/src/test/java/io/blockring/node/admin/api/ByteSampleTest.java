package io.blockring.node.admin.api;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ListPage;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

class ByteSampleTest {
  private static ListPage.Entry object(String key, long size) {
    return new ListPage.Entry(key, false, size, "", 0);
  }

  @Test
  void an_object_counts_by_its_size() {
    List<ByteSample> samples =
        ByteSample.of(List.of(object("a", 9_800), object("empty", 0), object("b", 200)));
    assertThat(samples).extracting(ByteSample::key).containsExactly("a", "b");
    assertThat(samples.getFirst().offsets()).hasSize(98);
    assertThat(samples.getLast().offsets()).containsExactly(50L, 150L);
  }

  @Test
  void takes_as_many_offsets_of_one_byte_as_of_petabytes() {
    assertThat(ByteSample.of(List.of(object("a", 1))).getFirst().offsets())
        .hasSize(ByteSample.COUNT)
        .containsOnly(0L);
    assertThat(ByteSample.of(Collections.nCopies(9_999, object("a", 5L << 40))))
        .hasSize(ByteSample.COUNT);
    assertThat(ByteSample.of(List.of(object("empty", 0)))).isEmpty();
  }
}
