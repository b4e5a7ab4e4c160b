package io.blockring.origin.cloud;

import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.OriginCalls.Question;
import io.blockring.origin.remote.ResponseHead;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/** Writes to a {@link CloudOrigin}. The store learns of an upload only by its parts. */
record CloudWriter(CloudOrigin store, Runnable onProgress) implements OriginWriter {

  /** Returns 32 hex digits for an upload or a part. */
  private static String newId() {
    return UUID.randomUUID().toString().replace("-", "");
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
  public Map<String, String> properties(String key) throws OriginException {
    CloudOrigin.Description object = describe(key);
    return object == null ? Map.of() : object.headers();
  }

  @Override
  public Stored put(
      String key,
      String writeId,
      Map<String, String> headers,
      @Nullable String expectedEtag,
      Bytes bytes)
      throws OriginException {
    String expected = condition(expectedEtag);
    Callable<String> put = () -> store.put(key, withId(headers, writeId), expected, bytes);
    return new Stored(CloudOrigin.etag(send("PUT", key, true, put)), "", writeId, "");
  }

  @Override
  public Upload begin(String key, String writeId, Map<String, String> headers, boolean hasCrcs) {
    return new Upload(key, newId(), hasCrcs);
  }

  @Override
  public String putPart(Upload upload, int number, Bytes bytes) throws OriginException {
    requireIds(List.of(upload.id()));
    Callable<String> put = () -> store.putPart(upload, newId(), bytes);
    return "\"" + send("PUT part " + number + " of", upload.key(), false, put) + "\"";
  }

  /** The bytes pass this node: Google copies no range, and Azure only from a signed address. */
  @Override
  public String copyPart(
      Upload upload, int number, String sourceKey, String sourceEtag, long offset, long length)
      throws OriginException {
    String tag = CloudOrigin.tag(sourceEtag);
    String range = "bytes=" + offset + "-" + (offset + length - 1);
    Download<ResponseHead> source =
        send("GET", sourceKey, true, () -> store.get(sourceKey, range, tag));
    try (source) {
      if (!store.describe(source.head()).tag().equals(tag)
          || !source.head().header("content-range").startsWith(range.replace('=', ' ') + "/")) {
        throw new OriginException(
            Kind.CHANGED,
            store.what("GET", sourceKey) + ": the answer is not " + range + " of " + sourceEtag);
      }
      return putPart(upload, number, new Bytes(reported(source.stream()), length, null));
    }
  }

  @Override
  public Stored complete(
      Upload upload,
      List<String> partEtags,
      @Nullable String expectedEtag,
      String writeId,
      Map<String, String> headers)
      throws OriginException {
    List<String> parts = partEtags.stream().map(etag -> etag.replace("\"", "")).toList();
    requireIds(parts);
    requireIds(List.of(upload.id()));
    Map<String, String> all = withId(headers, writeId);
    String expected = condition(expectedEtag);
    String tag =
        send("COMPLETE", upload.key(), false, () -> store.complete(upload, parts, all, expected));
    return new Stored(CloudOrigin.etag(tag), "", writeId, "");
  }

  @Override
  public void abort(Upload upload) throws OriginException {
    requireIds(List.of(upload.id()));
    send(
        "DELETE the parts of",
        upload.key(),
        false,
        () -> {
          store.abort(upload);
          return upload;
        });
  }

  @Override
  public List<Upload> uploads(String key) throws OriginException {
    return send("LIST the uploads of", key, false, () -> store.uploads(key));
  }

  @Override
  public void delete(String key, @Nullable String expectedEtag) throws OriginException {
    String expected = condition(expectedEtag);
    ifExists(
        "DELETE",
        key,
        () -> {
          store.delete(key, expected);
          return key;
        });
  }

  @Override
  public @Nullable Stored current(String key) throws OriginException {
    CloudOrigin.Description object = describe(key);
    return object == null
        ? null
        : new Stored(
            CloudOrigin.etag(object.tag()),
            "",
            object.headers().getOrDefault(WRITE_ID, ""),
            object.headers().getOrDefault(RECEIPTS, ""));
  }

  private CloudOrigin.@Nullable Description describe(String key) throws OriginException {
    return ifExists("HEAD", key, () -> store.describe(store.sendHead(key)));
  }

  private static Map<String, String> withId(Map<String, String> headers, String writeId) {
    Map<String, String> all = new HashMap<>(headers);
    if (!writeId.isEmpty()) {
      all.put(WRITE_ID, writeId);
    }
    return all;
  }

  /** Unlike S3, these protocols have one store each, which documents its conditions. */
  @Override
  public boolean honours(Conditional conditional, String probeKey) {
    if (conditional.operation() == Operation.PUT_WITH_CRC
        || conditional.operation() == Operation.PARTS_WITH_CRC) {
      return store.checksCrc();
    }
    return conditional.operation() != Operation.COPY;
  }

  private static @Nullable String condition(@Nullable String etag) throws OriginException {
    return etag == null || etag.isEmpty() ? etag : CloudOrigin.tag(etag);
  }

  @Override
  public OriginWriter reporting(Runnable listener) {
    return new CloudWriter(store, listener);
  }

  private InputStream reported(InputStream bytes) {
    return new FilterInputStream(bytes) {
      @Override
      public int read(byte[] target, int offset, int length) throws IOException {
        onProgress.run();
        return super.read(target, offset, length);
      }
    };
  }

  /** The ids come back from a mount, and become parts of names. */
  private static void requireIds(List<String> ids) throws OriginException {
    for (String id : ids) {
      if (!id.matches("[0-9a-f]{32}")) {
        throw new OriginException(
            Kind.NOT_FOUND, "'" + id + "' is no upload or part of this store");
      }
    }
  }

  private <A> @Nullable A ifExists(String method, String key, Callable<A> request)
      throws OriginException {
    try {
      return send(method, key, false, request);
    } catch (OriginException e) {
      if (e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
      return null;
    }
  }

  private <A> A send(String method, String key, boolean isPinned, Callable<A> request)
      throws OriginException {
    Question question = new Question(store.what(method, key), isPinned);
    try {
      return request.call();
    } catch (Exception e) {
      throw store.withRoute(store.translate(question, e));
    }
  }
}
