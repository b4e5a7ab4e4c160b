package io.blockring.origin.s3;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.remote.CopyMark;
import io.blockring.origin.remote.OriginCalls;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.core.SdkBytes;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.CompleteMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.CompletedPart;
import software.amazon.awssdk.services.s3.model.CreateMultipartUploadRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectRequest;
import software.amazon.awssdk.services.s3.model.HeadObjectResponse;
import software.amazon.awssdk.services.s3.model.PutObjectRequest;
import software.amazon.awssdk.services.s3.model.UploadPartRequest;
import software.amazon.awssdk.utils.Md5Utils;

/** Copies in a bucket, or in the part of it below a prefix. */
final class S3Copies implements Copies {
  private final S3Origin bucket;
  private final S3Client s3;
  private final String name;
  private final String prefix;
  private final CopyMark mark;

  S3Copies(OriginSettings settings, OriginSettings source, OriginCounters counters) {
    // An upload has no answer until its last byte is sent, so nothing is hedged here.
    OriginLimits limits = settings.limits().withHedgeAfter(settings.limits().firstByteTimeout());
    this.bucket = new S3Origin(settings.withLimits(limits), counters);
    this.s3 = bucket.client();
    this.name = settings.location().bucket();
    this.prefix = settings.location().prefix();
    this.mark = CopyMark.ofSource(source.location(), source.endpoint());
  }

  @Override
  public Origin.Body getRange(
      String key, ObjectMetadata wanted, long offset, int length, long deadlineNanos)
      throws OriginException {
    if (wanted.size() == 0) {
      return new Origin.EmptyBody(wanted);
    }
    String what = "GET copy " + bucket.address(key) + " bytes " + offset + "+" + length;
    Origin.Body body =
        bucket.get(
            new OriginCalls.Question(what, false),
            bucket.request(key, offset, length).build(),
            deadlineNanos,
            head ->
                CopyMark.requireCopy(
                    S3Origin.check(what, head),
                    mark.read(head.metadata(), head.contentType()),
                    wanted,
                    offset,
                    length));
    if (body == null) {
      throw new OriginException(
          Kind.CHANGED, what + ": the object is shorter, it is no copy of " + wanted.identity());
    }
    return body;
  }

  @Override
  public @Nullable ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    try {
      HeadObjectResponse head = bucket.head(key, HeadObjectRequest.builder(), deadlineNanos);
      ObjectMetadata copied = mark.read(head.metadata(), head.contentType());
      Long size = head.contentLength();
      return copied != null && size != null && size == copied.size() ? copied : null;
    } catch (OriginException e) {
      if (e.kind() == Kind.NOT_FOUND) {
        return null;
      }
      throw e;
    }
  }

  @Override
  public ListPage list(@Nullable String startAfter, int maxKeys, long deadlineNanos)
      throws OriginException {
    return bucket.list("", "", startAfter, maxKeys, deadlineNanos);
  }

  @Override
  public void put(String key, ObjectMetadata source, ByteBuffer bytes, long deadlineNanos)
      throws OriginException {
    var put = PutObjectRequest.builder().bucket(name).key(prefix + key);
    put.metadata(mark.write(source)).contentType(contentType(source)).contentMD5(md5(bytes));
    bucket.ask(
        "PUT copy " + bucket.address(key),
        deadlineNanos,
        () -> s3.putObject(put.build(), body(bytes)));
  }

  @Override
  public Upload begin(String key, ObjectMetadata source, long deadlineNanos)
      throws OriginException {
    var begin = CreateMultipartUploadRequest.builder().bucket(name).key(prefix + key);
    begin.metadata(mark.write(source)).contentType(contentType(source));
    String what = "POST copy " + bucket.address(key);
    var upload = bucket.ask(what, deadlineNanos, () -> s3.createMultipartUpload(begin.build()));
    return new Parts(key, upload.uploadId());
  }

  private static @Nullable String contentType(ObjectMetadata source) {
    return source.contentType().isEmpty() ? null : source.contentType();
  }

  @Override
  public void close() {
    bucket.close();
  }

  /** Each attempt sends the caller's bytes from their start. */
  private static RequestBody body(ByteBuffer bytes) {
    return RequestBody.fromRemainingByteBuffer(bytes.duplicate());
  }

  /** Every store can verify an upload by its MD5. It need not resist an attacker. */
  private static String md5(ByteBuffer bytes) {
    return Md5Utils.md5AsBase64(SdkBytes.fromByteBuffer(bytes).asByteArrayUnsafe());
  }

  private final class Parts implements Upload {
    private final String key;
    private final String id;
    private final List<CompletedPart> parts = new ArrayList<>();
    private boolean isComplete;

    Parts(String key, String id) {
      this.key = key;
      this.id = id;
    }

    @Override
    public void part(ByteBuffer bytes, long deadlineNanos) throws OriginException {
      int number = parts.size() + 1;
      var part = UploadPartRequest.builder().bucket(name).key(prefix + key).uploadId(id);
      part.partNumber(number).contentMD5(md5(bytes));
      String what = "PUT part " + number + " of copy " + bucket.address(key);
      String etag =
          bucket.ask(what, deadlineNanos, () -> s3.uploadPart(part.build(), body(bytes))).eTag();
      parts.add(CompletedPart.builder().partNumber(number).eTag(etag).build());
    }

    @Override
    public void complete(long deadlineNanos) throws OriginException {
      var complete = CompleteMultipartUploadRequest.builder().bucket(name).key(prefix + key);
      complete.uploadId(id).multipartUpload(all -> all.parts(parts));
      String what = "POST " + parts.size() + " parts of copy " + bucket.address(key);
      bucket.ask(what, deadlineNanos, () -> s3.completeMultipartUpload(complete.build()));
      isComplete = true;
    }

    @Override
    public void close() {
      if (isComplete) {
        return;
      }
      try {
        bucket.ask(
            "DELETE parts of copy " + bucket.address(key),
            System.nanoTime() + 5_000_000_000L,
            () ->
                s3.abortMultipartUpload(
                    abort -> abort.bucket(name).key(prefix + key).uploadId(id)));
      } catch (OriginException e) {
        // A lifecycle rule of the bucket takes them away; docs/operate/origins.md says so.
        System.getLogger(S3Copies.class.getName())
            .log(System.Logger.Level.DEBUG, "parts stay behind", e);
      }
    }
  }
}
