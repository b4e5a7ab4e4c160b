package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Digest;
import java.util.HashMap;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FingerprintMapTest {

  @ParameterizedTest
  @ValueSource(longs = {1, 2, 3})
  void agrees_with_a_hash_map_under_any_history(long seed) {
    SplittableRandom random = new SplittableRandom(seed);
    long[] fingerprints = new long[20_001];
    for (int reference = 1; reference < fingerprints.length; reference++) {
      // Few shards and few homes, so that probes run into each other.
      fingerprints[reference] =
          (long) random.nextInt(3) << 56 | (long) reference << 32 | random.nextInt(1 << 12) << 20;
    }
    FingerprintMap map = new FingerprintMap(reference -> fingerprints[reference]);
    Map<Long, Integer> model = new HashMap<>();
    for (int step = 0; step < (Boolean.getBoolean("long") ? 60_000 : 10_000); step++) {
      int reference = 1 + random.nextInt(fingerprints.length - 1);
      long fingerprint = fingerprints[reference];
      assertFinds(map, fingerprint, model.getOrDefault(fingerprint, 0));
      if (model.remove(fingerprint) != null) {
        map.remove(fingerprint);
      } else {
        map.put(fingerprint, reference);
        model.put(fingerprint, reference);
      }
    }
    model.forEach((fingerprint, reference) -> assertFinds(map, fingerprint, reference));
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 100, 50_000, 400_000})
  void finds_all_however_many_were_expected(int expected) {
    SplittableRandom random = new SplittableRandom(expected);
    long[] fingerprints = random.longs(50_001).toArray();
    FingerprintMap map = new FingerprintMap(reference -> fingerprints[reference]);
    map.expect(expected);
    for (int reference = 1; reference < fingerprints.length; reference++) {
      map.put(fingerprints[reference], reference);
    }
    map.trim();
    for (int reference = 1; reference < fingerprints.length; reference++) {
      assertFinds(map, fingerprints[reference], reference);
    }
    assertThat(Footprint.of(map)).isLessThan(fingerprints.length * 8L + 256 * 4 * 16 * 4);
  }

  /** Asked a million times: an assertion object for each would take most of the test's time. */
  private static void assertFinds(FingerprintMap map, long fingerprint, int reference) {
    int found = map.find(fingerprint);
    if (found != reference) {
      assertThat(found).as("%x", fingerprint).isEqualTo(reference);
    }
  }

  @Test
  void the_expected_number_needs_no_growth_however_often_they_change() {
    FingerprintMap map = new FingerprintMap(Digest::mix);
    long empty = Footprint.of(map);
    map.expect(1024 * 70);
    assertThat(Footprint.of(map) - empty).isEqualTo(1024 * 103 * 4);
    for (int i = 0; i < 1000; i++) {
      map.put(Digest.mix(1), 1);
      map.remove(Digest.mix(1));
    }
    map.trim();
    assertThat(Footprint.of(map)).isEqualTo(empty);
  }
}
