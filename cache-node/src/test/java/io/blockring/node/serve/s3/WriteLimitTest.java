package io.blockring.node.serve.s3;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class WriteLimitTest {
  private final WriteLimit limit = new WriteLimit(128, "writes");

  @Test
  void a_key_leaves_room_for_its_other_addresses_and_for_other_keys() throws S3Exception {
    limit.take("fleet", "10.0.0.1", 102);
    assertRefused("fleet", "10.0.0.1", "102 writes at once from key fleet at 10.0.0.1");
    limit.take("fleet", "10.0.0.2", 13);
    assertRefused("fleet", "10.0.0.3", "115 writes at once from key fleet");
    limit.take("release", "10.0.0.3", 13);
    assertRefused("other", "10.0.0.4", "128 writes at once from all writers");
  }

  @Test
  void an_address_is_refused_until_one_of_its_writes_ends() throws S3Exception {
    limit.take("a", "10.0.0.1", 102);
    try (var _ = limit.take("b", "10.0.0.1", 13)) {
      assertRefused("c", "10.0.0.1", "115 writes at once from 10.0.0.1");
    }
    limit.take("c", "10.0.0.1", 13);
  }

  private void assertRefused(String key, String address, String reason) {
    assertThatThrownBy(() -> limit.take(key, address, 1)).hasMessageEndingWith(reason);
  }
}
