package io.blockring.origin.cloud;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.RetryBudget;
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
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.NameSource;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.RangeCheck;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.SortedListings;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** A {@link CloudStore} as an origin. A version's identity is its ETag, which listings show too. */
final class CloudOrigin implements Origin {
  private static final Pattern ETAG = Pattern.compile("\"(\\w{1,64})-1\"");

  /** Azure takes a backslash for a slash. */
  private static final Pattern TRAVERSAL = Pattern.compile("(^|[/\\\\])\\.\\.([/\\\\]|$)");

  private final CloudProvider provider;
  private final OriginSettings settings;
  private final CloudStore store;
  private final OriginCalls calls;
  private final SortedListings listings;

  @GuardedBy("this")
  private @Nullable CloudStore writes;

  CloudOrigin(CloudProvider provider, OriginSettings settings, OriginCounters counters) {
    this.provider = provider;
    this.settings = settings;
    this.store = provider.connect(settings);
    this.calls = new OriginCalls(settings, counters, new CloudErrors(store));
    this.listings =
        new SortedListings(
            new Names(), settings.options().flag("unorderedListing"), SortedListings.WINDOW_NAMES);
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    return metadata(askHead(key, deadlineNanos));
  }

  private ResponseHead askHead(String key, long deadlineNanos) throws OriginException {
    return ask(what("HEAD", key), deadlineNanos, () -> head(store, key));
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
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxBytes", maxBytes);
    String what = what("GET", key) + " bytes 0+" + maxBytes;
    for (int attempt = 1; ; attempt++) {
      Body body =
          get(
              new Question(what, false),
              key,
              range(0, maxBytes),
              null,
              deadlineNanos,
              head -> head.rangeCheck(what).first(maxBytes, size -> metadata(head, size)));
      if (body != null) {
        return body;
      }
      ObjectMetadata metadata = head(key, deadlineNanos);
      if (metadata.size() == 0) {
        return new EmptyBody(metadata);
      }
      if (attempt == 2) { // The first time, an overwrite between the two requests explains it.
        throw new OriginException(
            Kind.BROKEN, what + ": refused, but HEAD says " + metadata.size() + " bytes");
      }
    }
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    Origin.requireRange(key, size, offset, length);
    String what = what("GET", key) + " bytes " + offset + "+" + length;
    return Objects.requireNonNull(
        get(
            new Question(what, true),
            key,
            range(offset, length),
            tag(identity.value()),
            deadlineNanos,
            head -> {
              ObjectMetadata metadata = metadata(head, size);
              RangeCheck check = head.rangeCheck(what);
              check.requireIdentity(identity, metadata.etag());
              return check.range(metadata, offset, length);
            }));
  }

  static String range(long offset, long length) {
    return "bytes=" + offset + "-" + (offset + length - 1);
  }

  /** Returns null when the question is not pinned and the object has no byte in the range. */
  @Nullable Body get(
      Question question,
      String key,
      String range,
      @Nullable String tag,
      long deadlineNanos,
      OriginCalls.HeadCheck<ResponseHead> check)
      throws OriginException {
    Callable<Optional<Download<ResponseHead>>> send =
        () -> {
          try {
            return Optional.of(store.get(key, range, tag));
          } catch (StoreRefusal e) {
            if (e.status() == StoreRefusal.RANGE_NOT_SATISFIABLE && !question.isPinned()) {
              return Optional.empty();
            }
            throw e;
          }
        };
    return calls.get(question, deadlineNanos, send, check);
  }

  <A> A ask(String what, long deadlineNanos, Callable<A> send) throws OriginException {
    return calls.ask(new Question(what, false), deadlineNanos, send);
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

  private ObjectMetadata metadata(ResponseHead head) {
    return metadata(head, Objects.requireNonNull(store.describe(head).size()));
  }

  private ObjectMetadata metadata(ResponseHead head, long size) {
    Description object = store.describe(head);
    String etag = CloudStore.etag(object.tag());
    Identity identity = settings.identityMode() == IdentityMode.NONE ? null : Identity.ofEtag(etag);
    Map<String, String> headers = new HashMap<>(object.headers());
    headers.remove(CloudWriter.WRITE_ID);
    return new ObjectMetadata(identity, size, head.epochMillis("last-modified"), etag, headers);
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
    what("LIST", prefix);
    var query = new NameSource.Query(prefix, delimiter, Objects.requireNonNullElse(startAfter, ""));
    return listings.page(query, maxKeys, deadlineNanos);
  }

  @Override
  public @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    Description object = store.describe(askHead(key, deadlineNanos));
    return identity.value().equals(CloudStore.etag(object.tag())) ? object.checksum() : null;
  }

  /** Writes have connections of their own, so that uploads cannot hold up fills. */
  @Override
  public synchronized OriginWriter writer() {
    if (writes == null) {
      OriginLimits usual = settings.limits();
      OriginLimits limits =
          usual
              .withMaxConcurrentRequests(CloudWriter.MAX_REQUESTS)
              .withTimeouts(usual.connectTimeout(), usual.firstByteTimeout(), WRITE_TIMEOUT);
      writes = provider.connect(settings.withLimits(limits));
    }
    return new CloudWriter(this, writes);
  }

  CloudStore store() {
    return store;
  }

  /**
   * Returns the method and the address of a request, for messages.
   *
   * @throws OriginException for a key that a server on the way could resolve to another folder
   */
  String what(String method, String key) throws OriginException {
    String what = method + " " + settings.location() + key;
    if (TRAVERSAL.matcher(key).find()) {
      throw OriginException.ofCaller(
          Kind.DENIED, what + ": a key must not have the part '..'", Duration.ZERO, null);
    }
    return what;
  }

  @Override
  public RetryBudget retries() {
    return calls.retries();
  }

  @Override
  public synchronized void close() {
    calls.close();
    store.close();
    if (writes != null) {
      writes.close();
    }
  }

  /** Both stores begin a listing at a name, not after it. */
  private final class Names implements NameSource {
    @Override
    public String what(Query query) {
      return "LIST " + settings.location() + query.prefix();
    }

    @Override
    public boolean canSeek() {
      return true;
    }

    @Override
    public Batch batch(Query query, String cursor, int maxKeys, long deadlineNanos)
        throws OriginException {
      String delimiter = query.delimiter().equals(ListPage.ANY_NAME) ? "" : query.delimiter();
      Batch batch =
          ask(
              what(query),
              deadlineNanos,
              () -> store.list(query.prefix(), delimiter, first(query), cursor, maxKeys));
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
