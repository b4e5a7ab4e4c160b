package io.blockring.origin.s3;

import io.blockring.client.metadata.Folder;
import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.ObjectChecksum.Algorithm;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.BucketOrigin;
import io.blockring.origin.remote.ConfirmedBody;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.OriginCalls;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.Range;
import io.blockring.origin.remote.RangeCheck;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.utils.DateUtils;

/**
 * A bucket, or the part of it below a prefix. This class makes S3's requests, {@link OriginCalls}
 * sends them, {@link S3Answers} checks who has answered, and {@link S3Refusal} says what a refusal
 * means.
 */
public final class S3Origin extends BucketOrigin {
  static final Map<String, String> WITH_CHECKSUMS = Map.of("x-amz-checksum-mode", "ENABLED");

  final String bucket;
  final S3Answers answers;
  final AtomicBoolean hasWarnedOfVersions = new AtomicBoolean();
  private final S3Identities identities;
  private volatile boolean isMinio;

  S3Origin(OriginSettings settings, OriginCounters counters) {
    super(settings, counters, isDirectoryBucket(settings.location().bucket()));
    this.bucket = settings.location().bucket();
    this.answers = new S3Answers(new S3Connection(settings), counters, new AtomicBoolean(), prefix);
    this.identities = new S3Identities(settings.identityMode());
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    ResponseHead head = head(key, Map.of(), Map.of(), deadlineNanos);
    Long size = head.number("content-length");
    if (size == null) {
      throw new OriginException(
          Kind.BROKEN, what("HEAD", key) + ": the answer has no Content-Length");
    }
    return identities.metadata(head, size);
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Body body = super.getFirst(key, maxBytes, deadlineNanos);
    return confirmed(body, key, body.metadata().identity(), deadlineNanos);
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    if (identity.kind() == Identity.Kind.FILE || identity.isContent()) {
      throw new IllegalArgumentException(identity + " is not of a bucket");
    }
    if (identity.kind() == Identity.Kind.VERSION_ID && identities.mode() == IdentityMode.ETAG) {
      String why = what("GET", key) + ": a volume with identity: etag does not read " + identity;
      throw new OriginException(Kind.CHANGED, why);
    }
    Body body = super.getRange(key, identity, size, offset, length, deadlineNanos);
    return confirmed(body, key, identity, deadlineNanos);
  }

  @Override
  protected Download<ResponseHead> get(String key, Range range, @Nullable Identity identity)
      throws IOException, OriginException {
    Map<String, String> headers = new HashMap<>(Map.of("range", range.header()));
    if (identity != null && identity.kind() == Identity.Kind.VERSION_ID) {
      return byVersion(key, headers, identity.value());
    }
    // If-Match takes no weak ETag; the answer is compared instead.
    if (identity != null && identity.kind() != Identity.Kind.WEAK) {
      headers.put("if-match", etagOf(identity));
    }
    return answers.get(prefix + key, Map.of(), headers);
  }

  /**
   * Any reader can name a version's id, so a deleted key must give no bytes. The bucket is first
   * asked for the current version, and the usual read costs no further request (ADR 0055).
   */
  private Download<ResponseHead> byVersion(String key, Map<String, String> headers, String id)
      throws IOException, OriginException {
    try {
      Download<ResponseHead> current = answers.get(prefix + key, Map.of(), headers);
      if (id.equals(current.head().header("x-amz-version-id"))) {
        return current;
      }
      current.close();
    } catch (S3Refusal e) {
      if (e.status() != StoreRefusal.RANGE_NOT_SATISFIABLE
          && !e.code.equals("InvalidObjectState")) {
        throw e;
      }
    }
    // The key has been overwritten, and its open files may read on.
    answers.counters().abandoned.increment();
    return answers.get(prefix + key, Map.of("versionId", id), headers);
  }

