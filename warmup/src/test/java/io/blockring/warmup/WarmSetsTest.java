package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.wire.v1.WarmSet;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class WarmSetsTest {
  private static WarmSet.Builder set(String... paths) {
    return WarmSet.newBuilder().setName("sd").addAllPaths(List.of(paths));
  }

  @Test
  void a_freshness_is_immutable_or_a_positive_time() {
    WarmSet set = WarmSets.checked(set("/m").setFreshness("ttl: 24h").setTtlSeconds(9).build());
    assertThat(set.getFreshness()).isEqualTo("1d");
    for (String wrong : List.of("0s", "-1h", "always", "24", "3651d")) {
      assertRefused(set("/m").setFreshness(wrong), "freshness is '" + wrong + "'");
    }
  }

  @Test
  void what_is_left_out_has_its_default() {
    WarmSet checked = WarmSets.checked(set("/models", "/data/a").build());
    assertThat(checked.getPathsList()).containsExactly("/models/", "/data/a");
    assertThat(checked.getPriority()).isEqualTo("normal");
    assertThat(checked.getReplicas()).isEqualTo(1);
    assertThat(WarmSets.checked(checked)).isEqualTo(checked);
  }

  private static void assertRefused(WarmSet.Builder set, String message) {
    assertThatThrownBy(() -> WarmSets.checked(set.build()))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @Test
  void what_cannot_be_is_refused_with_its_field_value_and_limit() {
    assertRefused(set("/m").setName("a b"), "name is 'a b', but must be");
    assertRefused(
        set("/m").setName(".."), "name is '..', but must be"); // No address could name it.
    assertRefused(set(), "paths is ''");
    assertRefused(set("models"), "paths is 'models', but must be /VOLUME");
    assertRefused(set().addAllPaths(Collections.nCopies(1_001, "/m/a")), "1001");
    assertRefused(set("/m/" + "漢".repeat(20_000)), "but must be at most 60000");
    assertRefused(set("/m").setReplicas(4), "replicas is '4', but must be at most 3");
    assertRefused(set("/m").setMaxOriginRequests(-1), "maxOriginRequests is '-1'");
    assertRefused(set("/m").setPriority("urgent"), "high, normal or low");
    assertRefused(set("/m").setSchedule("now"), "schedule 'now'");
    assertRefused(set("/m").setTtlSeconds(60), "without keep, pin, freshness or schedule");
  }

  @Test
  void an_object_below_several_paths_counts_once() {
    assertThat(WarmSets.outermostPaths(set("/m/a/one", "/m/a", "/m/a/", "/m/a", "/m/a-b").build()))
        .containsExactly("/m/a", "/m/a-b");
  }

  @ParameterizedTest
  @CsvSource({
    "*.bin, /m/a/b.bin, true",
    "*.bin, /m/a.bin/c, false",
    "/m/*.bin, /m/a/b.bin, false",
    "/m/**.bin, /m/a/b.bin, true",
    "fp16/*, /m/sd/fp16/b.bin, true",
    "fp16/*, /m/sd/no-fp16/b.bin, false",
    "fp16/, /m/fp16/vae/b.bin, true",
    "**/m/*, /m/b.bin, true",
    "a?c, /m/abc, true",
    "a?c, /m/a/c, false",
    "a.c, /m/abc, false",
  })
  void patterns_match_names_or_whole_paths(String pattern, String path, boolean isTaken) {
    assertThat(
            WarmSets.filter(
                    WarmSet.newBuilder()
                        .addAllInclude(List.of(pattern))
                        .addAllExclude(List.of())
                        .build())
                .test(path))
        .isEqualTo(isTaken);
    assertThat(
            WarmSets.filter(
                    WarmSet.newBuilder()
                        .addAllInclude(List.of())
                        .addAllExclude(List.of(pattern))
                        .build())
                .test(path))
        .isNotEqualTo(isTaken);
  }
}
