package io.blockring.origin.gcs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CaseFormat;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.CloudOrigin;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.net.URI;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A bucket of Google Cloud Storage. A tag is a generation. A part is an object below {@code
 * .blockring-uploads/} in the volume, which readers and listings do not see.
 *
 * <p>Reads use the XML API, because only that sends an object's metadata with its bytes. All else
 * uses the JSON API, because only there can a large upload have a condition.
 */
final class GcsOrigin extends CloudOrigin {
  private static final Logger log = LoggerFactory.getLogger(GcsOrigin.class);
  private static final String PARTS = ".blockring-uploads/";
  private static final int MAX_SOURCES = 32;
  private static final int CONCURRENT_REQUESTS = 16;
  private static final int MAX_BATCH_KEYS = 1000;
  private static final Pattern CRC32C = Pattern.compile("crc32c=([\\w+/=]+)");

  private static final JsonMapper JSON = new JsonMapper();
  private static final String LISTED =
      "kind,nextPageToken,prefixes,items(name,size,generation,updated)";

  private final String bucket;
  private final String endpoint;
  private final @Nullable GcsCredentials credentials;

  /** Once anything was found in the bucket, Google's own 404 is about the key. */
  private volatile boolean isBucketKnown;

  GcsOrigin(OriginSettings settings, OriginCounters counters) {
    super(settings, counters, HostNetwork.variable("CLOUDSDK_CORE_CUSTOM_CA_CERTS_FILE"));
    String emulator =
        settings.endpoint().isEmpty() ? HostNetwork.variable("STORAGE_EMULATOR_HOST") : "";
    String file = settings.credentials().text("file");
    this.bucket = settings.location().bucket();
    String override = HostNetwork.variable("CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE");
    String given =
        Stream.of(settings.endpoint(), emulator, override)
            .filter(one -> !one.isEmpty())
            .findFirst()
            .orElse("https://storage.googleapis.com");
    this.endpoint =
        (given.contains("://") ? given : "http://" + given).replaceFirst("(/storage/v1)?/?$", "");
    // Google's libraries send an emulator no credentials either.
    boolean isAnonymous =
        settings.credentials().flag("anonymous") || (!emulator.isEmpty() && file.isEmpty());
    this.credentials = isAnonymous ? null : new GcsCredentials(file, network);
  }

  @Override
  public String route() {
    return network.route(
        URI.create(endpoint), credentials == null ? "nowhere (anonymous)" : credentials.source());
  }

  @Override
  public Download<ResponseHead> get(String key, String range, @Nullable String etag)
      throws IOException, OriginException {
    String name = name(key, Kind.NOT_FOUND);
    // Without this header, Google unpacks an object that is stored with gzip, and ignores the
    // range.
    Map<String, String> headers = new HashMap<>(Map.of("Accept-Encoding", "gzip"));
    if (!range.isEmpty()) {
      headers.put("Range", range);
    }
    if (etag != null) {
      headers.put("x-goog-if-generation-match", tag(etag));
    }
    String path = "/" + bucket + "/" + Http.encode(name);
    Download<ResponseHead> answer = send(range.isEmpty() ? "HEAD" : "GET", path, headers, null);
    ResponseHead head = answer.head();
    if (head.status() >= 300) {
      throw refusal(name, head, Element.parse(answer.readAll(Element.MAX_BYTES)));
    }
    String stored = head.header("x-goog-stored-content-encoding").replace("identity", "");
    boolean isRecoded =
        head.headers().containsKey("x-goog-stored-content-encoding")
            && !stored.equals(head.header("content-encoding").replace("identity", ""));
    if (head.header("x-goog-generation").isEmpty() || (isRecoded && !range.isEmpty())) {
      answer.close();
      throw StoreRefusal.foreign(head);
    }
    isBucketKnown = true;
    return answer;
  }