  @Override
  protected RangeCheck.Expected check(ResponseHead head, Range range, Identity identity, long size)
      throws OriginException {
    RangeCheck check = head.rangeCheck(range);
    switch (identity.kind()) {
      case VERSION_ID -> check.requireIdentity(identity, head.header("x-amz-version-id"));
      case ETAG, WRITE -> {
        String etag = S3Identities.etag(head);
        check.requireIdentity(new Identity(Identity.Kind.ETAG, etagOf(identity)), etag);
        if (!Identity.ofWrite(identities.writeId(head), etag).equals(identity)) {
          throw new OriginException(
              Kind.CHANGED, range + ": was written again with the ETag " + etag);
        }
      }
      case WEAK, FILE, CONTENT -> requireWeak(range.toString(), identity, head, check.objectSize());
    }
    return check.range(new ObjectMetadata(identity, size, 0, "", ""));
  }

  private static String etagOf(Identity identity) {
    int start = identity.kind() == Identity.Kind.WRITE ? identity.value().indexOf('"') : 0;
    return identity.value().substring(Math.max(0, start));
  }

  private Body confirmed(Body body, String key, @Nullable Identity identity, long deadlineNanos) {
    if (identity == null || identity.kind() != Identity.Kind.WEAK || body.length() == 0) {
      return body;
    }
    return new ConfirmedBody(body, _ -> requireUnchanged(key, identity, deadlineNanos));
  }

  private void requireUnchanged(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    String what = what("HEAD", key) + " after its last byte";
    Callable<ResponseHead> send = () -> answers.head(prefix + key, Map.of(), Map.of());
    ResponseHead head = calls.ask(new Question(what, true), deadlineNanos, send);
    requireWeak(what, identity, head, size(head));
  }

  /** Refuses the headers of a HEAD or GET unless they show this weak identity. */
  private static void requireWeak(String what, Identity asked, ResponseHead response, long size)
      throws OriginException {
    Identity given = S3Identities.weak(response, size);
    if (!given.equals(asked)) {
      throw new OriginException(Kind.CHANGED, "%s: was %s, is %s".formatted(what, asked, given));
    }
  }

  private static long size(ResponseHead head) {
    return Objects.requireNonNullElse(head.number("content-length"), -1L);
  }

  /**
   * Buckets of S3 Express have no order, no start-after, and only prefixes that end with a slash.
   */
  private static boolean isDirectoryBucket(String bucket) {
    return bucket.endsWith("--x-s3");
  }

  @Override
  protected Batch names(Query query, String delimiter, String cursor, int maxKeys)
      throws IOException, OriginException {
    String folder = query.prefix();
    String start = query.startAfter();
    Map<String, String> more = new HashMap<>(Map.of("list-type", "2"));
    if (!cursor.isEmpty()) {
      more.put("continuation-token", cursor);
    } else if (!start.isEmpty() && KeyOrder.UTF_8.compare(start, folder) >= 0) {
      // Older versions of MinIO list nothing after a name that sorts before the prefix.
      more.put("start-after", prefix + (query.isStartFolded() ? Folder.lastWith(start) : start));
    }
    String parent = folder.substring(0, folder.lastIndexOf('/') + 1);
    String asked = prefix + (isDirectoryBucket(bucket) ? parent : folder);
    S3Answers.Page page = answers.list(asked, delimiter, maxKeys, more);
    List<ListPage.Entry> entries = new ArrayList<>();
    for (Element object : page.root().all("Contents")) {
      String storageClass = object.text("StorageClass");
      String name = relative(page.name(object, "Key"), asked);
      entries.add(entry(name, object, storageClass.equals("STANDARD") ? "" : storageClass));
    }
    for (Element folded : page.root().all("CommonPrefixes")) {
      entries.add(new ListPage.Entry(relative(page.name(folded, "Prefix"), asked), true, 0, "", 0));
    }
    entries.removeIf(entry -> !entry.name().startsWith(folder));
    isMinio = S3Answers.isMinio(page.head());
    return new Batch(
        entries, page.isTruncated() ? page.root().text("NextContinuationToken") : null);
  }

