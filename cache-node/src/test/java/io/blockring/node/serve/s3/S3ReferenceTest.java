package io.blockring.node.serve.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.peer.BlockWire;
import io.blockring.node.serve.http.PortSettings;
import io.blockring.node.serve.http.TestSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;

/** docs/reference/s3.md says what the code does. */
class S3ReferenceTest {
  private final String page;

  S3ReferenceTest() throws IOException {
    page = Files.readString(Path.of("..", "docs", "reference", "s3.md"));
  }

  @Test
  void every_error_code_is_documented_with_its_status() {
    for (S3Code code : S3Code.values()) {
      assertThat(page).contains("| " + code.text() + " | " + code.status() + " |");
    }
  }

  @Test
  void every_limit_is_documented_with_its_default() {
    PortSettings limits = TestSettings.OBJECTS;
    long requestKib = (long) S3Reply.WINDOW * S3Reply.SEGMENT_BYTES / 1024;
    assertThat(page)
        .contains("| connections | " + limits.maxConnections() + " |")
        .contains("| reads at work | " + limits.maxRequests() + " |")
        .contains("SlowDown after " + limits.queueTimeout().toSeconds() + " s")
        .contains(requestKib + " KiB a request, so " + requestKib * limits.maxRequests() / 1024)
        .contains("| request line and headers | " + BlockWire.MAX_HEAD_BYTES + " bytes |")
        .contains("| a read without any byte | " + limits.requestDeadline().toSeconds() + " s |")
        .contains("| a reader that takes no byte | " + limits.stallDeadline().toSeconds() + " s |")
        .contains("max-keys` (0 to " + ListObjects.MAX_KEYS + ")")
        .contains("At most " + S3Request.MAX_KEY_BYTES + " bytes");
  }
}
