package io.blockring.origin.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginWriter;
import io.blockring.wire.v1.CopySource;
import java.io.ByteArrayInputStream;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A write has a checksum that its store checks. */
class S3WriteChecksumsTest extends ScriptedBucketTests {

  @ParameterizedTest
  @CsvSource({
    "400, BadDigest, true",
    "200, '', false",
    "501, NotImplemented, false",
    "400, InvalidArgument, false"
  })
  void only_a_store_that_finds_a_wrong_crc_is_trusted_with_one(
      int status, String code, boolean isTrusted) throws Exception {
    ScriptedBucket.Reply toWrong =
        status == 200 ? STORED : ScriptedBucket.error(status, code, Map.of());
    bucket.then((request, out) ->
        (request.header("x-amz-checksum-crc32c").equals("AAAAAA==") ? toWrong : STORED)
            .write(request, out));
    var withCrc = new OriginWriter.Conditional(OriginWriter.Operation.PUT_WITH_CRC, false);

    assertThat(writer().honours(withCrc, "probe")).isEqualTo(isTrusted);
    assertThat(bucket.requests().getFirst().header("content-md5"))
        .as("for Object Lock")
        .isNotEmpty();
  }

  @Test
  void damaged_bytes_may_be_sent_again() {
    bucket.then(ScriptedBucket.error(400, "BadDigest", Map.of()));
    var md5 = new ObjectChecksum(ObjectChecksum.Algorithm.MD5, "sum");
    var bytes = new OriginWriter.Bytes(new ByteArrayInputStream(OBJECT), 9, md5);

    assertFails(Kind.THROTTLED, () -> writer().put("key", Map.of(), "", bytes), "damaged");
    assertThat(bucket.requests().getLast().header("content-md5")).isEqualTo("sum");
  }

  @ParameterizedTest
  @CsvSource({
    "412, '', CHANGED",
    "200, PreconditionFailed, CHANGED",
    "404, NoSuchKey, CHANGED",
    "404, NoSuchUpload, NOT_FOUND",
    "400, InvalidPart, NOT_FOUND",
    "409, ConditionalRequestConflict, UNAVAILABLE",
    "200, InternalError, UNAVAILABLE",
    "405, MethodNotAllowed, BROKEN",
    "403, AccessDenied, DENIED"
  })
  void a_refused_completion_says_what_its_writer_can_do(int status, String code, Kind kind) {
    bucket.then(ScriptedBucket.error(status, code, Map.of()));
    var upload = new OriginWriter.Upload("key", "id", false);

    assertFails(
        kind, () -> writer().complete(upload, List.of(ETAG), ETAG, Map.of(), () -> {}), code);
    assertThat(bucket.requests()).hasSize(1);
  }

  @Test
  void a_write_without_an_answer_names_the_route() {
    origin.close();

    assertThatThrownBy(() -> writer().delete("key", null))
        .hasMessageContainingAll("DELETE s3://bucket/prod/key", "endpoint " + bucket.endpoint());
  }

  @Test
  void the_blanks_of_a_long_copy_are_progress() {
    bucket.then(ScriptedBucket.text(200, " "));
    AtomicInteger signs = new AtomicInteger();
    OriginWriter writer = writer();

    assertFails(
        Kind.UNAVAILABLE,
        () ->
            writer.copyPart(
                new OriginWriter.Upload("key", "id", false),
                1,
                CopySource.newBuilder().setKey("old").setEtag(ETAG).build(),
                9,
                signs::incrementAndGet));
    assertThat(signs).hasValue(1);
  }

  private OriginWriter writer() {
    return Objects.requireNonNull(origin.writer());
  }
}
