package io.blockring.origin.s3;

import static io.blockring.origin.remote.BucketOrigin.expecting;

import io.blockring.client.names.Crcs;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import io.blockring.wire.v1.CopySource;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import software.amazon.awssdk.utils.http.SdkHttpUtils;

/**
 * Writes to a bucket through its {@link S3Relay}. The SDK's own calls would read a body twice, or
 * hash it for the signature.
 */
record S3Writer(S3Origin origin) implements OriginWriter {
  /** The completion needs the checksum of each part, so that follows the part's ETag after this. */
  private static final String PART_CRC = ";crc32c=";

  private static final byte[] PROBE = "probe".getBytes(StandardCharsets.UTF_8);
  private static final Bytes NO_BYTES = new Bytes(new ByteArrayInputStream(new byte[0]), 0, null);
  private static final String COPY_SOURCE = "x-amz-copy-source";
  private static final String NO_OBJECTS_ETAG = "\"" + "0".repeat(32) + "\"";

  private static final String VERSIONS_WARNING =
      "{}: MinIO keeps versions here, so its listings can hide saved files and show deleted"
          + " folders. Save to a place without versions: see docs/operate/origins.md#minio";

  /** The probes whose keys differ only in their last word run one after the other. */
  private static final Pattern PROBE_SERIES =
      Pattern.compile("(.*" + Pattern.quote(Origin.PROBE_KEY) + "-\\w+-)\\w+");

  @Override
  public Stored put(String key, Map<String, String> headers, @Nullable String etag, Bytes bytes)
      throws OriginException {
    Answer answer = send("PUT", key, Map.of(), expecting(etag, headers), bytes, () -> {});
    // A store without ETags can still hold copies.
    return stored(answer.head, etag == null ? S3Identities.etag(answer.head) : answer.etag());
  }

  @Override
  public Upload begin(String key, Map<String, String> headers, boolean hasCrcs)
      throws OriginException {
    Map<String, String> all = new HashMap<>(headers);
    if (hasCrcs) {
      all.put("x-amz-checksum-algorithm", "CRC32C");
      all.put("x-amz-checksum-type", "FULL_OBJECT");
    }
    return new Upload(
        key, send("POST", key, Map.of("uploads", ""), all).required("UploadId"), hasCrcs);
  }

  @Override
  public String putPart(Upload upload, int number, Bytes bytes) throws OriginException {
    String etag = send("PUT", upload.key(), part(upload, number), Map.of(), bytes, () -> {}).etag();
    ObjectChecksum sum = bytes.checksum();
    return upload.hasCrcs() && sum != null ? etag + PART_CRC + sum.value() : etag;
  }

  @Override
  public String copyPart(
      Upload upload, int number, CopySource source, long length, Runnable onProgress)
      throws OriginException {
    long offset = source.getOffset();
    Map<String, String> headers = new HashMap<>(Map.of(COPY_SOURCE, source(source.getKey())));
    headers.put(COPY_SOURCE + "-if-match", source.getEtag());
    headers.put(COPY_SOURCE + "-range", "bytes=" + offset + "-" + (offset + length - 1));
    Answer answer = send("PUT", upload.key(), part(upload, number), headers, NO_BYTES, onProgress);
    // A store that ignores the source of a copy stores an empty part, and sends no document.
    if (answer.document.name().isEmpty() && answer.head.headers().containsKey("etag")) {
      throw new OriginException(Kind.BROKEN, answer.what + ": the answer is not that of a copy");
    }
    return answer.etag();
  }

  private static Map<String, String> part(Upload upload, int number) {
    return Map.of("uploadId", upload.id(), "partNumber", Integer.toString(number));
  }

  private String source(String key) {
    return SdkHttpUtils.urlEncodeIgnoreSlashes(origin.bucket + "/" + origin.prefix + key);
  }

