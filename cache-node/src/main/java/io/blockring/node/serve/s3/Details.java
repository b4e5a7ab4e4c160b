package io.blockring.node.serve.s3;

import com.github.benmanes.caffeine.cache.Cache;
import com.google.common.util.concurrent.Futures;
import io.blockring.client.flow.Caches;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.Digest;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.origin.s3.BucketDetails;
import io.blockring.origin.s3.BucketDetails.Owner;
import io.blockring.origin.s3.BucketDetails.Part;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/**
 * Asks a volume's bucket for details, and remembers parts, checksums and owners. Safe for many
 * threads.
 */
final class Details {
  /** This owner has the volumes, and the files of directories. */
  static final Owner BLOCKRING = new Owner("blockring", "blockring");

  private static final int MAX_PART_NUMBER = 10_000;
  private static final int MAX_KNOWN_PARTS = 100_000;
  private static final int MAX_KNOWN_CHECKSUMS = 10_000;

  /** An answer goes out without owners or checksums rather than late. */
  private static final Duration OPTIONAL_DEADLINE = Duration.ofSeconds(2);

  /** One call of a bucket. */
  interface Question<T> {
    T ask(BucketDetails bucket) throws OriginException, BucketDetails.Rejection;
  }

  private record PartKey(Digest version, int number) {}

  private final Namespace namespace;
  private final Buckets buckets;
  private final Cache<PartKey, Future<Part>> parts = Caches.bounded(MAX_KNOWN_PARTS);
  private final Cache<Digest, Future<Map<String, String>>> checksums =
      Caches.bounded(MAX_KNOWN_CHECKSUMS);
  private final Cache<VolumeId, Future<Owner>> owners = Caches.expiring(1_000, Duration.ofHours(1));

  Details(Namespace namespace, Buckets buckets) {
    this.buckets = buckets;
    this.namespace = namespace;
  }

  boolean hasBucket(VolumeInfo volume) {
    try {
      return buckets.details(volume) != null;
    } catch (ReadException outage) {
      return true;
    }
  }

  /** Asks the bucket. Call it only for a volume that {@linkplain #hasBucket has a bucket}. */
  <T> T ask(VolumeInfo volume, String key, Question<T> question) throws S3Exception, ReadException {
    try {
      return question.ask(Objects.requireNonNull(buckets.details(volume)));
    } catch (BucketDetails.Rejection e) {
      S3Code code =
          Arrays.stream(S3Code.values())
              .filter(one -> one.text().equals(e.code()))
              .findAny()
              .orElse(S3Code.INVALID_REQUEST);
      throw new S3Exception(code, String.valueOf(e.getMessage()));
    } catch (OriginException e) {
      throw e.kind() == OriginException.Kind.CHANGED
          ? new ReadException(ReadException.Kind.CHANGED, String.valueOf(e.getMessage()))
          : MetadataClient.refusal(volume, key, e);
    }
  }

  /**
   * The given ETag, or one for a file: some clients refuse bytes without an ETag. A file's ETag
   * looks like that of a multipart upload, so that no client takes it for an MD5.
   */
  String etag(VolumeInfo volume, String given, long size, long modifiedEpochMillis) {
    return given.isEmpty() && !hasBucket(volume)
        ? "\"%016x%016x-1\"".formatted(modifiedEpochMillis, size)
        : given;
  }

  /** The object with the {@link #etag} that clients see. */
  OpenObject withEtag(OpenObject object) {
    if (!object.etag().isEmpty()) {
      return object;
    }
    long modified = object.lastModifiedEpochMillis();
    String etag = etag(object.volume(), "", object.size(), modified);
    return new OpenObject(
        object.volume(),
        object.name(),
        object.version(),
        object.size(),
        modified,
        etag,
        object.headers(),
        object.versionId());
  }

  /** The owner of a volume's objects, judged by one of its keys. */
  Owner owner(VolumeInfo volume, String key) {
    if (!hasBucket(volume)) {
      return BLOCKRING;
    }
    long deadlineNanos = System.nanoTime() + OPTIONAL_DEADLINE.toNanos();
    try {
      return once(
          owners, volume.id(), () -> ask(volume, key, bucket -> bucket.owner(key, deadlineNanos)));
    } catch (S3Exception | ReadException e) {
      return Owner.UNKNOWN;
    }
  }

