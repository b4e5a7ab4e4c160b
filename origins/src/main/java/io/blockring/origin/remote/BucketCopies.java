package io.blockring.origin.remote;

import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The copies in a bucket. Each kind of bucket adds the single requests of its uploads. */
public abstract class BucketCopies<B extends BucketOrigin> implements Copies {

  protected final B bucket;
  protected final CopyMark mark;

  protected BucketCopies(B bucket, CopyMark mark) {
    this.bucket = bucket;
    this.mark = mark;
  }

  @Override
  public Origin.Body getRange(
      String key, ObjectMetadata wanted, long offset, int length, long deadlineNanos)
      throws OriginException {
    if (wanted.size() == 0) {
      return new Origin.MemoryBody(wanted);
    }
    Range range = new Range(bucket.what("GET copy", key), offset, length);
    var get = bucket.request(key, head -> requireCopy(head, head.rangeCheck(range), wanted));
    return bucket.calls.getRange(range, false, deadlineNanos, get);
  }

  /** Passes the answer to a GET only if it has this range of a whole copy of the wanted version. */
  private RangeCheck.Expected requireCopy(
      ResponseHead head, RangeCheck check, ObjectMetadata wanted) throws OriginException {
    ObjectMetadata copied = copied(bucket.metadata(head, check.objectSize()));
    Identity identity = copied == null || copied.size() != wanted.size() ? null : copied.identity();
    if (wanted.identity() == null || !wanted.identity().matchesCopy(identity)) {
      String is = copied == null ? "is no copy" : "is a copy of " + copied.identity();
      String why = "%s: %s, %s was asked for".formatted(check.asked(), is, wanted.identity());
      throw new OriginException(OriginException.Kind.CHANGED, why);
    }
    return check.range(wanted);
  }

  private @Nullable ObjectMetadata copied(ObjectMetadata object) {
    ObjectMetadata copied = mark.read(object.headers());
    return copied != null && copied.size() == object.size() ? copied : null;
  }

  @Override
  public @Nullable ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    try {
      return copied(bucket.head(key, deadlineNanos));
    } catch (OriginException e) {
      if (e.kind() != OriginException.Kind.NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }

  @Override
  public ListPage list(@Nullable String startAfter, int maxKeys, long deadlineNanos)
      throws OriginException {
    return bucket.list("", "", startAfter, maxKeys, deadlineNanos);
  }

  @Override
  public void close() {
    bucket.close();
  }

  /** Stores an object, and returns its tag. The store verifies the MD5, which is in Base64. */
  protected abstract String store(String key, Map<String, String> headers, byte[] bytes, String md5)
      throws IOException, OriginException;

  @Override
  public void put(String key, ObjectMetadata source, ByteBuffer buffer, long deadlineNanos)
      throws OriginException {
    Map<String, String> headers = mark.write(source);
    byte[] bytes = copy(buffer);
    bucket.ask("PUT copy", key, deadlineNanos, () -> store(key, headers, bytes, md5(bytes)));
  }

  /** A late attempt must not see the caller's next bytes. */
  private static byte[] copy(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  private static String md5(byte[] bytes) {
    return Base64.getEncoder().encodeToString(Digest.algorithm("MD5").digest(bytes));
  }

  /** An upload that has begun. */
  protected abstract class Parts implements Upload {
    private final String key;
    private final Duration abortTimeout;
    private final List<String> parts = new ArrayList<>();
    private boolean isComplete;

    protected Parts(String key, Duration abortTimeout) {
      this.abortTimeout = abortTimeout;
      this.key = key;
    }

    /** Stores a part, and returns its name for {@link #join}. */
    protected abstract String send(int number, byte[] bytes, String md5) throws IOException;

    protected abstract Object join(List<String> parts) throws IOException;

    protected abstract Object abort() throws IOException;

    @Override
    public void part(ByteBuffer buffer, long deadlineNanos) throws OriginException {
      byte[] bytes = copy(buffer);
      int number = parts.size() + 1;
      String method = "PUT part " + number + " of copy";
      parts.add(bucket.ask(method, key, deadlineNanos, () -> send(number, bytes, md5(bytes))));
    }

    @Override
    public void complete(long deadlineNanos) throws OriginException {
      bucket.ask("COMPLETE copy", key, deadlineNanos, () -> join(parts));
      isComplete = true;
    }

    @Override
    public void close() {
      try {
        if (!isComplete) {
          long deadlineNanos = System.nanoTime() + abortTimeout.toNanos();
          bucket.ask("DELETE the parts of copy", key, deadlineNanos, this::abort);
        }
      } catch (OriginException e) {
        LoggerFactory.getLogger(getClass()).debug("the parts stay for a lifecycle rule", e);
      }
    }
  }
}
