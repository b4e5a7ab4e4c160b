package io.blockring.origin.s3;

import io.blockring.client.names.Digest;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.ResponseHead;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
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
record S3Writer(S3Relay relay, String bucket, String prefix) implements OriginWriter {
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
      String expectedEtag,
      InputStream bytes,
      long length)
      throws OriginException {
    Call call =
        new Call("PUT", key)
            .headers(headers)
            .header(S3Relay.WRITE_ID, writeId)
            .expect(expectedEtag);
    return call.send(bytes, length).stored();
  }

  @Override
  public Upload begin(String key, String writeId, Map<String, String> headers)
      throws OriginException {
    Call call = new Call("POST", key).query("uploads", "").headers(headers);
    return new Upload(key, call.header(S3Relay.WRITE_ID, writeId).send().required("UploadId"));
  }

  @Override
  public String putPart(Upload upload, int number, InputStream bytes, long length)
      throws OriginException {
    return part(upload, number).send(bytes, length).stored().etag();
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
      String expectedEtag,
      String writeId,
      Map<String, String> headers)
      throws OriginException {
    StringBuilder parts = new StringBuilder("<CompleteMultipartUpload>");
    for (int i = 0; i < partEtags.size(); i++) {
      String etag = partEtags.get(i).replace("&", "&amp;").replace("<", "&lt;");
      parts.append(
          "<Part><PartNumber>%s</PartNumber><ETag>%s</ETag></Part>".formatted(i + 1, etag));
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
        .map(one -> new Upload(one.text("Key").substring(prefix.length()), one.text("UploadId")))
        .toList();
  }

  @Override
  public void delete(String key, @Nullable String expectedEtag) throws OriginException {
    Call call = new Call("DELETE", key).mayMiss();
    (expectedEtag == null ? call : call.expect(expectedEtag)).send();
  }

  @Override
  public @Nullable Stored current(String key) throws OriginException {
    Call head = new Call("HEAD", key).mayMiss().send();
    // Some stores give the marker of a folder no ETag.
    return head.status == NOT_FOUND ? null : head.stored(head.answered.getOrDefault("etag", ""));
  }

  @Override
  public Map<String, String> properties(String key) throws OriginException {
    Call head = new Call("HEAD", key).mayMiss().send();
    if (head.status == NOT_FOUND) {
      return Map.of();
    }
    Map<String, String> kept = relay.storage().keptOf(head.answered);
    if (!head.answered.getOrDefault("x-amz-tagging-count", "0").equals("0")) {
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
    new Call("PUT", probeKey).sendProbe();
    try {
      switch (conditional.operation()) {
        case PUT ->
            new Call("PUT", probeKey).expect(failing).header("connection", "close").sendProbe();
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

  private void completeProbe(String key, String failing) throws OriginException {
    Upload upload =
        new Upload(key, new Call("POST", key).query("uploads", "").send().required("UploadId"));
    try {
      String etag = part(upload, 1).sendProbe().stored().etag();
      complete(upload, List.of(etag), failing, "", Map.of());
    } finally {
      abort(upload);
      abortEarlierProbes(key);
    }
  }

  /** A probe that lost an answer, or whose node died, has left its upload open. */
  private void abortEarlierProbes(String key) throws OriginException {
    Matcher series = PROBE_SERIES.matcher(key);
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
      new Call("DELETE", key).mayMiss().send();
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
    private Map<String, String> answered = Map.of();
    private boolean mayMiss;
    private int status;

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

    Call headers(Map<String, String> more) {
      headers.putAll(more);
      return this;
    }

    /** Sends a probe's bytes. A bucket with Object Lock takes none without a checksum. */
    Call sendProbe() throws OriginException {
      byte[] md5 = Digest.algorithm("MD5").digest("probe".getBytes(StandardCharsets.UTF_8));
      return header("content-md5", Base64.getEncoder().encodeToString(md5)).send("probe");
    }

    /** A store that ignores the source of a copy stores an empty part, and sends no document. */
    Call sendCopy() throws OriginException {
      if (send().document.name().isEmpty()) {
        throw new OriginException(Kind.BROKEN, this + ": the answer is not that of a copy");
      }
      return this;
    }

    Call expect(String etag) {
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
      return send(new ByteArrayInputStream(bytes), bytes.length);
    }

    Call send(InputStream bytes, long length) throws OriginException {
      try {
        var request = new S3Relay.Request(method, key, query, headers, bytes, length);
        S3Relay.Response response = relay.send(request, _ -> {});
        status = response.status();
        answered = response.headers();
        document = Element.parse(response.body());
        if (status < 300
            && document.name().isEmpty()
            && !new String(response.body(), StandardCharsets.UTF_8).isBlank()) {
          throw new IOException("the answer is no complete XML document");
        }
      } catch (IOException e) {
        throw new OriginException(Kind.UNAVAILABLE, this + ": no answer: " + e.getMessage(), e);
      }
      // A copy or a completion can fail with the status 200.
      if ((status >= 300 || !document.text("Code").isEmpty())
          && !(mayMiss && status == NOT_FOUND)) {
        throw refusal();
      }
      return this;
    }

    private OriginException refusal() {
      S3Refusal refusal = S3Refusal.of(new ResponseHead(status, answered), document);
      String code = refusal.code;
      String text = this + ": " + status + " " + code;
      if (status == PRECONDITION_FAILED || code.equals("PreconditionFailed")) {
        return new OriginException(Kind.CHANGED, text);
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
      return new S3Errors("").translate(new Question(toString(), true), refusal);
    }

    String required(String element) throws OriginException {
      if (document.text(element).isEmpty()) {
        throw new OriginException(Kind.UNAVAILABLE, this + ": the answer has no " + element);
      }
      return document.text(element);
    }

    Stored stored() throws OriginException {
      return stored(answered.containsKey("etag") ? answered.get("etag") : required("ETag"));
    }

    Stored stored(String etag) {
      return new Stored(
          S3Identities.quoted(etag),
          answered.getOrDefault("x-amz-version-id", ""),
          answered.getOrDefault(S3Relay.WRITE_ID, ""),
          answered.getOrDefault(RECEIPTS, ""));
    }

    @Override
    public String toString() {
      return method + " s3://" + bucket + "/" + key;
    }
  }
}
