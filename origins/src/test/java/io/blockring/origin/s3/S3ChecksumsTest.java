package io.blockring.origin.s3;

import static io.blockring.origin.s3.ScriptedBucket.answer;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.read.OriginException;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.ObjectChecksum.Algorithm;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Which checksum a bucket keeps of a whole object. */
class S3ChecksumsTest extends ScriptedBucketTests {
  private static final String CRC64 = "rosUhgp5mIg=";

  private @Nullable ObjectChecksum asked(Identity identity, Map<String, String> headers)
      throws OriginException {
    Map<String, String> all = new HashMap<>(Map.of("ETag", ETAG, "Content-Length", "9"));
    all.putAll(headers);
    bucket.then(answer(200, all, new byte[0]));
    return origin.checksum("key", identity, in(5_000));
  }

  @Test
  void a_checksum_of_the_whole_object_is_asked_for_and_taken() throws Exception {
    Map<String, String> headers =
        Map.of("x-amz-checksum-crc64nvme", CRC64, "x-amz-checksum-type", "FULL_OBJECT");
    assertThat(asked(IDENTITY, headers)).isEqualTo(new ObjectChecksum(Algorithm.CRC64NVME, CRC64));
    ScriptedBucket.Request request = bucket.requests().getFirst();
    assertThat(request.method()).isEqualTo("HEAD");
    assertThat(request.header("x-amz-checksum-mode")).isEqualTo("ENABLED");
  }

  @Test
  void what_is_not_of_all_bytes_or_not_of_this_version_is_nothing() throws Exception {
    assertThat(asked(IDENTITY, Map.of())).isNull();
    Map<String, String> composite =
        Map.of("x-amz-checksum-crc32c", "4waSgw==", "x-amz-checksum-type", "COMPOSITE");
    assertThat(asked(IDENTITY, composite)).isNull();
    assertThat(asked(IDENTITY, Map.of("x-amz-checksum-crc32c", "4waSgw==-3"))).isNull();
    Map<String, String> other = Map.of("x-amz-checksum-crc64nvme", CRC64, "ETag", "\"other\"");
    assertThat(asked(IDENTITY, other)).isNull();
  }

  @Test
  void a_version_id_is_asked_for_by_name() throws Exception {
    Identity identity = new Identity(Identity.Kind.VERSION_ID, "v7");
    Map<String, String> headers =
        Map.of("x-amz-checksum-crc64nvme", CRC64, "x-amz-version-id", "v7");
    assertThat(asked(identity, headers)).isNotNull();
    assertThat(bucket.requests().getFirst().target()).contains("versionId=v7");
  }
}