  /** The refusal of a HEAD has no document, so it could be a proxy's, or be about the bucket. */
  private StoreRefusal refusal(String name, ResponseHead head, Element error) throws IOException {
    String code = error.text("Code");
    if (!code.isEmpty()) {
      String text =
          code + " " + error.text(error.text("Details").isEmpty() ? "Message" : "Details");
      return switch (code) {
        case "NoSuchBucket" -> new StoreRefusal(head, text, Kind.NO_BUCKET);
        case "InvalidObjectName" -> new StoreRefusal(head, text, Kind.NOT_FOUND);
        default -> StoreRefusal.of(head, text);
      };
    }
    boolean isGoogles = head.headers().containsKey("x-guploader-uploadid");
    if (head.status() != 404) {
      return isGoogles || head.status() == 416
          ? StoreRefusal.of(head, "")
          : StoreRefusal.foreign(head);
    }
    if (isGoogles && isBucketKnown) {
      return StoreRefusal.of(head, "");
    }
    try {
      boolean exists =
          page(name, "", "", "", 1).path("items").path(0).path("name").asText().equals(name);
      return exists && !isGoogles ? StoreRefusal.foreign(head) : StoreRefusal.of(head, "");
    } catch (StoreRefusal e) {
      // A denial shows that the bucket exists.
      isBucketKnown |= e.kind() == Kind.DENIED;
      return e.kind() == Kind.DENIED && isGoogles ? StoreRefusal.of(head, "") : e;
    }
  }

  /** Google documents its conditions, and verifies a CRC32C. */
  @Override
  public boolean honours(Conditional conditional, String probeKey) {
    return true;
  }

  @Override
  public Description describe(ResponseHead head) {
    Map<String, String> headers = forReaders(head, "x-goog-meta-", name -> name);
    Long stored = head.number("x-goog-stored-content-length");
    Matcher crc = CRC32C.matcher(head.header("x-goog-hash"));
    return new Description(
        head.header("x-goog-generation"),
        stored == null ? head.number("content-length") : stored,
        crc.find() ? new ObjectChecksum(ObjectChecksum.Algorithm.CRC32C, crc.group(1)) : null,
        headers);
  }

