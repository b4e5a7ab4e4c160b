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
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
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
    Range range = new Range(bucket.what("GET copy", key), offset, length);
    var get = bucket.request(key, head -> requireCopy(head, head.rangeCheck(range), wanted));
    return bucket.calls.getRange(range, false, deadlineNanos, get);
  }

  /** Passes the answer to a GET only if it has this range of a whole copy of the wanted version. */
  private RangeCheck.Expected requireCopy(
      ResponseHead head, RangeCheck check, ObjectMetadata wanted) throws OriginException {
    ObjectMetadata copied = copied(bucket.metadata(head, check.objectSize()));
    if (copied == null || copied.size() != wanted.size() || !isOf(wanted.identity(), copied)) {
      String is = copied == null ? "is no copy" : "is a copy of " + copied.identity();
      String why = "%s: %s, %s was asked for".formatted(check.asked(), is, wanted.identity());
      throw new OriginException(OriginException.Kind.CHANGED, why);
    }
    return check.range(wanted);
  }

  /** A name that is known only from a listing has its ETag for an identity, and no version id. */
  private static boolean isOf(@Nullable Identity wanted, ObjectMetadata copied) {
    return wanted != null
        && (wanted.matchesCopy(copied.identity()) || wanted.equals(Identity.ofEtag(copied.etag())));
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
      boolean isRefusedName = e.getCause() instanceof StoreRefusal why && why.status() == 400;
      if (e.kind() != OriginException.Kind.NOT_FOUND || isRefusedName) {
        throw e;
      }
      return null;
    }
  }

  @Override
  public ListPage list(String startAfter, int maxKeys, long deadlineNanos) throws OriginException {
    return bucket.list(new ListPage.Query("", "", startAfter, maxKeys), deadlineNanos);
  }

  @Override
  public void close() {
    bucket.close();
  }

  @Override
  public void store(String key, ObjectMetadata source, Parts parts, Duration timeout)
      throws IOException, OriginException, InterruptedException {
    BucketOrigin.inside(key);
    LongSupplier deadline = () -> System.nanoTime() + timeout.toNanos();
    Map<String, String> headers = mark.write(source);
    byte[] first = parts.read(0);
    if (first.length == source.size()) {
      Callable<?> put = () -> writer.put(key, headers, null, Bytes.withMd5(first));
      bucket.ask("PUT copy", key, deadline.getAsLong(), put);
      return;
    }
    OriginWriter.Upload upload =
        bucket.ask("POST copy", key, deadline.getAsLong(), () -> writer.begin(key, headers, false));
    try {
      List<String> etags = new ArrayList<>();
      for (long at = 0; at < source.size(); at += first.length) {
        byte[] bytes = at == 0 ? first : parts.read(at);
        int number = etags.size() + 1;
        Callable<String> put = () -> writer.putPart(upload, number, Bytes.withMd5(bytes));
        etags.add(bucket.ask("PUT part " + number + " of copy", key, deadline.getAsLong(), put));
      }
      Callable<?> join = () -> writer.complete(upload, etags, null, headers, () -> {});
      var question = new OriginCalls.Question(bucket.what("COMPLETE copy", key), false);
      completions.ask(question, deadline.getAsLong(), join);
    } catch (Throwable e) {
      abort(upload);
      throw e;
    }
  }

  private void abort(OriginWriter.Upload upload) {
    // A store that learns of an upload only by its parts may delete them one by one.
    long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(writer.takesHeadersLast() ? 60 : 5);
    Callable<?> abort =
        () -> {
          writer.abort(upload);
          return upload;
        };
    try {
      bucket.ask("DELETE the parts of copy", upload.key(), end, abort);
    } catch (OriginException e) {
      LoggerFactory.getLogger(getClass()).debug("the parts stay for a lifecycle rule", e);
    }
  }
}
