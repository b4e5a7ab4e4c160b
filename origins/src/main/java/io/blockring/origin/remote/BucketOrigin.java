package io.blockring.origin.remote;

import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** What S3, Azure and Google share: listings, refusals, and the sending of requests. */
public abstract class BucketOrigin implements Origin, OriginCalls.Errors {
  /**
   * What a caller lists. It lacks the size of a page, because a scan serves pages of any size.
   *
   * @param startAfter empty, or the name after which the caller wants names
   */
  public record Query(String prefix, String delimiter, String startAfter) {
    /** Returns the same query from another name on. */
    public Query after(String name) {
      return new Query(prefix, delimiter, name);
    }

    /** Returns whether the start is a common prefix, so the page begins after everything in it. */
    public boolean isStartFolded() {
      int at = startAfter.indexOf(delimiter, prefix.length());
      return !delimiter.isEmpty()
          && startAfter.startsWith(prefix)
          && at >= 0
          && at == startAfter.length() - delimiter.length();
    }

    boolean wantsAnyName() {
      return delimiter.equals(ListPage.ANY_NAME) && startAfter.isEmpty();
    }

    boolean isAfterStart(String name) {
      return KeyOrder.UTF_8.compare(name, startAfter) > 0;
    }
  }

  /**
   * One answer of the store. Objects and common prefixes each keep the store's order.
   *
   * @param entries a list that may be changed
   * @param nextCursor where the next batch begins; null after the last batch
   */
  public record Batch(List<ListPage.Entry> entries, @Nullable String nextCursor) {
    public Batch {
      // The empty name is the object that marks the volume's own prefix as a folder.
      entries.removeIf(entry -> entry.name().isEmpty());
    }
  }

  /** The part of the bucket's keys that the volume's keys lack. */
  public final String prefix;

  public final OriginCalls calls;
  private final String address;
  private final SortedListings listings;

  @SuppressWarnings("this-escape") // Both parts call back only during a request.
  protected BucketOrigin(OriginSettings settings, OriginCounters counters, boolean hasNoOrder) {
    boolean isUnordered = hasNoOrder || settings.options().flag("unorderedListing");
    this.prefix = settings.location().prefix();
    this.address = settings.location().toString();
    this.calls = new OriginCalls(settings, counters, this);
    this.listings = new SortedListings(this, isUnordered, SortedListings.WINDOW_NAMES);
  }

  /** Returns the method and the address of a request, for messages. It may refuse the key. */
  public String what(String method, String key) throws OriginException {
    return method + " " + address + key;
  }

  /**
   * Refuses a key, a prefix or a version id with a segment {@code ..}. Stores on file systems
   * resolve that segment, so a reader could leave its paths, the volume and the bucket.
   */
  public static String inside(String name) throws OriginException {
    if (ObjectName.hasParentSegment(name)) {
      String why = "'" + name + "' has a segment '..', which some stores resolve to another key";
      throw OriginException.ofCaller(Kind.DENIED, why, Duration.ZERO, null);
    }
    return name;
  }

  @Override
  public OriginException translate(OriginCalls.Question question, Throwable thrown) {
    return StoreRefusal.translate(question, thrown);
  }

  /** Makes one GET; of the current version if there is no identity. */
  protected abstract Download<ResponseHead> get(
      String key, Range range, @Nullable Identity identity) throws IOException, OriginException;

  /** Passes the answer to a GET only if it has this range of this version. */
  protected abstract RangeCheck.Expected check(
      ResponseHead head, Range range, Identity identity, long size) throws OriginException;

  /**
   * Makes one request for names, in the store's order.
   *
   * @param delimiter the one to send; empty for none
   * @param cursor empty for the first batch, else the {@link Batch#nextCursor} of the one before
   */
  protected abstract Batch names(Query query, String delimiter, String cursor, int maxKeys)
      throws IOException, OriginException;

  @Override
  public abstract OriginWriter writer();

  protected abstract ObjectMetadata metadata(ResponseHead head, long size);

  /** Makes a request for a key through {@link OriginCalls#ask}. */
  public <A> A ask(String method, String key, long deadlineNanos, Callable<A> send)
      throws OriginException {
    return calls.ask(new OriginCalls.Question(what(method, key), false), deadlineNanos, send);
  }

  /** Makes a writer's request: once, on the caller's thread, and without a permit. */
  public <A> A once(String method, String key, boolean isPinned, Callable<A> send)
      throws OriginException {
    var question = new OriginCalls.Question(what(method, key), isPinned);
    try {
      return send.call();
    } catch (InterruptedException e) {
      throw OriginException.interrupted(question.what(), e);
    } catch (Exception e) {
      throw withRoute(e instanceof OriginException known ? known : translate(question, e));
    }
  }

  /** Returns a copy of the headers, with a condition of {@link OriginWriter} in HTTP's words. */
  public static Map<String, String> expecting(@Nullable String etag, Map<String, String> headers) {
    Map<String, String> all = new HashMap<>(headers);
    if (etag != null) {
      all.put(etag.isEmpty() ? "if-none-match" : "if-match", etag.isEmpty() ? "*" : etag);
    }
    return all;
  }

  /** Returns null if a request finds no such key. */
  public static <A> @Nullable A ifExists(ScopedValue.CallableOp<A, OriginException> request)
      throws OriginException {
    try {
      return request.call();
    } catch (OriginException e) {
      if (e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxBytes", maxBytes);
    Range range = new Range(what("GET", key), 0, maxBytes);
    var get = request(key, head -> head.rangeCheck(range).first(size -> metadata(head, size)));
    for (int attempt = 1; ; attempt++) {
      Body body = calls.getRange(range, false, deadlineNanos, get);
      if (!body.metadata().equals(RangeCheck.UNKNOWN)) {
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
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    Origin.requireRange(key, size, offset, length);
    Range whole = new Range(what("GET", key), offset, length);
    OriginCalls.RangeRequest get =
        range -> get(key, range, identity).checked(head -> check(head, range, identity, size));
    return calls.getRange(whole, true, deadlineNanos, get);
  }

  @Override
  public boolean listsTreesCheaply() {
    return listings.canSeek();
  }

  @Override
  public ListPage list(ListPage.Query asked, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxKeys", asked.maxKeys());
    var query = new Query(asked.prefix(), asked.delimiter(), asked.startAfter());
    return listings.page(query, asked.maxKeys(), deadlineNanos);
  }

  protected Batch batch(Query query, String cursor, int maxKeys, long deadlineNanos)
      throws OriginException {
    String delimiter = query.delimiter().equals(ListPage.ANY_NAME) ? "" : query.delimiter();
    return ask(
        "LIST", query.prefix(), deadlineNanos, () -> names(query, delimiter, cursor, maxKeys));
  }

  OriginCalls.RangeRequest request(String key, Download.HeadCheck<ResponseHead> check) {
    return range -> {
      try {
        return get(key, range, null).checked(check);
      } catch (StoreRefusal e) {
        if (e.status() == StoreRefusal.RANGE_NOT_SATISFIABLE) {
          return new Download<>(e.head, (_, _, _) -> -1).checked(check);
        }
        throw e;
      }
    };
  }
}