  @Override
  public Stored complete(
      Upload upload,
      List<String> partEtags,
      @Nullable String etag,
      Map<String, String> headers,
      Runnable onProgress)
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
    byte[] xml = (parts + "</CompleteMultipartUpload>").getBytes(StandardCharsets.UTF_8);
    Bytes body = new Bytes(new ByteArrayInputStream(xml), xml.length, null);
    Map<String, String> all = expecting(etag, Map.of("content-type", "application/xml"));
    Answer answer =
        send("POST", upload.key(), Map.of("uploadId", upload.id()), all, body, onProgress);
    return stored(answer.head, answer.etag());
  }

  @Override
  public void abort(Upload upload) throws OriginException {
    send("DELETE", upload.key(), Map.of("uploadId", upload.id()), Map.of());
  }

  @Override
  public List<Upload> uploads(String key) throws OriginException {
    return uploadsFrom(key).stream().filter(upload -> upload.key().equals(key)).toList();
  }

  /** Returns the open uploads whose keys begin with this text. */
  private List<Upload> uploadsFrom(String key) throws OriginException {
    String prefix = origin.prefix;
    Answer list = send("GET", "", Map.of("uploads", "", "prefix", prefix + key), Map.of());
    return list.document.all("Upload").stream()
        .filter(one -> one.text("Key").startsWith(prefix + key))
        .map(
            up -> new Upload(up.text("Key").substring(prefix.length()), up.text("UploadId"), false))
        .toList();
  }

  @Override
  public void delete(String key, @Nullable String etag) throws OriginException {
    Answer answer = send("DELETE", key, Map.of(), expecting(etag, Map.of()));
    if (answer.head.header("x-amz-delete-marker").equals("true")
        && S3Answers.isMinio(answer.head)
        && !origin.hasWarnedOfVersions.getAndSet(true)) {
      LoggerFactory.getLogger(getClass()).warn(VERSIONS_WARNING, answer.what);
    }
  }

  @Override
  public @Nullable Stored current(String key) throws OriginException {
    ResponseHead head = send("HEAD", key, Map.of(), Map.of()).head;
    // Some stores give the marker of a folder no ETag.
    return head.status() == 404 ? null : stored(head, S3Identities.etag(head));
  }

  private static Stored stored(ResponseHead head, String etag) {
    return new Stored(etag, head.header("x-amz-version-id"), head.headers());
  }

  @Override
  public Map<String, String> properties(String key) throws OriginException {
    ResponseHead head = send("HEAD", key, Map.of(), Map.of()).head;
    if (head.status() == 404) {
      return Map.of();
    }
    Map<String, String> kept = origin.answers.connection().storage.keptOf(head.headers());
    if (!head.headers().getOrDefault("x-amz-tagging-count", "0").equals("0")) {
      Element tags = send("GET", key, Map.of("tagging", ""), Map.of()).document;
      for (Element tag : tags.first("TagSet").all("Tag")) {
        String name = SdkHttpUtils.urlEncode(tag.text("Key"));
        String value = SdkHttpUtils.urlEncode(tag.text("Value"));
        kept.merge("x-amz-tagging", name + "=" + value, (earlier, next) -> earlier + "&" + next);
      }
    }
    return kept;
  }

  @Override
  public boolean honours(Conditional conditional, String key) throws OriginException {
    String failing = conditional.namesEtag() ? NO_OBJECTS_ETAG : "";
    Operation operation = conditional.operation();
    // Object Lock demands a checksum of probes too.
    String etag = put(key, Map.of(), null, Bytes.withMd5(PROBE)).etag();
    try {
      switch (operation) {
        case PUT_WITH_CRC, PARTS_WITH_CRC -> {
          return !takes(operation, key, etag, 0)
              && takes(operation, key, etag, Crcs.of(ByteBuffer.wrap(PROBE)));
        }
        case PUT, COMPLETE -> writeProbe(operation, key, failing, Bytes.withMd5(PROBE));
        case DELETE -> delete(key, failing);
        case COPY -> {
          var copy = Map.of(COPY_SOURCE, source(key), "x-amz-metadata-directive", "REPLACE");
          send("PUT", key, Map.of(), expecting(failing, copy));
        }
      }
      return false;
    } catch (OriginException e) {
      if (e.kind() != Kind.CHANGED && e.kind() != Kind.BROKEN) {
        throw e;
      }
      return e.kind() == Kind.CHANGED;
    } finally {
      deleteProbe(key);
    }
  }

  private void writeProbe(Operation operation, String key, String etag, Bytes bytes)
      throws OriginException {
    if (operation == Operation.PUT || operation == Operation.PUT_WITH_CRC) {
      put(key, operation.isCrc() ? Map.of() : Map.of("connection", "close"), etag, bytes);
      return;
    }
    abortEarlierProbes(key);
    Upload upload = begin(key, Map.of(), operation.isCrc());
    try {
      complete(upload, List.of(putPart(upload, 1, bytes)), etag, Map.of(), () -> {});
    } finally {
      abort(upload);
    }
  }

  /** Returns whether the store takes the probe with this CRC32C. */
  private boolean takes(Operation operation, String key, String etag, int crc)
      throws OriginException {
    var bytes =
        new Bytes(new ByteArrayInputStream(PROBE), PROBE.length, ObjectChecksum.ofCrc32c(crc));
    try {
      writeProbe(operation, key, etag, bytes);
      return true;
    } catch (OriginException e) {
      boolean isDamaged = e.getCause() instanceof S3Refusal refusal && refusal.isDamaged();
      if (isDamaged || e.kind() == Kind.CHANGED || e.kind() == Kind.NOT_FOUND) {
        return false;
      }
      throw e;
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
      delete(key, null);
    } catch (OriginException e) {
      LoggerFactory.getLogger(getClass()).warn("a probe stays in the bucket: {}", e.getMessage());
    }
  }

  private record Answer(String what, ResponseHead head, Element document) {
    String required(String element) throws OriginException {
      if (document.text(element).isEmpty()) {
        throw new OriginException(Kind.UNAVAILABLE, what + ": the answer has no " + element);
      }
      return document.text(element);
    }

    String etag() throws OriginException {
      String etag = head.header("etag");
      return S3Identities.quoted(etag.isEmpty() ? required("ETag") : etag);
    }
  }

  private Answer send(
      String method, String key, Map<String, String> query, Map<String, String> headers)
      throws OriginException {
    return send(method, key, query, headers, NO_BYTES, () -> {});
  }

  /** Sends one request. Unless it writes an object or a part, the status 404 is an answer too. */
  private Answer send(
      String method,
      String key,
      Map<String, String> query,
      Map<String, String> headers,
      Bytes bytes,
      Runnable onProgress)
      throws OriginException {
    Map<String, String> all = new HashMap<>(headers);
    ObjectChecksum sum = bytes.checksum();
    if (sum != null) {
      boolean isMd5 = sum.algorithm() == ObjectChecksum.Algorithm.MD5;
      all.put(isMd5 ? "content-md5" : sum.algorithm().header(), sum.value());
    }
    String target = query.containsKey("prefix") ? "" : origin.prefix + key;
    var request =
        new S3Relay.Request(
            method, target, new TreeMap<>(query), all, bytes.stream(), bytes.length());
    Callable<Answer> send =
        () -> answer(method, key, origin.relay().send(request, _ -> onProgress.run()));
    return origin.once(method, key, true, send);
  }

  private Answer answer(String method, String key, S3Relay.Response response)
      throws IOException, OriginException {
    int status = response.status();
    ResponseHead head = new ResponseHead(status, response.headers());
    Element document = Element.parse(response.body());
    if (status < 300
        && document.name().isEmpty()
        && !new String(response.body(), StandardCharsets.UTF_8).isBlank()) {
      throw new IOException("the answer is no complete XML document");
    }
    boolean isMissing = status == 404 && !method.equals("PUT") && !method.equals("POST");
    // A copy or a completion can fail with the status 200.
    if (isMissing || (status < 300 && document.text("Code").isEmpty())) {
      return new Answer(origin.what(method, key), head, document);
    }
    S3Refusal refusal = new S3Refusal(head, document);
    throw switch (status) {
      case 412 -> new StoreRefusal(head, refusal.code, Kind.CHANGED);
      case 405, 501 -> new StoreRefusal(head, refusal.code, Kind.BROKEN);
      // The bucket has met another write of the key.
      case 409 -> new StoreRefusal(head, refusal.code, Kind.UNAVAILABLE);
      default -> refusal;
    };
  }
}
