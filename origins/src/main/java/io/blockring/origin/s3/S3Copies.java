package io.blockring.origin.s3;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter.Upload;
import io.blockring.origin.remote.BucketCopies;
import io.blockring.origin.remote.CopyMark;
import java.io.ByteArrayInputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;

/** Copies in a bucket, or in the part of it below a prefix. */
final class S3Copies extends BucketCopies<S3Origin> {
  private final S3Client s3;
  private final String name;
  private final String prefix;
  private final Storage storage;

  S3Copies(OriginSettings settings, OriginSettings source, OriginCounters counters) {
    super(
        new S3Origin(settings.withLimits(settings.limits().unhedged()), counters),
        CopyMark.ofSource(source.location(), source.endpoint()));
    this.storage = Storage.of(settings.options());
    this.s3 = bucket.client();
    this.name = settings.location().bucket();
    this.prefix = settings.location().prefix();
  }

  @Override
  protected String store(String key, Map<String, String> headers, byte[] bytes, String md5)
      throws OriginException {
    var put = PutObjectRequest.builder().bucket(name).key(S3Answers.inside(prefix + key));
    put.overrideConfiguration(with -> storage.addedTo(headers).forEach(with::putHeader))
        .contentMD5(md5);
    return s3.putObject(put.build(), body(bytes)).eTag();
  }

  private static RequestBody body(byte[] bytes) {
    return RequestBody.fromInputStream(new ByteArrayInputStream(bytes), bytes.length);
  }

  @Override
  public Upload begin(String key, ObjectMetadata source, long deadlineNanos)
      throws OriginException {
    String path = S3Answers.inside(prefix + key);
    var begin = CreateMultipartUploadRequest.builder().bucket(name).key(path);
    begin.overrideConfiguration(
        with -> storage.addedTo(mark.write(source)).forEach(with::putHeader));
    Callable<String> create = () -> s3.createMultipartUpload(begin.build()).uploadId();
    String id = bucket.ask("POST copy", key, deadlineNanos, create);
    return new Parts(key, Duration.ofSeconds(5)) {
      @Override
      protected String send(int number, byte[] bytes, String md5) {
        var part = UploadPartRequest.builder().bucket(name).key(path).uploadId(id);
        return s3.uploadPart(part.partNumber(number).contentMD5(md5).build(), body(bytes)).eTag();
      }

      @Override
      protected Object join(List<String> etags) {
        List<CompletedPart> all = new ArrayList<>();
        for (String etag : etags) {
          all.add(CompletedPart.builder().partNumber(all.size() + 1).eTag(etag).build());
        }
        return s3.completeMultipartUpload(
            end -> end.bucket(name).key(path).uploadId(id).multipartUpload(of -> of.parts(all)));
      }

      @Override
      protected Object abort() {
        return s3.abortMultipartUpload(abort -> abort.bucket(name).key(path).uploadId(id));
      }
    };
  }
}
