package io.blockring.origin.gcs;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.CloudStore;
import io.blockring.origin.cloud.ObjectHeaders;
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
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The HTTP requests of one bucket, with the bucket's own names. Reads use the XML API, because only
 * that sends an object's metadata with its bytes. All else uses the JSON API, because only there
 * can a large upload have a condition. Conditions are those of {@link CloudStore}.
 */
final class GcsApi implements AutoCloseable {
  private static final JsonMapper JSON = new JsonMapper();
  private static final int MAX_DOCUMENT_BYTES = 8 << 20;
  private static final String LISTED =
      "kind,nextPageToken,prefixes,items(name,size,generation,updated)";
  private static final Pattern XML_ERROR =
      Pattern.compile(
          "<Code>(\\w+)</Code>(?:<Message>([^<]*))?(?:.*<Details>([^<]*))?", Pattern.DOTALL);
  private static final Map<String, String> FIELDS =
      Map.of(
          "cache-control",
          "cacheControl",
          "content-disposition",
          "contentDisposition",
          "content-encoding",
          "contentEncoding",
          "content-language",
          "contentLanguage",
          "content-type",
          "contentType");

  private final String bucket;
  private final String endpoint;
  private final HostNetwork network;
  private final Http http;
  private final @Nullable GcsCredentials credentials;

  /** Once anything was found in the bucket, Google's own 404 is about the key. */
  private volatile boolean isBucketKnown;

  GcsApi(OriginSettings settings) {
    String emulator =
        settings.endpoint().isEmpty() ? HostNetwork.variable("STORAGE_EMULATOR_HOST") : "";
    String file = settings.credentials().text("file");
    this.bucket = settings.location().bucket();
    this.endpoint =
        Stream.of(
                settings.endpoint(),
                emulator,
                HostNetwork.variable("CLOUDSDK_API_ENDPOINT_OVERRIDES_STORAGE"),
                "https://storage.googleapis.com")
            .filter(one -> !one.isEmpty())
            .map(
                one ->
                    (one.contains("://") ? one : "http://" + one)
                        .replaceFirst("(/storage/v1)?/?$", ""))
            .findFirst()
            .orElseThrow();
    this.network =
        HostNetwork.of(settings, HostNetwork.variable("CLOUDSDK_CORE_CUSTOM_CA_CERTS_FILE"));
    this.http = new Http(network, settings.limits());
    // Google's libraries send an emulator no credentials either.
    boolean isAnonymous =
        settings.credentials().flag("anonymous") || (!emulator.isEmpty() && file.isEmpty());
    this.credentials = isAnonymous ? null : new GcsCredentials(file, network);
  }

  String route() {
    return network.route(
        URI.create(endpoint), credentials == null ? "nowhere (anonymous)" : credentials.source());
  }

