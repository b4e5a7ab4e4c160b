package io.blockring.origin.cloud;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.CloudStore.Description;
import io.blockring.origin.remote.BucketOrigin;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.NameSource;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.Range;
import io.blockring.origin.remote.RangeCheck;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A {@link CloudStore} as an origin. A version's identity is its ETag, which listings show too. */
final class CloudOrigin extends BucketOrigin {
  private static final Pattern ETAG = Pattern.compile("\"(\\w{1,64})-1\"");

  /** Azure takes a backslash for a slash. */
  private static final Pattern TRAVERSAL = Pattern.compile("(^|[/\\\\])\\.\\.([/\\\\]|$)");

  private final CloudProvider provider;
  private final OriginSettings settings;
  private final CloudStore store;

  @GuardedBy("this")
  private @Nullable CloudStore writes;

  CloudOrigin(CloudProvider provider, OriginSettings settings, OriginCounters counters) {
    CloudStore store = provider.connect(settings);
    OriginCalls calls = new OriginCalls(settings, counters, store);
    super(calls, new Names(settings, store, calls), settings.options().flag("unorderedListing"));
    this.provider = provider;
    this.settings = settings;
    this.store = store;
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    ResponseHead head = askHead(key, deadlineNanos);
    return metadata(head, Objects.requireNonNull(store.describe(head).size()));
  }

  private ResponseHead askHead(String key, long deadlineNanos) throws OriginException {
    return ask("HEAD", key, deadlineNanos, () -> head(store, key));
  }

  static ResponseHead head(CloudStore store, String key) throws IOException {
    Download<ResponseHead> answer = store.get(key, "", null);
    answer.readAll(0);
    if (store.describe(answer.head()).size() == null) {
      throw StoreRefusal.foreign(answer.head());
    }
    return answer.head();
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    Origin.requireRange(key, size, offset, length);
    Range whole = new Range(what("GET", key), offset, length);
    String tag = tag(identity.value());
    OriginCalls.RangeRequest get =
        range ->
            store.get(key, range.header(), tag).checked(head -> check(head, range, identity, size));
    return calls.getRange(whole, true, deadlineNanos, get);
  }

  private RangeCheck.Expected check(ResponseHead head, Range range, Identity identity, long size)
      throws OriginException {
    ObjectMetadata metadata = metadata(head, size);
    RangeCheck check = head.rangeCheck(range);
    check.requireIdentity(identity, metadata.etag());
    return check.range(metadata);
  }

  @Override
  protected @Nullable Download<ResponseHead> current(String key, Range range) throws IOException {
    try {
      return store.get(key, range.header(), null);
    } catch (StoreRefusal e) {
      if (e.status() == StoreRefusal.RANGE_NOT_SATISFIABLE) {
        return null;
      }
      throw e;
    }
  }

  /**
   * Returns the tag in an ETag.
   *
   * @throws OriginException of kind CHANGED when no version can have this ETag
   */
  static String tag(String etag) throws OriginException {
    Matcher parts = ETAG.matcher(etag);
    if (!parts.matches()) {
      throw new OriginException(Kind.CHANGED, etag + " is not an ETag of this store");
    }
    return parts.group(1);
  }

  @Override
  protected ObjectMetadata metadata(ResponseHead head, long size) {
    Description object = store.describe(head);
    String etag = CloudStore.etag(object.tag());
    Identity identity = settings.identityMode() == IdentityMode.NONE ? null : Identity.ofEtag(etag);
    Map<String, String> headers = new HashMap<>(object.headers());
    headers.remove(CloudWriter.WRITE_ID);
    headers.remove(OriginWriter.RECEIPTS);
    return new ObjectMetadata(identity, size, head.epochMillis("last-modified"), etag, headers);
  }

  @Override
  public @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    Description object = store.describe(askHead(key, deadlineNanos));
    return identity.value().equals(CloudStore.etag(object.tag())) ? object.checksum() : null;
  }

  /** Writes have a client of their own, because their answers may take minutes. */
  @Override
  public synchronized OriginWriter writer() {
    if (writes == null) {
      OriginLimits usual = settings.limits();
      OriginLimits limits =
          usual.withTimeouts(usual.connectTimeout(), usual.firstByteTimeout(), WRITE_TIMEOUT);
      writes = provider.connect(settings.withLimits(limits));
    }
    return new CloudWriter(this, writes, () -> {});
  }

  CloudStore store() {
    return store;
  }

  @Override
  protected String what(String method, String key) throws OriginException {
    return inside(key, method + " " + settings.location() + key);
  }

  /** Refuses a key that a server on the way could resolve to another folder. */
  private static String inside(String key, String what) throws OriginException {
    if (TRAVERSAL.matcher(key).find()) {
      throw OriginException.ofCaller(
          Kind.DENIED, what + ": a key must not have the part '..'", Duration.ZERO, null);
    }
    return what;
  }

  @Override
  public synchronized void close() {
    store.close();
    if (writes != null) {
      writes.close();
    }
  }

  /** Both stores begin a listing at a name, not after it. */
  private record Names(OriginSettings settings, CloudStore store, OriginCalls calls)
      implements NameSource {
    @Override
    public String what(Query query) {
      return "LIST " + settings.location() + query.prefix();
    }

    @Override
    public Batch batch(Query query, String cursor, int maxKeys, long deadlineNanos)
        throws OriginException {
      String delimiter = query.delimiter().equals(ListPage.ANY_NAME) ? "" : query.delimiter();
      Callable<Batch> send =
          () -> store.list(query.prefix(), delimiter, first(query), cursor, maxKeys);
      var question = new OriginCalls.Question(inside(query.prefix(), what(query)), false);
      Batch batch = calls.ask(question, deadlineNanos, send);
      // The empty name is the object that marks the volume's own prefix as a folder.
      return new Batch(
          batch.entries().stream().filter(entry -> !entry.name().isEmpty()).toList(),
          batch.nextCursor());
    }

    private static String first(Query query) {
      String start = query.startAfter();
      if (!query.isStartFolded()) {
        return start;
      }
      int last = start.length() - 1;
      return start.substring(0, last) + (char) (start.charAt(last) + 1);
    }
  }
}
