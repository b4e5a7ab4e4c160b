package io.blockring.node.serve.s3;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.Digest;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.ListPage;
import io.blockring.client.peer.WireText;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.Volume;
import io.blockring.node.write.CacheOnWrite;
import io.blockring.node.write.FolderRights;
import io.blockring.node.write.FolderRights.Act;
import io.blockring.node.write.Uploads;
import io.blockring.node.write.WriteMarks;
import io.blockring.node.write.WriteProgress;
import io.blockring.node.write.Writes;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.s3.S3Origin;
import io.blockring.origin.s3.S3Relay;
import io.blockring.wire.v1.OwnLease;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.UploadName;
import io.blockring.wire.v1.WriteMark.Outcome;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One write: checks its keys against the writer's paths and the folders' owners, marks them, sends
 * the request with the bucket's names, and returns the bucket's answer with the volume's names.
 */
final class Write {
  private static final String COPY_SOURCE = "x-amz-copy-source";
  private static final String EMPTY_ETAG = "\"d41d8cd98f00b204e9800998ecf8427e\"";
  private static final int MAX_DELETED_KEYS = 1_000;

  /** The limit for one DeleteObjects. An escaped character takes up to six times its memory. */
  private static final int MAX_ESCAPED = 20_000;

  private static final Duration HEAD_DEADLINE = Duration.ofSeconds(10);

  private static final Pattern SOURCE = Pattern.compile("([^?]+)(?:\\?versionId=([^&]+))?");

  private final Writes writes;
  private final Volume volume;
  private final S3Request request;
  private final ApiKey writer;
  private final WriteEntries entries;
  private final WriteOperation operation;
  private final Map<String, String> query;
  private final Map<String, String> headers;

  /** The id that the object gets as a part of its identity; empty when this write gives none. */
  private final String writeId;

  /** The keys whose current version this write may change. */
  private final List<String> changed = new ArrayList<>();

  /** The missing markers that a DeleteObjects reports as deleted, and keeps from the bucket. */
  private final List<String> spared = new ArrayList<>();

  /** Whether the query or a DeleteObjects names a version. */
  private boolean namesVersions;

  /** Whether a DeleteObjects has a condition. */
  private boolean namesEtags;

  private volatile boolean isDropped;

  /** Sends the blocks of the body to their owners. */
  private Uploads.@Nullable Body blocks;

  /**
   * @throws S3Exception when the head of the request is reason enough to refuse it
   */
  Write(Writes writes, Volume volume, S3Request request, ApiKey writer, WriteEntries entries)
      throws S3Exception {
    this.entries = entries;
    this.writes = writes;
    this.volume = volume;
    this.request = request;
    this.writer = writer;
    this.operation = WriteOperation.of(request);
    this.query = WriteOperation.query(request);
    this.headers = WriteOperation.headers(request);
    this.namesVersions = query.containsKey("versionId");
    switch (operation) {
      case PUT_OBJECT, DELETE_OBJECT, COMPLETE_UPLOAD, PUT_TAGS, DELETE_TAGS ->
          changed.add(allowed(volume.name(), request.key()));
      case CREATE_UPLOAD, UPLOAD_PART, ABORT_UPLOAD, LIST_PARTS ->
          allowed(volume.name(), request.key());
      case LIST_UPLOADS -> {
        query.put(
            "prefix", volume.inBucket(allowed(volume.name(), query.getOrDefault("prefix", ""))));
        query.computeIfPresent(
            "key-marker", (_, key) -> key.isEmpty() ? null : volume.inBucket(key));
      }
      case DELETE_OBJECTS -> {} // The keys are in the body.
    }
    for (String id : List.of("uploadId", "versionId")) {
      withoutDotSegment(id, query.getOrDefault(id, ""));
    }
    if (!writer.mayChange()) { // Some stores turn the underscores of a name into hyphens.
      headers.keySet().removeIf(name -> name.replace('_', '-').equals(FolderOwner.METADATA));
    }
    String source = headers.get(COPY_SOURCE);
    if (source != null) {
      headers.put(COPY_SOURCE, sourceInBucket(source));
    }
    // A copy that keeps its source's metadata also keeps the id, which belongs to those bytes.
    boolean keepsMetadata =
        source != null && headers.getOrDefault("x-amz-metadata-directive", "COPY").equals("COPY");
    boolean setsMetadata =
        operation == WriteOperation.CREATE_UPLOAD
            || (operation == WriteOperation.PUT_OBJECT && !keepsMetadata);
    boolean hasId = setsMetadata && volume.settings().identity() == IdentityMode.AUTO;
    this.writeId = hasId ? S3Relay.newWriteId() : "";
    headers.compute(OriginWriter.WRITE_ID, (_, _) -> hasId ? writeId : null);
  }

