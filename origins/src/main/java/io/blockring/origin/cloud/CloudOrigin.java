package io.blockring.origin.cloud;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.remote.BucketOrigin;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.Range;
import io.blockring.origin.remote.RangeCheck;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import io.blockring.wire.v1.CopySource;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A bucket in which a version's identity is its ETag, which listings show too. A subclass makes the
 * requests. Those for reads throw a {@link StoreRefusal} for an answer that is no success. The
 * store learns of an upload only by its parts. Safe for many threads.
 *
 * <p>Keys are relative to the volume. An object's headers have the names that S3 gives them, such
 * as {@code x-amz-meta-x}. A <i>tag</i> is the store's own name of a version, without quotes.
 */
public abstract class CloudOrigin extends BucketOrigin implements OriginWriter {
  /** The prefix of user metadata everywhere outside a store. */
  protected static final String USER = "x-amz-meta-";

  /** All stores keep these headers of an object, besides its user metadata. */
  public static final List<String> STANDARD =
      List.of(
          "cache-control",
          "content-disposition",
          "content-encoding",
          "content-language",
          "content-type");

  private static final Pattern ETAG = Pattern.compile("\"(\\w{1,64})-1\"");

  protected final HostNetwork network;
  protected final Http http;
  private final boolean hasIdentities;

  protected CloudOrigin(OriginSettings settings, OriginCounters counters, String caFile) {
    super(settings, counters, false);
    this.network = HostNetwork.of(settings, caFile);
    this.http = new Http(network, settings.limits());
    this.hasIdentities = settings.identityMode() != IdentityMode.NONE;
  }

  /**
   * What the headers of a HEAD or GET say.
   *
   * @param size of the whole object; null when the answer to a range does not say it
   */
  public record Description(
      String tag,
      @Nullable Long size,
      @Nullable ObjectChecksum checksum,
      Map<String, String> headers) {}

  /**
   * Returns the ETag that readers see for a tag. It looks like that of an upload in parts, because
   * some S3 clients take any other ETag for an MD5.
   */
  protected static String etag(String tag) {
    return "\"" + tag + "-1\"";
  }

  /**
   * Asks for the stored bytes of an object, without any decoding.
   *
   * @param range the value of the header Range; empty for a HEAD request
   */
  protected abstract Download<ResponseHead> get(String key, String range, @Nullable String etag)
      throws IOException, OriginException;

  protected abstract Description describe(ResponseHead head);

  /**
   * Returns one batch of names.
   *
   * @param delimiter empty for none
   * @param first the first name that the batch may have; empty for all
   * @param cursor empty for the first batch
   */
  protected abstract Batch namesFrom(
      String folder, String delimiter, String first, String cursor, int maxKeys) throws IOException;

  /** Returns what a writer has said about an object, by S3's names. */
  protected static Map<String, String> forReaders(
      ResponseHead head, String userPrefix, UnaryOperator<String> spelling) {
    Map<String, String> headers = head.headers(STANDARD::contains);
    for (String name : head.headers().keySet()) {
      if (name.startsWith(userPrefix)) {
        headers.put(USER + spelling.apply(name.substring(userPrefix.length())), head.header(name));
      }
    }
    return headers;
  }

  /** Sends a signed request. The answer to a write may take minutes. */
  protected Download<ResponseHead> exchange(
      String method, URI uri, Map<String, String> headers, Http.@Nullable Content content)
      throws IOException {
    return method.equals("GET") || method.equals("HEAD")
        ? http.send(method, uri, headers, null)
        : http.send(method, uri, headers, content, WRITE_TIMEOUT);
  }

  /** Returns a parameter that continues a query; nothing for an empty value. */
  protected static String parameter(String name, String value) {
    return value.isEmpty() ? "" : "&" + name + "=" + Http.encode(value);
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    ResponseHead head = ask("HEAD", key, deadlineNanos, () -> sendHead(key));
    return metadata(head, Objects.requireNonNull(describe(head).size()));
  }

  private ResponseHead sendHead(String key) throws IOException, OriginException {
    Download<ResponseHead> answer = get(key, "", null);
    answer.readAll(0);
    if (describe(answer.head()).size() == null) {
      throw StoreRefusal.foreign(answer.head());
    }
    return answer.head();
  }

  @Override
  protected RangeCheck.Expected check(ResponseHead head, Range range, Identity identity, long size)
      throws OriginException {
    ObjectMetadata metadata = metadata(head, size);
    RangeCheck check = head.rangeCheck(range);
    check.requireIdentity(identity, metadata.etag());
    return check.range(metadata);
  }

