package io.blockring.origin.remote;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** What the origins over buckets share: listings, and the reads of whatever version is current. */
public abstract class BucketOrigin implements Origin {
  protected final OriginCalls calls;
  private final SortedListings listings;

  protected BucketOrigin(OriginCalls calls, NameSource names, boolean isUnordered) {
    this.calls = calls;
    this.listings = new SortedListings(names, isUnordered, SortedListings.WINDOW_NAMES);
  }

  /** Returns the method and the address of a request, for messages. It may refuse the key. */
  protected abstract String what(String method, String key) throws OriginException;

  /** Makes one GET. Returns null if the current version has no byte in the range. */
  protected abstract @Nullable Download<ResponseHead> current(String key, Range range)
      throws IOException, OriginException;

  protected abstract ObjectMetadata metadata(ResponseHead head, long size);

  /** Makes a request for a key through {@link OriginCalls#ask}. */
  public <A> A ask(String method, String key, long deadlineNanos, Callable<A> send)
      throws OriginException {
    return calls.ask(new OriginCalls.Question(what(method, key), false), deadlineNanos, send);
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxBytes", maxBytes);
    Range range = new Range(what("GET", key), 0, maxBytes);
    var get = request(key, head -> head.rangeCheck(range).first(size -> metadata(head, size)));
    for (int attempt = 1; ; attempt++) {
      Body body = calls.getIfAny(range, false, deadlineNanos, get);
      if (body != null) {
        return body;
      }
      // A range from 0 has no byte, so the object is empty. That answer has no identity.
      ObjectMetadata metadata = head(key, deadlineNanos);
      if (metadata.size() == 0) {
        return new MemoryBody(metadata);
      }
      if (attempt == 2) { // The first time, an overwrite between the two requests explains it.
        throw new OriginException(
            Kind.BROKEN, range + ": answered 416, but HEAD says " + metadata.size() + " bytes");
      }
    }
  }

  @Override
  public boolean listsTreesCheaply() {
    return listings.canSeek();
  }

  @Override
  public ListPage list(
      String prefix, String delimiter, @Nullable String startAfter, int maxKeys, long deadlineNanos)
      throws OriginException {
    Origin.requirePositive("maxKeys", maxKeys);
    var query = new NameSource.Query(prefix, delimiter, startAfter == null ? "" : startAfter);
    return listings.page(query, maxKeys, deadlineNanos);
  }

  OriginCalls.RangeRequest request(String key, Download.HeadCheck<ResponseHead> check) {
    return range -> {
      Download<ResponseHead> answer = current(key, range);
      return answer == null ? null : answer.checked(check);
    };
  }
}