  /** Returns the headers with the body's checksums. Those of a completion describe the object. */
  Map<String, String> checksums() {
    return operation == WriteOperation.COMPLETE_UPLOAD ? Map.of() : Map.copyOf(headers);
  }

  /** Returns the bucket's answer, which the writer has got. */
  WriteResult run(CheckedBody body, S3Reply reply, WriteProgress progress)
      throws S3Exception, IOException {
    progress.carries(request.isUpload() ? body.length() : 0);
    progress.awaits(ReadCause.SAVE_BUCKET);
    byte[] document = request.isUpload() ? new byte[0] : body.next(Integer.MAX_VALUE);
    if (operation == WriteOperation.DELETE_OBJECTS) {
      document = deletionInBucket(document);
    }
    if (remakesOwnedFolder(body)) {
      requireRights(Act.CREATE);
      body.next(CheckedBody.PIECE_BYTES);
      return unchanged(new WriteResult(200, Map.of("etag", EMPTY_ETAG), Element.NONE), reply);
    }
    boolean isFree = mayOnlyCreate(request.key());
    requireRights(act());
    requireConditionsHonoured();
    if (isFree && operation == WriteOperation.DELETE_OBJECT) {
      return unchanged(new WriteResult(204, Map.of(), Element.NONE), reply);
    } else if (operation == WriteOperation.DELETE_OBJECTS && spared.size() == changed.size()) {
      Element none = new Element("DeleteResult", "", List.of());
      return unchanged(new WriteResult(200, Map.of(), none).withDeleted(spared), reply);
    }
    boolean addsCondition =
        isFree
            && operation == WriteOperation.PUT_OBJECT
            && honours(new OriginWriter.Conditional(OriginWriter.Operation.PUT, false))
            && headers.put("if-none-match", "*") == null;
    boolean isCached = volume.settings().cacheOnWrite();
    if (isCached && request.isUpload()) {
      long offset =
          operation == WriteOperation.UPLOAD_PART
              ? writes.uploads().guessOffset(upload(), partNumber(), body.length())
              : 0;
      var holder = new Permits.Holder(writer.name(), "the S3 port");
      blocks = writes.uploads().begin(volume.info(), request.key(), offset, body.length(), holder);
    }
    try {
      WriteResult answer = send(body, document, progress, reply);
      if (addsCondition && (answer.status() == 409 || answer.status() == 412)) {
        throw unavailable("Nothing was written: another writer has just made this folder");
      }
      String code = answer.document().text("Code");
      if (S3Relay.isOfCredentials(code)) {
        throw unavailable("Nothing was written: the bucket refuses the node's key with " + code);
      }
      if (isCached && answer.isSuccess()) {
        cache(answer, document);
      }
      answer.withDeleted(spared).passOn(volume, request, reply);
      return answer;
    } finally {
      if (blocks != null) {
        writes.cache().release(blocks);
      }
    }
  }

  private WriteResult unchanged(WriteResult answer, S3Reply reply) throws IOException {
    entries.answer = answer;
    answer.passOn(volume, request, reply);
    return answer;
  }

  private boolean mayOnlyCreate(String key) throws S3Exception {
    try {
      return writes.rights().mayOnlyCreate(writer, volume, key);
    } catch (IOException e) {
      throw notDone(e);
    }
  }

  /** Tools such as PyArrow put the markers above a file again, which would drop the owner. */
  private boolean remakesOwnedFolder(CheckedBody body) throws S3Exception {
    try {
      return operation == WriteOperation.PUT_OBJECT
          && body.length() == 0
          && Stream.of(COPY_SOURCE, "if-match", "if-none-match", FolderOwner.METADATA)
              .noneMatch(headers::containsKey)
          && writes.rights().holdsOwner(volume, request.key());
    } catch (IOException e) {
      throw notDone(e);
    }
  }

