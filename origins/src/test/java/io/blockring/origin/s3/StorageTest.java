package io.blockring.origin.s3;

import static io.blockring.origin.s3.ScriptedBucket.answer;
import static io.blockring.origin.s3.ScriptedBucket.error;
import static io.blockring.origin.s3.ScriptedBucket.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.OriginException;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginWriter;
import io.blockring.wire.v1.CopySource;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Writes to buckets as companies set them up. */
class StorageTest extends ScriptedBucketTests {
  private static final String ENCRYPTION = "x-amz-server-side-encryption";
  private static final String KEY = ENCRYPTION + "-aws-kms-key-id";
  private static final String CLASS = "x-amz-storage-class";
  private static final ScriptedBucket.Reply DONE =
      text(200, "<R><UploadId>1</UploadId><ETag>e</ETag></R>");

  private OriginWriter writer() {
    origin.close();
    origin =
        new S3Origin(
            settings(
                Map.of("pathStyle", "true", "encryption", "aws:kms=team", "storageClass", "COLD")),
            counters);
    return Objects.requireNonNull(origin.writer());
  }

  @Test
  void a_probe_names_the_key_and_the_class_and_has_checksums() throws Exception {
    bucket.then(DONE);
    writer().honours(new OriginWriter.Conditional(OriginWriter.Operation.COMPLETE, true), "probe");

    assertThat(bucket.requests().subList(0, 4))
        .map(one ->
            String.join(" ", one.header(ENCRYPTION), one.header(KEY), one.header(CLASS)).strip())
        .containsExactly("aws:kms team COLD", "aws:kms team COLD", "", "");
    assertThat(bucket.requests())
        .filteredOn(one -> one.method().equals("PUT"))
        .noneMatch(one -> one.header("content-md5").isEmpty());
  }

  @Test
  void the_properties_of_an_object_come_before_those_of_its_volume() throws Exception {
    var own = Map.of(ENCRYPTION, "aws:kms", KEY, "own", CLASS, "WARM", "x-amz-meta-a", "b");
    Map<String, String> head = new HashMap<>(own);
    head.put("x-amz-tagging-count", "2");
    String tags = "<Tag><Key>a b</Key><Value>=</Value></Tag><Tag><Key>c</Key><Value/></Tag>";
    bucket
        .then(answer(200, head, new byte[0]))
        .then(text(200, "<T><TagSet>" + tags + "</TagSet></T>"));

    assertThat(headersOfCopy())
        .containsAllEntriesOf(own)
        .containsEntry("x-amz-tagging", "a%20b=%3D&c=");
  }

  @Test
  void a_plain_object_keeps_its_class_and_gets_the_key_of_its_volume() throws Exception {
    bucket.then(answer(200, Map.of(ENCRYPTION, "AES256"), new byte[0]));

    assertThat(headersOfCopy()).containsEntry(KEY, "team").containsEntry(CLASS, "STANDARD");
  }

  private Map<String, String> headersOfCopy() throws Exception {
    bucket.then(DONE);
    OriginWriter writer = writer();
    writer.begin("new", writer.properties("old"), false);
    return bucket.requests().getLast().headers();
  }

  @Test
  void a_copy_that_the_store_refuses_or_ignores_is_not_worth_a_retry() {
    bucket
        .then(error(501, "NotImplemented", Map.of()))
        .then(error(405, "MethodNotAllowed", Map.of()))
        .then(answer(200, Map.of("ETag", ETAG, "Content-Length", "0"), new byte[0]));
    OriginWriter writer = writer();
    for (int i = 0; i < 3; i++) {
      assertFails(
          OriginException.Kind.BROKEN,
          () ->
              writer.copyPart(
                  new OriginWriter.Upload("new", "1", false),
                  1,
                  CopySource.newBuilder().setKey("old").setEtag(ETAG).build(),
                  9,
                  () -> {}));
    }
  }

  @ParameterizedTest
  @CsvSource({"encryption, AES256=team", "encryption, aws:kms=two words", "storageClass, GLACIER"})
  void a_wrong_setting_is_refused(String key, String value) {
    assertThatThrownBy(() -> Storage.of(OriginOptions.NONE.with(key, value)))
        .hasMessageContainingAll(key, value);
  }
}