  /**
   * Each drive of MinIO counts the keys {@code a-…} against a page that starts in {@code a/}, and
   * so leaves keys out. Then this lists the rest of {@code a/}, then {@code a0}, then what follows.
   */
  @Override
  protected Batch batch(Query query, String cursor, int maxKeys, long deadlineNanos)
      throws OriginException {
    String start = query.startAfter();
    int slash = start.startsWith(query.prefix()) ? start.indexOf('/', query.prefix().length()) : -1;
    boolean isAtRisk = slash >= 0 && "/".contains(query.delimiter());
    if (!isAtRisk || !isMinio) {
      Batch whole = super.batch(query, cursor, maxKeys, deadlineNanos);
      return isAtRisk && isMinio ? batch(query, cursor, maxKeys, deadlineNanos) : whole;
    }
    String name = start.substring(0, slash);
    Batch inside =
        query.delimiter().isEmpty() && !(prefix + name).endsWith("/") // MinIO refuses two slashes.
            ? batch(new Query(name + "/", "", start), "", maxKeys, deadlineNanos)
            : new Batch(new ArrayList<>(), null);
    if (inside.nextCursor() != null) {
      return inside;
    }
    String next = name + '0'; // This character follows the slash.
    var exact = batch(new Query(next, query.delimiter(), ""), "", 1, deadlineNanos).entries();
    Batch rest = batch(query.after(next), "", maxKeys, deadlineNanos);
    rest.entries().addAll(0, exact.stream().filter(entry -> entry.name().equals(next)).toList());
    rest.entries().addAll(0, inside.entries());
    return rest;
  }

  /** Returns a listed key without the volume's prefix. */
  String relative(String key, String asked) throws OriginException {
    if (!key.startsWith(asked)) {
      throw new OriginException(
          Kind.BROKEN, "LIST s3://%s: '%s' does not start with '%s'".formatted(bucket, key, asked));
    }
    return key.substring(prefix.length());
  }

  static ListPage.Entry entry(String name, Element object, String storageClass) {
    String size = object.text("Size");
    String time = object.text("LastModified");
    return new ListPage.Entry(
        name,
        false,
        size.isEmpty() ? 0 : Long.parseLong(size),
        S3Identities.quoted(object.text("ETag")),
        time.isEmpty() ? 0 : DateUtils.parseIso8601Date(time).toEpochMilli(),
        storageClass);
  }

  @Override
  public String md5(String key, long deadlineNanos) throws OriginException {
    return S3Identities.md5(head(key, Map.of(), Map.of(), deadlineNanos));
  }

  private ResponseHead head(
      String key, Map<String, String> query, Map<String, String> headers, long deadlineNanos)
      throws OriginException {
    return ask("HEAD", key, deadlineNanos, () -> answers.head(prefix + key, query, headers));
  }

  @Override
  public @Nullable ObjectChecksum checksum(String key, Identity identity, long deadlineNanos)
      throws OriginException {
    Map<String, String> query =
        identity.kind() == Identity.Kind.VERSION_ID
            ? Map.of("versionId", identity.value())
            : Map.of();
    ResponseHead head = head(key, query, WITH_CHECKSUMS, deadlineNanos);
    return identity.equals(identities.metadata(head, size(head)).identity()) ? ofWhole(head) : null;
  }

  /** A checksum of the parts' checksums says nothing about other parts. */
  private static @Nullable ObjectChecksum ofWhole(ResponseHead head) {
    for (Algorithm algorithm : Algorithm.values()) {
      String value = head.header(algorithm.header());
      // Stores that name no type end a composite checksum with a dash and the number of parts.
      boolean isComposite =
          head.header("x-amz-checksum-type").equals("COMPOSITE") || value.contains("-");
      if (!value.isEmpty() && !isComposite) {
        return new ObjectChecksum(algorithm, value);
      }
    }
    return null;
  }

  /** Returns the relay for clients' writes. */
  public S3Relay relay() {
    return new S3Relay(answers.connection());
  }

  @Override
  public OriginWriter writer() {
    return new S3Writer(this);
  }

  @Override
  public void close() {
    answers.connection().close();
  }

  @Override
  protected ObjectMetadata metadata(ResponseHead head, long size) {
    return identities.metadata(head, size);
  }

  @Override
  public String route() {
    return answers.connection().route;
  }

  /**
   * A refusal cures a wrong clock, because later requests are signed with the bucket's time. The
   * refusal of a HEAD has no code, so only its date can show this.
   */
  @Override
  public boolean isCured(OriginException e) {
    return e.kind() == Kind.DENIED
        && e.getCause() instanceof S3Refusal refusal
        && S3Connection.isSkewed(refusal.head, Clock.systemUTC());
  }
}
