package io.blockring.origin.s3;

import io.blockring.client.names.Crcs;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * Writes to a bucket through its {@link S3Relay}. The SDK's own calls would read a body twice, or
 * hash it for the signature.
 */
record S3Writer(S3Relay relay, String bucket, String prefix, Runnable onProgress)
    implements OriginWriter {
  /** The completion needs the checksum of each part, so that follows the part's ETag after this. */
  private static final String PART_CRC = ";crc32c=";

  private static final Set<String> DAMAGED = Set.of("BadDigest", "XAmzContentChecksumMismatch");
  private static final int NOT_FOUND = 404;
  private static final int NOT_ALLOWED = 405;
  private static final int CONFLICT = 409;
  private static final int PRECONDITION_FAILED = 412;
  private static final int NOT_IMPLEMENTED = 501;

  private static final String COPY_SOURCE = "x-amz-copy-source";
  private static final String NO_OBJECTS_ETAG = "\"" + "0".repeat(32) + "\"";
  private static final Set<String> UPLOAD_LOST = Set.of("NoSuchUpload", "InvalidPart");

  /** The probes whose keys differ only in their last word run one after the other. */
  private static final Pattern PROBE_SERIES =
      Pattern.compile("(.*" + Pattern.quote(Origin.PROBE_KEY) + "-\\w+-)\\w+");

  @Override
  public Stored put(
      String key,
      String writeId,
      Map<String, String> headers,
      @Nullable String expectedEtag,
      Bytes bytes)
      throws OriginException {
    Call call = new Call("PUT", key).headers(headers, writeId).expect(expectedEtag).send(bytes);
    // A store without ETags can still hold copies.
    return expectedEtag == null ? call.stored(call.answer.header("etag")) : call.stored();
  }

  @Override
  public Upload begin(String key, String writeId, Map<String, String> headers, boolean hasCrcs)
      throws OriginException {
    Call call = new Call("POST", key).query("uploads", "").headers(headers, writeId);
    if (hasCrcs) {
      call.header("x-amz-checksum-algorithm", "CRC32C")
          .header("x-amz-checksum-type", "FULL_OBJECT");
    }
    return new Upload(key, call.send().required("UploadId"), hasCrcs);
  }

  @Override
  public String putPart(Upload upload, int number, Bytes bytes) throws OriginException {
    String etag = part(upload, number).send(bytes).stored().etag();
    ObjectChecksum sum = bytes.checksum();
    return upload.hasCrcs() && sum != null ? etag + PART_CRC + sum.value() : etag;
  }

  @Override
  public String copyPart(
      Upload upload, int number, String sourceKey, String sourceEtag, long offset, long length)
      throws OriginException {
    return part(upload, number)
        .header(COPY_SOURCE, source(sourceKey))
        .header(COPY_SOURCE + "-if-match", sourceEtag)
        .header(COPY_SOURCE + "-range", "bytes=" + offset + "-" + (offset + length - 1))
        .sendCopy()
        .stored()
        .etag();
  }

  private Call part(Upload upload, int number) {
    return new Call("PUT", upload.key())
        .query("uploadId", upload.id())
        .query("partNumber", Integer.toString(number));
  }

  private String source(String key) {
    return SdkHttpUtils.urlEncodeIgnoreSlashes(bucket + "/" + prefix + key);
  }

  @Override
  public Stored complete(
      Upload upload,
      List<String> partEtags,
      @Nullable String expectedEtag,
      String writeId,
      Map<String, String> headers)
      throws OriginException {
    StringBuilder parts = new StringBuilder("<CompleteMultipartUpload>");
    for (int i = 0; i < partEtags.size(); i++) {
      String[] part =
          partEtags.get(i).replace("&", "&amp;").replace("<", "&lt;").split(PART_CRC, 2);
      String crc = part.length == 1 ? "" : "<ChecksumCRC32C>" + part[1] + "</ChecksumCRC32C>";
      parts.append(
          "<Part><PartNumber>%s</PartNumber><ETag>%s</ETag>%s</Part>"
              .formatted(i + 1, part[0], crc));
    }
    return new Call("POST", upload.key())
        .query("uploadId", upload.id())
        .header("content-type", "application/xml")
        .expect(expectedEtag)
        .send(parts + "</CompleteMultipartUpload>")
        .stored();
  }

  @Override
  public void abort(Upload upload) throws OriginException {
    new Call("DELETE", upload.key()).query("uploadId", upload.id()).mayMiss().send();
  }

  @Override
  public List<Upload> uploads(String key) throws OriginException {
    return uploadsFrom(key).stream().filter(upload -> upload.key().equals(key)).toList();
  }

  /** Returns the open uploads whose keys begin with this text. */
  private List<Upload> uploadsFrom(String key) throws OriginException {
    Call list = new Call("GET", null).query("uploads", "").query("prefix", prefix + key).send();
    return list.document.all("Upload").stream()
        .filter(one -> one.text("Key").startsWith(prefix + key))
        .map(
            up -> new Upload(up.text("Key").substring(prefix.length()), up.text("UploadId"), false))
        .toList();
  }

  @Override
  public void delete(String key, @Nullable String expectedEtag) throws OriginException {
    new Call("DELETE", key).mayMiss().expect(expectedEtag).send();
  }

  @Override
  public @Nullable Stored current(String key) throws OriginException {
    Call head = new Call("HEAD", key).mayMiss().send();
    // Some stores give the marker of a folder no ETag.
    return head.answer.status() == NOT_FOUND ? null : head.stored(head.answer.header("etag"));
  }

  @Override
  public Map<String, String> properties(String key) throws OriginException {
    Call head = new Call("HEAD", key).mayMiss().send();
    if (head.answer.status() == NOT_FOUND) {
      return Map.of();
    }
    Map<String, String> kept = relay.connection.storage.keptOf(head.answer.headers());
    if (!head.answer.headers().getOrDefault("x-amz-tagging-count", "0").equals("0")) {
      Element tags = new Call("GET", key).query("tagging", "").mayMiss().send().document;
      for (Element tag : tags.first("TagSet").all("Tag")) {
        String pair =
            SdkHttpUtils.urlEncode(tag.text("Key"))
                + "="
                + SdkHttpUtils.urlEncode(tag.text("Value"));
        kept.merge("x-amz-tagging", pair, (earlier, next) -> earlier + "&" + next);
      }
    }
    return kept;
  }

  @Override
  public boolean honours(Conditional conditional, String probeKey) throws OriginException {
    String failing = conditional.namesEtag() ? NO_OBJECTS_ETAG : "";
    new Call("PUT", probeKey).send(probe());
    try {
      switch (conditional.operation()) {
        case PUT_WITH_CRC, PARTS_WITH_CRC -> {
          return checksCrc(probeKey, conditional.operation() == Operation.PARTS_WITH_CRC);
        }
        case PUT ->
            new Call("PUT", probeKey).expect(failing).header("connection", "close").send(probe());
        case DELETE -> delete(probeKey, failing);
        case COMPLETE -> completeProbe(probeKey, failing);
        case COPY ->
            new Call("PUT", probeKey)
                .header(COPY_SOURCE, source(probeKey))
                .header("x-amz-metadata-directive", "REPLACE")
                .expect(failing)
                .send();
      }
      return false;
    } catch (OriginException e) {
      if (e.kind() != Kind.CHANGED && e.kind() != Kind.BROKEN) {
        throw e;
      }
      return e.kind() == Kind.CHANGED;
    } finally {
      deleteProbe(probeKey);
    }
  }

  /** Object Lock demands a checksum of probes too. */
  private static Bytes probe() {
    return Bytes.withMd5("probe".getBytes(StandardCharsets.UTF_8));
  }

  private void completeProbe(String key, String failing) throws OriginException {
    Upload upload = begin(key, "", Map.of(), false);
    try {
      String etag = putPart(upload, 1, probe());
      complete(upload, List.of(etag), failing, "", Map.of());
    } finally {
      abortWithEarlierProbes(upload);
    }
  }

  /** Returns whether the store refuses a wrong CRC32C, and takes the right one. */
  private boolean checksCrc(String key, boolean isInParts) throws OriginException {
    Stored old = current(key);
    String etag = old == null ? "" : old.etag();
    String id = S3Relay.newWriteId();
    if (!isInParts) {
      Sender whole = bytes -> put(key, id, Map.of(), etag, bytes);
      return !takesProbe(whole, false) && takesProbe(whole, true);
    }
    Upload upload = begin(key, id, Map.of(), true);
    try {
      return !takesProbe(bytes -> putPart(upload, 1, bytes), false)
          && takesProbe(
              bytes -> complete(upload, List.of(putPart(upload, 1, bytes)), etag, id, Map.of()),
              true);
    } finally {
      abortWithEarlierProbes(upload);
    }
  }

  private static boolean takesProbe(Sender sender, boolean isCrcRight) throws OriginException {
    byte[] probe = "probe".getBytes(StandardCharsets.UTF_8);
    ObjectChecksum crc = ObjectChecksum.ofCrc32c(isCrcRight ? Crcs.of(ByteBuffer.wrap(probe)) : 0);
    try {
      sender.send(new Bytes(new ByteArrayInputStream(probe), probe.length, crc));
      return true;
    } catch (OriginException e) {
      boolean isDamaged =
          e.getCause() instanceof S3Refusal refusal && DAMAGED.contains(refusal.code);
      if (isDamaged || e.kind() == Kind.CHANGED || e.kind() == Kind.NOT_FOUND) {
        return false;
      }
      throw e;
    }
  }

  private interface Sender {
    void send(Bytes bytes) throws OriginException;
  }

  @Override
  public OriginWriter reporting(Runnable listener) {
    return new S3Writer(relay, bucket, prefix, listener);
  }

  /** A probe that lost an answer, or whose node died, has left its upload open. */
  private void abortWithEarlierProbes(Upload own) throws OriginException {
    abort(own);
    Matcher series = PROBE_SERIES.matcher(own.key());
    try {
      for (Upload upload : series.matches() ? uploadsFrom(series.group(1)) : List.<Upload>of()) {
        abort(upload);
      }
    } catch (OriginException e) {
      // The S3 port works without the right to list uploads.
      if (e.kind() == Kind.UNAVAILABLE || e.kind() == Kind.THROTTLED) {
        throw e;
      }
    }
  }

  private void deleteProbe(String key) {
    try {
      delete(key, null);
    } catch (OriginException e) {
      System.getLogger(S3Writer.class.getName())
          .log(System.Logger.Level.WARNING, "a probe stays in the bucket: " + e.getMessage());
    }
  }

  /** One request, and then its answer. */
  private final class Call {
    private final String method;
    private final String key;
    private final Map<String, String> query = new TreeMap<>();
    private final Map<String, String> headers = new TreeMap<>();
    private Element document = Element.NONE;
    private ResponseHead answer = new ResponseHead(0, Map.of());
    private boolean mayMiss;

    /**
     * @param key null for the bucket itself
     */
    Call(String method, @Nullable String key) {
      this.method = method;
      this.key = key == null ? "" : prefix + key;
    }

    Call query(String name, String value) {
      query.put(name, value);
      return this;
    }

    Call header(String name, String value) {
      headers.put(name, value);
      return this;
    }

    Call headers(Map<String, String> more, String writeId) {
      headers.putAll(more);
      return writeId.isEmpty() ? this : header(WRITE_ID, writeId);
    }

    /** A store that ignores the source of a copy stores an empty part, and sends no document. */
    Call sendCopy() throws OriginException {
      if (send().document.name().isEmpty() && answer.headers().containsKey("etag")) {
        throw new OriginException(Kind.BROKEN, this + ": the answer is not that of a copy");
      }
      return this;
    }

    Call expect(@Nullable String etag) {
      if (etag == null) {
        return this;
      }
      return etag.isEmpty() ? header("if-none-match", "*") : header("if-match", etag);
    }

    /** Takes the status 404 for an answer. */
    Call mayMiss() {
      mayMiss = true;
      return this;
    }

    Call send() throws OriginException {
      return send("");
    }

    Call send(String body) throws OriginException {
      byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
      return send(new Bytes(new ByteArrayInputStream(bytes), bytes.length, null));
    }

    Call send(Bytes bytes) throws OriginException {
      ObjectChecksum sum = bytes.checksum();
      if (sum != null) {
        boolean isMd5 = sum.algorithm() == ObjectChecksum.Algorithm.MD5;
        header(isMd5 ? "content-md5" : sum.algorithm().header(), sum.value());
      }
      try {
        var request =
            new S3Relay.Request(method, key, query, headers, bytes.stream(), bytes.length());
        S3Relay.Response response = relay.send(request, _ -> onProgress.run());
        answer = new ResponseHead(response.status(), response.headers());
        document = Element.parse(response.body());
        if (answer.status() < 300
            && document.name().isEmpty()
            && !new String(response.body(), StandardCharsets.UTF_8).isBlank()) {
          throw new IOException("the answer is no complete XML document");
        }
      } catch (IOException e) {
        throw new OriginException(Kind.UNAVAILABLE, this + ": no answer: " + e.getMessage(), e);
      }
      // A copy or a completion can fail with the status 200.
      if ((answer.status() >= 300 || !document.text("Code").isEmpty())
          && !(mayMiss && answer.status() == NOT_FOUND)) {
        throw refusal();
      }
      return this;
    }

    private OriginException refusal() {
      S3Refusal refusal = new S3Refusal(answer, document);
      int status = answer.status();
      String code = refusal.code;
      String text = this + ": " + status + " " + code;
      if (status == PRECONDITION_FAILED || code.equals("PreconditionFailed")) {
        return new OriginException(Kind.CHANGED, text);
      }
      if (DAMAGED.contains(code)) {
        return new OriginException(
            Kind.THROTTLED, text + " (the bytes were damaged on their way to the bucket)", refusal);
      }
      if (UPLOAD_LOST.contains(code)) {
        return new OriginException(Kind.NOT_FOUND, text);
      }
      if (status == NOT_IMPLEMENTED || status == NOT_ALLOWED) {
        return new OriginException(Kind.BROKEN, text);
      }
      if (status == CONFLICT || status < 300) {
        // The bucket has met another write of the key, or has failed after it sent its status.
        return new OriginException(Kind.UNAVAILABLE, text);
      }
      return StoreRefusal.translate(new Question(toString(), true), refusal);
    }

    String required(String element) throws OriginException {
      if (document.text(element).isEmpty()) {
        throw new OriginException(Kind.UNAVAILABLE, this + ": the answer has no " + element);
      }
      return document.text(element);
    }

    Stored stored() throws OriginException {
      return stored(answer.header("etag").isEmpty() ? required("ETag") : answer.header("etag"));
    }

    Stored stored(String etag) {
      return new Stored(
          S3Identities.quoted(etag),
          answer.header("x-amz-version-id"),
          answer.header(WRITE_ID),
          answer.header(RECEIPTS));
    }

    @Override
    public String toString() {
      return method + " s3://" + bucket + "/" + key;
    }
  }
}