  @Override
  public Batch namesFrom(String folder, String delimiter, String first, String cursor, int maxKeys)
      throws IOException {
    JsonNode page =
        page(prefix + folder, delimiter, first.isEmpty() ? "" : prefix + first, cursor, maxKeys);
    List<ListPage.Entry> entries = new ArrayList<>();
    for (JsonNode item : page.path("items")) {
      // A header has whole seconds, and both times must agree.
      long modified = Instant.parse(item.path("updated").asText()).getEpochSecond() * 1000;
      String etag = etag(item.path("generation").asText());
      entries.add(
          new ListPage.Entry(
              key(item.path("name")), false, item.path("size").asLong(), etag, modified));
    }
    page.path("prefixes")
        .forEach(name -> entries.add(new ListPage.Entry(key(name), true, 0, "", 0)));
    entries.removeIf(entry -> isPart(entry.name()));
    return new Batch(entries, page.path("nextPageToken").textValue());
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
      throw unsent(PARTS + " is kept for uploads", refusal);
    }
    return prefix + key;
  }

  @Override
  public Stored put(String key, Map<String, String> headers, @Nullable String etag, Bytes bytes)
      throws OriginException {
    return once("PUT", key, true, () -> insert(name(key, Kind.DENIED), headers, etag, bytes));
  }

  @Override
  public String putPart(Upload upload, int number, Bytes bytes) throws OriginException {
    String part = newId();
    Callable<?> put = () -> insert(folder(upload) + part, Map.of(), null, bytes);
    once("PUT part " + number + " of", upload.key(), false, put);
    return part;
  }

  @Override
  public Stored complete(
      Upload upload,
      List<String> parts,
      @Nullable String etag,
      Map<String, String> headers,
      Runnable onProgress)
      throws OriginException {
    Callable<Stored> join =
        () -> compose(name(upload.key(), Kind.DENIED), upload, parts, headers, etag);
    Stored stored = once("COMPLETE", upload.key(), false, join);
    try {
      abort(upload);
    } catch (OriginException e) {
      log.warn("an object is stored, but its parts stay in {}: {}", folder(upload), e.getMessage());
    }
    return stored;
  }

  @Override
  public void abort(Upload upload) throws OriginException {
    once("DELETE the parts of", upload.key(), false, () -> removeAll(folder(upload)));
  }

  private String removeAll(String folder) throws Exception {
    for (String cursor = ""; cursor != null; ) {
      JsonNode page = page(folder, "", "", cursor, MAX_BATCH_KEYS);
      List<String> names = page.path("items").findValuesAsText("name");
      BoundedThreads.forEach(CONCURRENT_REQUESTS, names, name -> remove(name, null));
      cursor = page.path("nextPageToken").textValue();
    }
    return folder;
  }

  private String remove(String name, @Nullable String etag) throws IOException, OriginException {
    String path = objects() + "/" + Http.encode(name) + condition(etag);
    try {
      json("DELETE", path, "", null, Kind.NOT_FOUND);
    } catch (StoreRefusal e) {
      if (e.kind() != Kind.NOT_FOUND) {
        throw e;
      }
    }
    return name;
  }

  @Override
  public List<Upload> uploads(String key) throws OriginException {
    String folder = folder(key);
    return once("LIST the uploads of", key, false, () -> page(folder, "/", "", "", MAX_BATCH_KEYS))
        .path("prefixes")
        .valueStream()
        .map(name -> name.asText().substring(folder.length()).replace("/", ""))
        .map(id -> new Upload(key, id, false))
        .toList();
  }

  private String folder(String key) {
    return prefix + PARTS + Digest.of("upload", key) + "/";
  }

  private String folder(Upload upload) {
    return folder(upload.key()) + id(upload.id()) + "/";
  }

  @Override
  public void delete(String key, @Nullable String etag) throws OriginException {
    once("DELETE", key, false, () -> remove(name(key, Kind.DENIED), etag));
  }

  /** Lists with the bucket's own names. */
  private JsonNode page(String folder, String delimiter, String first, String cursor, int maxKeys)
      throws IOException {
    String query =
        "?prettyPrint=false&maxResults="
            + maxKeys
            + parameter("prefix", folder)
            + parameter("delimiter", delimiter)
            + parameter("startOffset", first)
            + parameter("pageToken", cursor)
            + parameter("fields", LISTED);
    JsonNode page = json("GET", objects() + query, "", null, Kind.NO_BUCKET);
    if (!page.path("kind").asText().equals("storage#objects")) {
      throw StoreRefusal.foreign(new ResponseHead(200, Map.of()));
    }
    isBucketKnown = true;
    return page;
  }

  /** Stores an object in one request. */
  private Stored insert(
      String name, Map<String, String> headers, @Nullable String etag, Bytes bytes)
      throws IOException, OriginException {
    ObjectNode resource = resource(headers).put("name", name);
    ObjectChecksum sum = bytes.checksum();
    if (sum != null) {
      resource.put(
          sum.algorithm() == ObjectChecksum.Algorithm.MD5 ? "md5Hash" : "crc32c", sum.value());
    }
    String boundary = UUID.randomUUID().toString();
    String head = "--" + boundary + "\r\nContent-Type: ";
    String first = head + "application/json; charset=UTF-8\r\n\r\n" + resource + "\r\n";
    byte[] before =
        (first + head + resource.path("contentType").asText() + "\r\n\r\n").getBytes(UTF_8);
    byte[] after = ("\r\n--" + boundary + "--\r\n").getBytes(UTF_8);
    List<InputStream> pieces =
        List.of(new ByteArrayInputStream(before), bytes.stream(), new ByteArrayInputStream(after));
    Http.Content body =
        new Http.Content(
            new SequenceInputStream(Collections.enumeration(pieces)),
            before.length + bytes.length() + after.length);
    String path = "/upload" + objects() + condition(etag) + "&uploadType=multipart";
    String type = "multipart/related; boundary=" + boundary;
    return stored(json("POST", path, type, body, Kind.NO_BUCKET), headers);
  }

  /** Joins parts to a new object. One request takes only 32, so more are joined in rounds. */
  private Stored compose(
      String name,
      Upload upload,
      List<String> parts,
      Map<String, String> headers,
      @Nullable String etag)
      throws Exception {
    while (parts.size() > MAX_SOURCES) {
      parts =
          BoundedThreads.map(
              CONCURRENT_REQUESTS,
              parts.stream().gather(Gatherers.windowFixed(MAX_SOURCES)).toList(),
              some -> {
                String joined = newId();
                compose(folder(upload) + joined, upload, some, Map.of(), null);
                return joined;
              });
    }
    ObjectNode request = JSON.createObjectNode().set("destination", resource(headers));
    for (String part : parts) {
      request.withArrayProperty("sourceObjects").addObject().put("name", folder(upload) + id(part));
    }
    String path = objects() + "/" + Http.encode(name) + "/compose" + condition(etag);
    Http.Content body = Http.Content.of(JSON.writeValueAsBytes(request));
    return stored(json("POST", path, "application/json", body, Kind.NOT_FOUND), headers);
  }

  private String objects() {
    return "/storage/v1/b/" + bucket + "/o";
  }

  private static String condition(@Nullable String etag) throws OriginException {
    return "?prettyPrint=false"
        + (etag == null ? "" : "&ifGenerationMatch=" + (etag.isEmpty() ? "0" : tag(etag)));
  }

  private static Stored stored(JsonNode object, Map<String, String> headers) throws IOException {
    if (!object.hasNonNull("generation")) {
      throw new IOException("the answer names no generation");
    }
    return new Stored(etag(object.path("generation").asText()), "", headers);
  }

  private static ObjectNode resource(Map<String, String> headers) {
    ObjectNode resource = JSON.createObjectNode().put("contentType", "application/octet-stream");
    ObjectNode user = resource.putObject("metadata");
    headers.forEach((name, value) -> {
      if (STANDARD.contains(name)) { // The field of content-type is contentType.
        resource.put(CaseFormat.LOWER_HYPHEN.to(CaseFormat.LOWER_CAMEL, name), value);
      } else if (name.startsWith(USER)) {
        user.put(name.substring(USER.length()), value);
      }
    });
    return resource;
  }

  /**
   * @param missing what the status 404 means
   */
  private JsonNode json(
      String method, String path, String type, Http.@Nullable Content content, Kind missing)
      throws IOException {
    Download<ResponseHead> answer =
        send(method, path, type.isEmpty() ? Map.of() : Map.of("Content-Type", type), content);
    ResponseHead head = answer.head();
    byte[] body = answer.readAll(Element.MAX_BYTES);
    JsonNode document =
        head.header("content-type").startsWith("application/json")
            ? JSON.readTree(body)
            : JSON.missingNode();
    if (head.status() < 300) {
      return document;
    }
    if (!document.has("error") && !head.headers().containsKey("x-guploader-uploadid")) {
      throw StoreRefusal.foreign(head);
    }
    String text = document.path("error").path("message").asText();
    if (head.status() == 400 && text.contains("match calculated")) { // The bytes were damaged.
      throw new StoreRefusal(head, text, Kind.THROTTLED);
    }
    throw head.status() == 404
        ? new StoreRefusal(head, text, missing)
        : StoreRefusal.of(head, text);
  }

  private Download<ResponseHead> send(
      String method, String path, Map<String, String> headers, Http.@Nullable Content content)
      throws IOException {
    URI uri = URI.create(endpoint + path);
    Map<String, String> all = new HashMap<>(headers);
    if (credentials != null) {
      all.putAll(credentials.headers(uri));
    }
    Download<ResponseHead> answer = exchange(method, uri, all, content);
    if (credentials != null && answer.head().status() == 401) {
      credentials.refused();
    }
    return answer;
  }
}
