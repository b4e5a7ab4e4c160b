package io.blockring.origin.s3;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Delete markers spoil MinIO's listings, and those of no other store. */
class MinioVersionsTest extends ScriptedBucketTests {
  private static final String MINIO = "d".repeat(64);

  @Test
  void the_first_delete_marker_of_minio_is_a_warning() throws Exception {
    Logger log = (Logger) LoggerFactory.getLogger(S3Writer.class);
    ListAppender<ILoggingEvent> lines = new ListAppender<>();
    lines.start();
    log.addAppender(lines);
    try {
      delete("unversioned", Map.of("x-amz-id-2", MINIO));
      delete("amazon", Map.of("x-amz-id-2", "Lr+Y/Qz=", "x-amz-delete-marker", "true"));
      delete("first", Map.of("x-amz-id-2", MINIO, "x-amz-delete-marker", "true"));
      delete("second", Map.of("x-amz-id-2", MINIO, "x-amz-delete-marker", "true"));
    } finally {
      log.detachAppender(lines);
    }

    assertThat(lines.list)
        .map(ILoggingEvent::getFormattedMessage)
        .filteredOn(line -> line.contains("MinIO keeps versions"))
        .singleElement()
        .asString()
        .contains("prod/first");
  }

  private void delete(String key, Map<String, String> headers) throws Exception {
    bucket.then(ScriptedBucket.answer(204, headers, new byte[0]));
    new S3Writer((S3Origin) origin).delete(key, null);
  }
}
