package io.blockring.origin.gcs;

import com.fasterxml.jackson.databind.JsonNode;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.CloudStore;
import io.blockring.origin.cloud.ObjectHeaders;
import io.blockring.origin.remote.CredentialsFailure;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.NameSource;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bucket of Google Cloud Storage. A tag is a generation. A part is an object below {@code
 * .blockring-uploads/} in the volume, which readers and listings do not see.
 */
final class GcsStore implements CloudStore {
  private static final Logger log = LoggerFactory.getLogger(GcsStore.class);
  private static final String PARTS = ".blockring-uploads/";
  private static final int MAX_SOURCES = 32;
  private static final int CONCURRENT_REQUESTS = 16;
  private static final int MAX_BATCH_KEYS = 1000;
  private static final Pattern CRC32C = Pattern.compile("crc32c=([\\w+/=]+)");

  private final String prefix;
  private final GcsApi api;

  GcsStore(OriginSettings settings) {
    this.prefix = settings.location().prefix();
    this.api = new GcsApi(settings);
  }

  @Override
  public boolean checksCrc() {
    return true;
  }

  @Override
  public String route() {
    return api.route();
  }

  @Override
  public Download<ResponseHead> get(String key, String range, @Nullable String tag)
      throws IOException {
    return api.get(name(key, Kind.NOT_FOUND), range, tag);
  }

  @Override
  public Description describe(ResponseHead head) {
    Map<String, String> headers = ObjectHeaders.of(head.headers(), "x-goog-meta-").forReaders();
    Long stored = head.number("x-goog-stored-content-length");
    Matcher crc = CRC32C.matcher(head.header("x-goog-hash"));
    return new Description(
        head.header("x-goog-generation"),
        stored == null ? head.number("content-length") : stored,
        crc.find() ? new ObjectChecksum(ObjectChecksum.Algorithm.CRC32C, crc.group(1)) : null,
        headers);
  }

  @Override
  public NameSource.Batch list(
      String folder, String delimiter, String first, String cursor, int maxKeys)
      throws IOException {
    JsonNode page =
        api.list(
            prefix + folder, delimiter, first.isEmpty() ? "" : prefix + first, cursor, maxKeys);
    List<ListPage.Entry> entries = new ArrayList<>();
    for (JsonNode item : page.path("items")) {
      // A header has whole seconds, and both times must agree.
      long modified = Instant.parse(item.path("updated").asText()).getEpochSecond() * 1000;
      String etag = CloudStore.etag(item.path("generation").asText());
      entries.add(
          new ListPage.Entry(
              key(item.path("name")), false, item.path("size").asLong(), etag, modified));
    }
    page.path("prefixes")
        .forEach(name -> entries.add(new ListPage.Entry(key(name), true, 0, "", 0)));
    entries.removeIf(entry -> isPart(entry.name()));
    return new NameSource.Batch(entries, page.path("nextPageToken").textValue());
  }

  private String key(JsonNode name) {
    return name.asText().substring(prefix.length());
  }

  /** Another volume of the same bucket may have its parts in a folder of this one. */
  private static boolean isPart(String key) {
    return ("/" + key).contains("/" + PARTS);
  }

  /** Returns a key's name in the bucket. Nobody gets at the parts of an upload this way. */
  private String name(String key, Kind refusal) {
    if (isPart(key)) {
      throw new StoreRefusal(
          new ResponseHead(404, Map.of()), PARTS + " is kept for uploads", refusal);
    }
    return prefix + key;
  }

  @Override
  public String put(String key, Map<String, String> headers, @Nullable String tag, Payload bytes)
      throws IOException {
    return api.insert(name(key, Kind.DENIED), headers, tag, bytes);
  }

  @Override
  public void putPart(OriginWriter.Upload upload, String part, Payload bytes) throws IOException {
    api.insert(folder(upload) + part, Map.of(), null, bytes);
  }

  /** One request joins only 32 objects, so more parts are joined in rounds. */
  @Override
  public String complete(
      OriginWriter.Upload upload,
      List<String> parts,
      Map<String, String> headers,
      @Nullable String tag)
      throws IOException {
    String name = name(upload.key(), Kind.DENIED);
    List<String> sources = parts.stream().map(part -> folder(upload) + part).toList();
    while (sources.size() > MAX_SOURCES) {
      sources =
          concurrently(
              sources.stream().gather(Gatherers.windowFixed(MAX_SOURCES)).toList(),
              some -> {
                String joined = folder(upload) + UUID.randomUUID();
                api.compose(joined, some, Map.of(), null);
                return joined;
              });
    }
    String generation = api.compose(name, sources, headers, tag);
    try {
      abort(upload);
    } catch (IOException | StoreRefusal | CredentialsFailure e) {
      log.warn("{} is stored, but its parts stay in {}: {}", name, folder(upload), e.getMessage());
    }
    return generation;
  }

  @Override
  public void abort(OriginWriter.Upload upload) throws IOException {
    String cursor = "";
    while (cursor != null) {
      JsonNode page = api.list(folder(upload), "", "", cursor, MAX_BATCH_KEYS);
      concurrently(
          page.path("items").valueStream().map(item -> item.path("name").asText()).toList(),
          this::deletePart);
      cursor = page.path("nextPageToken").textValue();
    }
  }

  private String deletePart(String name) throws IOException {
    try {
      api.delete(name, null);
    } catch (StoreRefusal e) {
      if (e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
    }
    return name;
  }

  @Override
  public List<OriginWriter.Upload> uploads(String key) throws IOException {
    String folder = folder(key);
    return api.list(folder, "/", "", "", MAX_BATCH_KEYS)
        .path("prefixes")
        .valueStream()
        .map(
            name ->
                new OriginWriter.Upload(
                    key, name.asText().substring(folder.length()).replace("/", "")))
        .toList();
  }

  private String folder(String key) {
    return prefix + PARTS + Digest.of("upload", key) + "/";
  }

  private String folder(OriginWriter.Upload upload) {
    return folder(upload.key()) + upload.id() + "/";
  }

  @Override
  public void delete(String key, @Nullable String tag) throws IOException {
    api.delete(name(key, Kind.DENIED), tag);
  }

  private static <T> List<String> concurrently(
      List<T> items, BoundedThreads.Mapping<T, String, IOException> request) throws IOException {
    try {
      return BoundedThreads.map(CONCURRENT_REQUESTS, items, request);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("interrupted");
    }
  }

  @Override
  public void close() {
    api.close();
  }
}