  /** Returns null for a request that changes nothing. */
  private @Nullable Act act() {
    return switch (operation) {
      case PUT_OBJECT, PUT_TAGS, DELETE_TAGS ->
          headers.containsKey(COPY_SOURCE) ? Act.COPY : Act.REPLACE;
      case DELETE_OBJECT, DELETE_OBJECTS, ABORT_UPLOAD -> namesVersions ? Act.COPY : Act.REMOVE;
      case CREATE_UPLOAD, UPLOAD_PART, COMPLETE_UPLOAD -> Act.COPY;
      case LIST_PARTS, LIST_UPLOADS -> null;
    };
  }

  private void requireRights(@Nullable Act act) throws S3Exception {
    if (act == null) {
      return;
    }
    try {
      for (String key : changed.isEmpty() ? List.of(request.key()) : changed) {
        writes.rights().require(writer, volume, key, act);
      }
    } catch (FolderRights.DeniedException e) {
      throw S3Exception.denied(e.getMessage());
    } catch (IOException e) {
      throw notDone(e);
    }
  }

  /** A writer can hold its last byte back until the folder is somebody else's. */
  private void beforeLastPiece(WriteMarks.Mark mark) throws S3Exception {
    requireRights(act());
    try {
      mark.renew();
    } catch (IOException e) {
      throw notDone(e);
    }
  }

  /** A client that relies on a condition must not get a success from a store that ignores it. */
  private void requireConditionsHonoured() throws S3Exception {
    OriginWriter.Operation asked =
        switch (operation) {
          case PUT_OBJECT ->
              headers.containsKey(COPY_SOURCE)
                  ? OriginWriter.Operation.COPY
                  : OriginWriter.Operation.PUT;
          case COMPLETE_UPLOAD -> OriginWriter.Operation.COMPLETE;
          case DELETE_OBJECT, DELETE_OBJECTS -> OriginWriter.Operation.DELETE;
          case PUT_TAGS,
              DELETE_TAGS,
              CREATE_UPLOAD,
              UPLOAD_PART,
              ABORT_UPLOAD,
              LIST_PARTS,
              LIST_UPLOADS ->
              null;
        };
    if (asked != null && (headers.containsKey("if-match") || namesEtags)) {
      requireHonoured(new OriginWriter.Conditional(asked, true), "If-Match");
    }
    if (asked != null && headers.containsKey("if-none-match")) {
      requireHonoured(new OriginWriter.Conditional(asked, false), "If-None-Match");
    }
  }

  private void requireHonoured(OriginWriter.Conditional conditional, String header)
      throws S3Exception {
    if (!honours(conditional)) {
      throw new S3Exception(
          S3Code.NOT_IMPLEMENTED,
          "Nothing was written: the store of volume %s does not honour %s on this request"
              .formatted(volume.name(), header));
    }
  }

  private boolean honours(OriginWriter.Conditional conditional) throws S3Exception {
    try {
      return writes.honours(volume, conditional, changed.getFirst());
    } catch (OriginException e) {
      throw e.kind() == OriginException.Kind.DENIED && !e.isOfCredentials()
          ? S3Exception.denied(e.getMessage())
          : notDone(e);
    }
  }

  /**
   * Passes the bucket's keep-alive on. A client takes the status of a copy or a completion for no
   * success, because the document may still be an error.
   */
  private void keepAlive(S3Relay.Response head, S3Reply reply) {
    if (head.status() == 200
        && (operation == WriteOperation.COMPLETE_UPLOAD || headers.containsKey(COPY_SOURCE))) {
      new WriteResult(head.status(), head.headers(), Element.NONE).begin(reply);
      reply.keepAlive();
    }
  }

