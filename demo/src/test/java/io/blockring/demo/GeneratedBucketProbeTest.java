package io.blockring.demo;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.node.resolve.BucketHealth;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;

class GeneratedBucketProbeTest {
  @Test
  void the_probe_of_a_node_gets_404() throws IOException {
    try (GeneratedBucket bucket = GeneratedBucket.start("b", List.of())) {
      S3Reader reader = new S3Reader(bucket.endpoint());
      assertThatThrownBy(() -> reader.read("b", BucketHealth.PROBE_KEY, 0, 1))
          .hasMessageContaining("404 with 0 bytes");
    }
  }
}