  /** See {@link CloudStore#get}. */
  Download<ResponseHead> get(String name, String range, @Nullable String generation)
      throws IOException {
    // Without this header, Google unpacks an object that is stored with gzip, and ignores the
    // range.
    Map<String, String> headers = new HashMap<>(Map.of("Accept-Encoding", "gzip"));
    if (!range.isEmpty()) {
      headers.put("Range", range);
    }
    if (generation != null) {
      headers.put("x-goog-if-generation-match", generation);
    }
    Download<ResponseHead> answer =
        send(
            range.isEmpty() ? "HEAD" : "GET",
            "/" + bucket + "/" + Http.encode(name),
            headers,
            null);
    ResponseHead head = answer.head();
    if (head.status() >= 300) {
      throw refusal(name, head, new String(answer.readAll(MAX_DOCUMENT_BYTES), UTF_8));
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
  private StoreRefusal refusal(String name, ResponseHead head, String body) throws IOException {
    Matcher error = XML_ERROR.matcher(body);
    if (error.find()) {
      String text =
          error.group(1)
              + " "
              + Objects.toString(error.group(3), Objects.toString(error.group(2), ""));
      return switch (error.group(1)) {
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
          list(name, "", "", "", 1).path("items").path(0).path("name").asText().equals(name);
      return exists && !isGoogles ? StoreRefusal.foreign(head) : StoreRefusal.of(head, "");
    } catch (StoreRefusal e) {
      // A denial shows that the bucket exists.
      isBucketKnown |= e.kind() == Kind.DENIED;
      return e.kind() == Kind.DENIED && isGoogles ? StoreRefusal.of(head, "") : e;
    }
  }

  /** See {@link CloudStore#list}. */
  JsonNode list(String prefix, String delimiter, String first, String cursor, int maxKeys)
      throws IOException {
    StringBuilder query = new StringBuilder("?prettyPrint=false&maxResults=" + maxKeys);
    new TreeMap<>(
            Map.of(
                "prefix",
                prefix,
                "delimiter",
                delimiter,
                "startOffset",
                first,
                "pageToken",
                cursor,
                "fields",
                LISTED))
        .forEach(
            (name, value) ->
                query.append(value.isEmpty() ? "" : "&" + name + "=" + Http.encode(value)));
    JsonNode page = json("GET", objects() + query, "", null, Kind.NO_BUCKET);
    if (!page.path("kind").asText().equals("storage#objects")) {
      throw StoreRefusal.foreign(new ResponseHead(200, Map.of()));
    }
    isBucketKnown = true;
    return page;
  }

  /** Stores an object in one request, and returns its generation. */
  String insert(
      String name,
      Map<String, String> headers,
      @Nullable String generation,
      CloudStore.Payload bytes)
      throws IOException {
    ObjectNode resource = resource(headers).put("name", name);
    if (!bytes.md5().isEmpty()) {
      resource.put("md5Hash", bytes.md5());
    }
    if (!bytes.crc32c().isEmpty()) {
      resource.put("crc32c", bytes.crc32c());
    }
    String boundary = UUID.randomUUID().toString();
    byte[] before =
        ("--"
                + boundary
                + "\r\nContent-Type: application/json; charset=UTF-8\r\n\r\n"
                + resource
                + "\r\n--"
                + boundary
                + "\r\nContent-Type: "
                + resource.path("contentType").asText()
                + "\r\n\r\n")
            .getBytes(UTF_8);
    byte[] after = ("\r\n--" + boundary + "--\r\n").getBytes(UTF_8);
    List<InputStream> pieces =
        List.of(
            new ByteArrayInputStream(before),
            bytes.content().bytes(),
            new ByteArrayInputStream(after));
    Http.Content body =
        new Http.Content(
            new SequenceInputStream(Collections.enumeration(pieces)),
            before.length + bytes.content().length() + after.length);
    String path = "/upload" + objects() + condition(generation) + "&uploadType=multipart";
    return generation(
        json("POST", path, "multipart/related; boundary=" + boundary, body, Kind.NO_BUCKET));
  }

  /** Joins at most 32 objects to a new one, and returns its generation. */
  String compose(
      String name, List<String> sources, Map<String, String> headers, @Nullable String generation)
      throws IOException {
    ObjectNode request = JSON.createObjectNode().set("destination", resource(headers));
    sources.forEach(
        source -> request.withArrayProperty("sourceObjects").addObject().put("name", source));
    String path = objects() + "/" + Http.encode(name) + "/compose" + condition(generation);
    return generation(
        json(
            "POST",
            path,
            "application/json",
            Http.Content.of(JSON.writeValueAsBytes(request)),
            Kind.NOT_FOUND));
  }

  void delete(String name, @Nullable String generation) throws IOException {
    json(
        "DELETE",
        objects() + "/" + Http.encode(name) + condition(generation),
        "",
        null,
        Kind.NOT_FOUND);
  }

  private String objects() {
    return "/storage/v1/b/" + bucket + "/o";
  }

  private static String condition(@Nullable String generation) {
    return "?prettyPrint=false"
        + (generation == null
            ? ""
            : "&ifGenerationMatch=" + (generation.isEmpty() ? "0" : generation));
  }

  private static String generation(JsonNode object) throws IOException {
    if (!object.hasNonNull("generation")) {
      throw new IOException("the answer names no generation");
    }
    return object.path("generation").asText();
  }

  private static ObjectNode resource(Map<String, String> headers) {
    ObjectHeaders given = ObjectHeaders.of(headers, ObjectHeaders.S3_PREFIX);
    ObjectNode resource = JSON.createObjectNode().put("contentType", "application/octet-stream");
    given.standard().forEach((name, value) -> resource.put(FIELDS.get(name), value));
    given.user().forEach(resource.putObject("metadata")::put);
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
    byte[] body = answer.readAll(MAX_DOCUMENT_BYTES);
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
    Download<ResponseHead> answer = http.send(method, uri, all, content);
    if (credentials != null && answer.head().status() == 401) {
      credentials.refused();
    }
    return answer;
  }

  @Override
  public void close() {
    http.close();
  }
}