  private WriteResult send(CheckedBody body, byte[] document, WriteProgress progress, S3Reply reply)
      throws S3Exception {
    progress.awaits(ReadCause.SAVE_NODES);
    WriteMarks.Mark mark = mark();
    progress.awaits(ReadCause.SAVE_BUCKET);

    RelayedBody upload =
        request.isUpload()
            ? new RelayedBody(body, () -> beforeLastPiece(mark), blocks, progress)
            : null;
    try {
      long length = upload != null ? upload.prepare(headers) : document.length;
      InputStream bytes = upload != null ? upload : new ByteArrayInputStream(document);
      String key = operation.isOfBucket() ? "" : volume.inBucket(request.key());
      var sent = new S3Relay.Request(request.method(), key, query, headers, bytes, length);
      S3Origin bucket = Objects.requireNonNull(volume.origin().unwrap(S3Origin.class));
      WriteResult answer =
          ScopedValue.where(OriginWriter.IS_WANTED, () -> isWanted(reply))
              .call(
                  () -> WriteResult.of(bucket.relay().send(sent, head -> keepAlive(head, reply))));
      progress.awaits(ReadCause.SAVE_NODES);
      if (answer.isFinal()) {
        entries.answer = answer;
        end(mark, answer, body.length());
      }
      return answer;
    } catch (IOException e) {
      if (isDropped || e instanceof ConnectException || (upload != null && !upload.isReleased)) {
        mark.cancel();
        S3Exception refusal = upload == null ? null : upload.refusal();
        throw refusal != null ? refusal : cutOff(e);
      }
      throw unavailable("The bucket's answer was lost, so the write may have happened: " + e);
    }
  }

  /** A client that has given up goes on through another node, and this write could undo that. */
  private boolean isWanted(S3Reply reply) {
    isDropped = reply.connection().hasClientLeft();
    return !isDropped;
  }

  /** Tells the metadata cache what the write has left, so that an outage finds that known. */
  private void end(WriteMarks.Mark mark, WriteResult answer, long size) throws S3Exception {
    Outcome outcome = answer.isSuccess() ? outcome(answer) : Outcome.QUESTIONED;
    boolean isPlainPut =
        operation == WriteOperation.PUT_OBJECT && !headers.containsKey(COPY_SOURCE);
    String etag = "\"" + answer.etag() + "\"";
    ListPage.Entry written =
        outcome == Outcome.WRITTEN && isPlainPut && !answer.etag().isEmpty()
            ? Writes.entry(size, etag, writeId)
            : null;
    try {
      long stored = writes.end(mark, volume, changed, outcome, written);
      entries.size = outcome == Outcome.WRITTEN ? stored : -1;
    } catch (IOException e) {
      if (answer.isSuccess()) {
        throw unavailable(
            "The write has happened, but readers may not see it yet: " + e.getMessage());
      }
      mark.cancel();
    }
  }

  private Outcome outcome(WriteResult success) {
    boolean hasErrors = !success.document().all("Error").isEmpty();
    return switch (operation) {
      case PUT_OBJECT, COMPLETE_UPLOAD -> Outcome.WRITTEN;
      // The deletion of one version may uncover another.
      case DELETE_OBJECT, DELETE_OBJECTS ->
          hasErrors || namesVersions || !spared.isEmpty() ? Outcome.UNKNOWN : Outcome.DELETED;
      case PUT_TAGS, DELETE_TAGS -> Outcome.QUESTIONED;
      case CREATE_UPLOAD, UPLOAD_PART, ABORT_UPLOAD, LIST_PARTS, LIST_UPLOADS -> Outcome.KEPT;
    };
  }

  /**
   * Some buckets answer 412 in the middle of a body and close the connection, which loses that
   * answer. A 503 would make the client send its body again and again.
   */
  private S3Exception cutOff(IOException cause) {
    String wanted = headers.getOrDefault("if-match", "*").replace("\"", "");
    boolean mustBeNew = "*".equals(headers.get("if-none-match"));
    if (operation != WriteOperation.PUT_OBJECT || (!mustBeNew && wanted.equals("*"))) {
      return notDone(cause);
    }
    try {
      long deadlineNanos = System.nanoTime() + HEAD_DEADLINE.toNanos();
      String etag = volume.origin().head(request.key(), deadlineNanos).etag();
      return mustBeNew || !wanted.equals(etag.replace("\"", ""))
          ? new S3Exception(S3Code.PRECONDITION_FAILED, "The key exists with the ETag " + etag)
          : notDone(cause);
    } catch (OriginException e) {
      return notDone(cause);
    }
  }