  @Override
  protected Download<ResponseHead> get(String key, Range range, @Nullable Identity identity)
      throws IOException, OriginException {
    return get(key, range.header(), identity == null ? null : identity.value());
  }

  /**
   * Returns the tag in an ETag.
   *
   * @throws OriginException of kind CHANGED when no version can have this ETag
   */
  protected static String tag(String etag) throws OriginException {
    Matcher parts = ETAG.matcher(etag);
    if (!parts.matches()) {
      throw new OriginException(Kind.CHANGED, etag + " is not an ETag of this store");
    }
    return parts.group(1);
  }

  @Override
  protected ObjectMetadata metadata(ResponseHead head, long size) {
    Description object = describe(head);
    String etag = etag(object.tag());
    Identity identity = hasIdentities ? Identity.ofEtag(etag) : null;
    Map<String, String> headers = new HashMap<>(object.headers());
    headers.remove(OriginWriter.WRITE_ID);
    headers.remove(OriginWriter.RECEIPTS);
    return new ObjectMetadata(identity, size, head.epochMillis("last-modified"), etag, headers);
  }

  @Override
  public @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    Description object = describe(ask("HEAD", key, deadlineNanos, () -> sendHead(key)));
    return identity.value().equals(etag(object.tag())) ? object.checksum() : null;
  }

  @Override
  public OriginWriter writer() {
    return this;
  }

  @Override
  public boolean hasUniqueEtags() {
    return true;
  }

  @Override
  public boolean takesHeadersLast() {
    return true;
  }

  @Override
  public Upload begin(String key, Map<String, String> headers, boolean hasCrcs) {
    return new Upload(key, newId(), hasCrcs);
  }

  /** Returns 32 hex digits for an upload or a part, so that two writers' parts never mix. */
  protected static String newId() {
    return UUID.randomUUID().toString().replace("-", "");
  }

  /** Checks an id that has come back from a mount, because it becomes a part of a name. */
  protected static String id(String given) {
    String id = given.replace("\"", "");
    if (!id.matches("[0-9a-f]{32}")) {
      throw unsent("'" + id + "' is no upload or part of this store", Kind.NOT_FOUND);
    }
    return id;
  }

  /** Returns the refusal of a request that must not reach the store. */
  protected static StoreRefusal unsent(String why, Kind kind) {
    return new StoreRefusal(new ResponseHead(400, Map.of()), why, kind);
  }

  /** The bytes pass this node: Google copies no range, and Azure only from a signed address. */
  @Override
  public String copyPart(
      Upload upload, int number, CopySource source, long length, Runnable onProgress)
      throws OriginException {
    String key = source.getKey();
    String etag = source.getEtag();
    String range = "bytes=" + source.getOffset() + "-" + (source.getOffset() + length - 1);
    try (Download<ResponseHead> answer = once("GET", key, true, () -> get(key, range, etag))) {
      if (!describe(answer.head()).tag().equals(tag(etag))
          || !answer.head().header("content-range").startsWith(range.replace('=', ' ') + "/")) {
        throw new OriginException(
            Kind.CHANGED, what("GET", key) + ": the answer is not " + range + " of " + etag);
      }
      InputStream reported =
          new FilterInputStream(answer.stream()) {
            @Override
            public int read(byte[] target, int offset, int count) throws IOException {
              onProgress.run();
              return super.read(target, offset, count);
            }
          };
      return putPart(upload, number, new Bytes(reported, length, null));
    }
  }

  @Override
  public @Nullable Stored current(String key) throws OriginException {
    Description object = ifExists(() -> once("HEAD", key, false, () -> describe(sendHead(key))));
    return object == null ? null : new Stored(etag(object.tag()), "", object.headers());
  }

  @Override
  public Map<String, String> properties(String key) throws OriginException {
    Description object = ifExists(() -> once("HEAD", key, false, () -> describe(sendHead(key))));
    return object == null ? Map.of() : object.headers();
  }

  @Override
  public void close() {
    http.close();
  }

  @Override
  public String what(String method, String key) throws OriginException {
    inside(key.replace('\\', '/')); // Azure takes a backslash for a slash.
    return super.what(method, key);
  }

  /** Both stores begin a listing at a name, not after it. */
  @Override
  protected Batch names(Query query, String delimiter, String cursor, int maxKeys)
      throws IOException {
    String first = query.startAfter();
    if (query.isStartFolded()) {
      int last = first.length() - 1;
      first = first.substring(0, last) + (char) (first.charAt(last) + 1);
    }
    return namesFrom(query.prefix(), delimiter, first, cursor, maxKeys);
  }
}