  /** The checksum headers of a whole object; none when the bucket does not give them in time. */
  Map<String, String> checksums(OpenObject object) {
    VolumeInfo volume = object.volume();
    if (object.etag().isEmpty() || !hasBucket(volume)) {
      return Map.of();
    }
    String key = object.name().key();
    // The same bytes can be written again with another kind of checksum.
    String written = object.version() + object.versionId() + "@" + object.lastModifiedEpochMillis();
    Digest version = Digest.of("checksums", volume.id().toString(), key, object.etag(), written);
    long deadlineNanos = System.nanoTime() + OPTIONAL_DEADLINE.toNanos();
    try {
      return once(
          checksums,
          version,
          () -> ask(volume, key, bucket -> bucket.checksums(key, object.etag(), deadlineNanos)));
    } catch (S3Exception | ReadException e) {
      return Map.of();
    }
  }

  /**
   * The bytes that {@code ?partNumber=} names.
   *
   * @throws ReadException of kind CHANGED when the next open will find another version
   */
  Part part(OpenObject object, String partNumber, ReadScope scope)
      throws S3Exception, ReadException {
    int number = partNumber.matches("\\d{1,5}") ? Integer.parseInt(partNumber) : 0;
    if (number < 1 || number > MAX_PART_NUMBER) {
      throw S3Exception.argument(
          "partNumber",
          partNumber,
          "Part number must be an integer between 1 and " + MAX_PART_NUMBER);
    }
    boolean isMultipart = object.etag().matches("\".*-\\d+\"") && hasBucket(object.volume());
    Part first = isMultipart ? knownPart(object, 1, scope) : new Part(0, object.size(), 0);
    int count = Math.max(1, first.count());
    if (number > count) {
      throw new S3Exception(
              S3Code.INVALID_PART_NUMBER, "The requested partnumber is not satisfiable")
          .detail("PartNumberRequested", partNumber)
          .detail("ActualPartCount", Integer.toString(count));
    }
    if (number == 1 && (count == 1 || first.length() == object.size())) {
      // Also right for a bucket that ignores part numbers, or does not count parts.
      return new Part(0, object.size(), Math.min(1, first.count()));
    }
    Part part = knownPart(object, number, scope);
    long offset = Math.max(0, part.offset());
    for (int before = 1; part.offset() < 0 && before < number; before++) {
      offset += knownPart(object, before, scope).length();
    }
    long rest = object.size() - offset - part.length();
    if (part.length() < 0 || rest < 0 || (number == count && rest > 0)) {
      throw new ReadException(
          ReadException.Kind.UNAVAILABLE,
          "%s has %d bytes, but the bucket puts part %d of %d at %d+%d"
              .formatted(object.name().key(), object.size(), number, count, offset, part.length()));
    }
    return new Part(offset, part.length(), count);
  }

  private Part knownPart(OpenObject object, int number, ReadScope scope)
      throws S3Exception, ReadException {
    String key = object.name().key();
    Question<Part> question =
        bucket -> {
          try {
            return bucket.part(key, object.etag(), number, scope.deadlineNanos());
          } catch (BucketDetails.Rejection e) {
            if (number > 1) {
              throw e;
            }
            return new Part(0, object.size(), 0); // This bucket has no part numbers.
          }
        };
    Digest version = Digest.of("parts", object.volume().id().toString(), key, object.etag());
    try {
      return once(parts, new PartKey(version, number), () -> ask(object.volume(), key, question));
    } catch (ReadException e) {
      if (e.kind() == ReadException.Kind.CHANGED) {
        namespace.openAnew(object.volume(), key, scope);
      }
      throw e;
    }
  }

  /**
   * Shares one call among all who wait for it, and keeps a success. The call has a deadline, and
   * its own thread: a client that leaves fails nobody else.
   */
  private static <K, T> T once(Cache<K, Future<T>> known, K key, Callable<T> call)
      throws S3Exception, ReadException {
    Future<T> answer =
        known.get(key, _ -> Futures.submit(call, Thread.ofVirtual().name("bucket-details")::start));
    try {
      return answer.get();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new ReadException(
          ReadException.Kind.UNAVAILABLE, "interrupted while the bucket was asked");
    } catch (ExecutionException e) {
      known.asMap().remove(key, answer);
      switch (e.getCause()) {
        case S3Exception refusal -> throw refusal;
        case ReadException failure -> throw failure;
        case null, default -> throw new IllegalStateException(e);
      }
    }
  }
}
