package io.blockring.origin.remote;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.OriginWriter.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The copies in a bucket. Its writer sends them, and its {@link OriginCalls} repeat a request. */
public final class BucketCopies implements Copies {
  private final BucketOrigin bucket;
  private final OriginWriter writer;
  private final CopyMark mark;

  /** A store may join parts for minutes, and a second request would find them gone. */
  private final OriginCalls completions;

  public BucketCopies(BucketOrigin bucket, OriginSettings settings, CopyMark mark) {
    OriginSettings patient = settings.withLimits(settings.limits().patient());
    this.completions = new OriginCalls(patient, new OriginCounters(), bucket);
    this.bucket = bucket;
    this.writer = bucket.writer();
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

  @Override
  public void put(String key, ObjectMetadata source, ByteBuffer buffer, long deadlineNanos)
      throws OriginException {
    Map<String, String> headers = mark.write(source);
    byte[] bytes = copy(buffer);
    Callable<?> put = () -> writer.put(key, "", headers, null, Bytes.withMd5(bytes));
    bucket.ask("PUT copy", BucketOrigin.inside(key), deadlineNanos, put);
  }

  /** A late attempt must not see the caller's next bytes. */
  private static byte[] copy(ByteBuffer buffer) {
    byte[] bytes = new byte[buffer.remaining()];
    buffer.duplicate().get(bytes);
    return bytes;
  }

  @Override
  public Upload begin(String key, ObjectMetadata source, long deadlineNanos)
      throws OriginException {
    return new Parts(BucketOrigin.inside(key), mark.write(source), deadlineNanos);
  }

  private final class Parts implements Upload {
    private final Map<String, String> headers;
    private final OriginWriter.Upload upload;
    private final List<String> parts = new ArrayList<>();
    private boolean isComplete;

    Parts(String key, Map<String, String> headers, long deadlineNanos) throws OriginException {
      this.headers = headers;
      this.upload =
          bucket.ask("POST copy", key, deadlineNanos, () -> writer.begin(key, "", headers, false));
    }

    @Override
    public void part(ByteBuffer buffer, long deadlineNanos) throws OriginException {
      byte[] bytes = copy(buffer);
      int number = parts.size() + 1;
      Callable<String> put = () -> writer.putPart(upload, number, Bytes.withMd5(bytes));
      parts.add(bucket.ask("PUT part " + number + " of copy", upload.key(), deadlineNanos, put));
    }

    @Override
    public void complete(long deadlineNanos) throws OriginException {
      Callable<?> join = () -> writer.complete(upload, parts, null, "", headers);
      var question = new OriginCalls.Question(bucket.what("COMPLETE copy", upload.key()), false);
      completions.ask(question, deadlineNanos, join);
      isComplete = true;
    }

    @Override
    public void close() {
      try {
        if (!isComplete) {
          // A store that learns of an upload only by its parts may delete them one by one.
          long end =
              System.nanoTime() + TimeUnit.SECONDS.toNanos(writer.takesHeadersLast() ? 60 : 5);
          bucket.ask("DELETE the parts of copy", upload.key(), end, this::abort);
        }
      } catch (OriginException e) {
        LoggerFactory.getLogger(getClass()).debug("the parts stay for a lifecycle rule", e);
      }
    }

    private Object abort() throws OriginException {
      writer.abort(upload);
      return upload;
    }
  }
}