  private WriteMarks.Mark mark() throws S3Exception {
    try {
      boolean mayDelete =
          operation == WriteOperation.DELETE_OBJECT || operation == WriteOperation.DELETE_OBJECTS;
      return writes.begin(volume, changed, mayDelete, OwnLease.getDefaultInstance());
    } catch (IOException e) {
      throw notDone(e);
    } catch (IllegalArgumentException e) {
      throw new S3Exception(S3Code.INVALID_ARGUMENT, String.valueOf(e.getMessage()));
    }
  }

  private void cache(WriteResult answer, byte[] document) {
    switch (operation) {
      case PUT_OBJECT -> writes.cache().put(written(answer, writeId), blocks);
      case CREATE_UPLOAD -> {
        String id = answer.document().text("UploadId");
        writes.uploads().created(Uploads.name(volume.info(), request.key(), id), writeId);
      }
      case COMPLETE_UPLOAD -> {
        var written = written(answer, writes.uploads().writeId(upload()));
        writes.cache().complete(written, upload(), parts(document, answer.etag()), List.of(), null);
      }
      case UPLOAD_PART -> {
        if (blocks != null) {
          blocks.becomePart(upload(), partNumber(), answer.etag());
        }
      }
      case ABORT_UPLOAD -> writes.cache().abort(volume.info(), upload(), null);
      case DELETE_OBJECT, DELETE_OBJECTS, LIST_PARTS, LIST_UPLOADS, PUT_TAGS, DELETE_TAGS -> {}
    }
  }

  private CacheOnWrite.Written written(WriteResult answer, String id) {
    return new CacheOnWrite.Written(
        volume.info(), request.key(), answer.etag(), answer.versionId(), id, true);
  }

  private int partNumber() {
    return number(request.parameterOr("partNumber", ""));
  }

  /** Returns 0 for what the bucket will refuse. */
  private static int number(String text) {
    return text.matches("\\d{1,5}") ? Integer.parseInt(text) : 0;
  }

  private UploadName upload() {
    return Uploads.name(volume.info(), request.key(), request.parameterOr("uploadId", ""));
  }

  /**
   * Returns the parts that the client listed, if the object's ETag proves that the bucket joined
   * these parts in this order; else none. Some buckets sort the list, or ignore its ETags.
   */
  private List<CacheOnWrite.Listed> parts(byte[] document, String etagOfObject) {
    List<CacheOnWrite.Listed> parts = new ArrayList<>();
    MessageDigest md5 = Digest.algorithm("MD5");
    for (Element part : Xml.parse(document).all("Part")) {
      String etag = part.text("ETag").replace("\"", "");
      if (!etag.matches("\\p{XDigit}{32}")) {
        return List.of();
      }
      md5.update(HexFormat.of().parseHex(etag));
      parts.add(new CacheOnWrite.Listed(number(part.text("PartNumber")), etag));
    }
    String expected = HexFormat.of().formatHex(md5.digest()) + "-" + parts.size();
    return expected.equals(etagOfObject) ? parts : List.of();
  }

  /** Writes the document anew, so that the bucket's parser finds only keys that were checked. */
  private byte[] deletionInBucket(byte[] document) throws S3Exception {
    Element root = Xml.parse(document);
    List<Element> objects = root.all("Object");
    if (objects.isEmpty() || objects.size() > MAX_DELETED_KEYS) {
      throw new S3Exception(
          S3Code.MALFORMED_XML,
          "DeleteObjects takes well-formed XML with 1 to %d objects; found %d"
              .formatted(MAX_DELETED_KEYS, objects.size()));
    }
    entries.keys = objects.stream().map(object -> object.text("Key")).toList();
    long escaped =
        objects.stream()
            .flatMap(object -> object.children().stream())
            .flatMapToInt(field -> field.text().chars())
            .filter(c -> "&<>\"\r\n\t".indexOf(c) >= 0)
            .count();
    if (escaped > MAX_ESCAPED) {
      throw new S3Exception(
          S3Code.MALFORMED_XML,
          "The objects have %d characters that XML escapes, the limit is %d"
              .formatted(escaped, MAX_ESCAPED));
    }
    Xml xml = Xml.ofS3("Delete");
    for (Element object : objects) {
      String key = object.text("Key");
      if (key.isEmpty()
          || key.length() > S3Request.MAX_KEY_BYTES
          || Xml.firstUnwritable(key) >= 0) {
        throw new S3Exception(
            S3Code.MALFORMED_XML,
            "The key of object %d is not 1 to %d characters of XML 1.0"
                .formatted(changed.size() + 1, S3Request.MAX_KEY_BYTES));
      }
      changed.add(allowed(volume.name(), key));
      namesVersions |= !object.all("VersionId").isEmpty();
      namesEtags |= !object.all("ETag").isEmpty();
      if (mayOnlyCreate(key)) {
        spared.add(volume.inBucket(key));
        continue;
      }
      xml.open("Object").element("Key", volume.inBucket(key));
      for (String field : List.of("VersionId", "ETag", "LastModifiedTime", "Size")) {
        for (Element given : object.all(field)) {
          xml.element(field, withoutDotSegment(field, given.text()));
        }
      }
      xml.close();
    }
    byte[] rewritten =
        xml.element("Quiet", Boolean.parseBoolean(root.text("Quiet").strip())).toBytes();
    headers.keySet().removeIf(name -> name.contains("-checksum-"));
    headers.put(
        "content-md5",
        Base64.getEncoder().encodeToString(Digest.algorithm("MD5").digest(rewritten)));
    return rewritten;
  }

