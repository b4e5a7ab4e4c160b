package io.blockring.origin.cloud;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.OriginWriter.Upload;
import io.blockring.origin.cloud.CloudStore.Payload;
import io.blockring.origin.remote.BucketCopies;
import io.blockring.origin.remote.CopyMark;
import io.blockring.origin.remote.Http;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** Copies in a {@link CloudStore}. Their marks are user metadata, as in S3. */
final class CloudCopies extends BucketCopies<CloudOrigin> {
  CloudCopies(CloudOrigin bucket, CopyMark mark) {
    super(bucket, mark);
  }

  @Override
  protected String store(String key, Map<String, String> headers, byte[] bytes, String md5)
      throws IOException {
    return bucket.store().put(key, headers, null, new Payload(Http.Content.of(bytes), md5, ""));
  }

  @Override
  public Upload begin(String key, ObjectMetadata source, long deadlineNanos) {
    var upload = new OriginWriter.Upload(key, CloudWriter.newId());
    Map<String, String> headers = mark.write(source);
    return new Parts(key, Duration.ofMinutes(1)) {
      @Override
      protected String send(int number, byte[] bytes, String md5) throws IOException {
        String part = CloudWriter.newId();
        bucket.store().putPart(upload, part, new Payload(Http.Content.of(bytes), md5, ""));
        return part;
      }

      @Override
      protected Object join(List<String> parts) throws IOException {
        return bucket.store().complete(upload, parts, headers, null);
      }

      @Override
      protected Object abort() throws IOException {
        bucket.store().abort(upload);
        return upload;
      }
    };
  }
}