  private String sourceInBucket(String source) throws S3Exception {
    Matcher given = SOURCE.matcher(source);
    String[] path =
        PercentCoding.decodeQuery(given.matches() ? given.group(1) : "")
            .replaceFirst("^/", "")
            .split("/", 2);
    if (path.length < 2 || path[1].isEmpty()) {
      throw S3Exception.argument(
          COPY_SOURCE, source, "A copy source is BUCKET/KEY, optionally with ?versionId=ID");
    }
    String name = writes.volumeName(path[0], writer);
    String key = allowed(name, path[1]);
    Volume from = writes.volume(name);
    if (from == null) {
      throw new S3Exception(
          S3Code.NO_SUCH_BUCKET, "No volume of a bucket is called '" + path[0] + "'");
    }
    if (!from.sharesStore(volume)) {
      throw new S3Exception(
          S3Code.NOT_IMPLEMENTED,
          "Volumes %s and %s have different endpoints: download the object and upload it"
              .formatted(from.name(), volume.name()));
    }
    String version =
        given.group(2) == null
            ? ""
            : currentVersion(from, key, PercentCoding.decodePath(given.group(2)));
    return from.location().bucket() + "/" + PercentCoding.encodeKey(from.inBucket(key)) + version;
  }

  /** Returns the query that names a source's version, if a GET would serve that version too. */
  private String currentVersion(Volume from, String key, String wanted) throws S3Exception {
    withoutDotSegment("versionId", wanted);
    OpenObject current;
    try {
      ReadScope scope = ReadScope.of(TrafficClass.READ, HEAD_DEADLINE);
      current = writes.namespace().openAnew(from.info(), key, scope);
    } catch (ReadException e) {
      throw S3Exception.of(e, request);
    }
    ObjectHandler.requireVersion(wanted, current);
    // In the bucket, the id "null" may belong to an old version.
    return current.versionId().isEmpty() ? "" : "?versionId=" + WireText.escapeKey(wanted);
  }

  /** Returns the key if the writer's paths have it. */
  private String allowed(String bucket, String key) throws S3Exception {
    String path = "/" + bucket + "/" + withoutDotSegment("Key", key);
    if (!writer.mayRead(path)) {
      throw S3Exception.denied(writer.whyNot(path));
    }
    return key;
  }

  /** Stores on file systems make paths of keys and of ids. */
  private static String withoutDotSegment(String name, String value) throws S3Exception {
    if (Writes.hasDotSegment(value)) {
      throw S3Exception.argument(
          name, value, name + " has a segment . or .., which some stores resolve to another key");
    }
    return value;
  }

  /** No retry helps if the bucket's policy hides the marker that names a folder's owner. */
  private S3Exception notDone(Exception cause) {
    String message = "Nothing was written: " + cause.getMessage();
    try {
      if (cause.getCause() instanceof ReadException read
          && read.kind() == ReadException.Kind.DENIED
          && !volume.health().refusesCredentials()) {
        return S3Exception.denied(message);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return unavailable(message);
  }

  private static S3Exception unavailable(String message) {
    return new S3Exception(S3Code.SERVICE_UNAVAILABLE, message).retryAfter(Duration.ofSeconds(1));
  }
}
