package io.blockring.origin.azure;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpRequest;
import com.azure.core.util.DateTimeRfc1123;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.cloud.CloudOrigin;
import io.blockring.origin.cloud.Element;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * A container of Azure Blob Storage. A tag is Azure's ETag, and a part is an uncommitted block,
 * which Azure deletes at the blob's next commit, or after a week. Microsoft's libraries only date
 * and sign the requests.
 */
final class AzureOrigin extends CloudOrigin {
  /** This is the first version whose listings can begin at a name. */
  private static final String VERSION = "2026-02-06";

  /** An account with a hierarchical namespace shows its directories as blobs with this mark. */
  private static final String IS_FOLDER = "hdi_isfolder";

  /** S3 clients know an object that has to be restored by this storage class. */
  private static final String ARCHIVED = "GLACIER";

  private final String usualEndpoint;
  private final String givenEndpoint;

  private final AzureCredentials credentials;
  private final String container;
  private volatile String lastEndpoint;

  AzureOrigin(OriginSettings settings, OriginCounters counters) {
    super(settings, counters, "");
    String[] names = settings.location().bucket().split("/");
    this.usualEndpoint = "https://" + names[0] + ".blob.core.windows.net";
    this.givenEndpoint =
        settings.endpoint().isEmpty()
            ? AzureCredentials.variable(names[0], "AZURE_STORAGE_SERVICE_ENDPOINT")
            : settings.endpoint().replaceFirst("/$", "")
                + (settings.options().flag("pathStyle") ? "/" + names[0] : "");
    this.lastEndpoint = givenEndpoint.isEmpty() ? usualEndpoint : givenEndpoint;

    this.credentials =
        AzureCredentials.of(names[0], settings.credentials(), new AzureTransport(http));
    this.container = names[1];
  }

  @Override
  public String route() {
    return network.route(URI.create(lastEndpoint), credentials.source());
  }

  @Override
  public Download<ResponseHead> get(String key, String range, @Nullable String etag)
      throws IOException, OriginException {
    Map<String, String> headers = condition(etag);
    if (!range.isEmpty()) {
      headers.put("range", range);
    }
    HttpMethod method = range.isEmpty() ? HttpMethod.HEAD : HttpMethod.GET;
    Download<ResponseHead> answer = send(method, blob(key), headers, null);
    if (answer.head().header("x-ms-meta-" + IS_FOLDER).equalsIgnoreCase("true")) {
      answer.close();
      throw new StoreRefusal(answer.head(), "(this is a directory)", Kind.NOT_FOUND);
    }
    return answer;
  }

  @Override
  public Description describe(ResponseHead head) {
    var headers =
        forReaders(
            head,
            "x-ms-meta-",
            name -> name.startsWith("blockring_") ? name.replace('_', '-') : name);
    if (head.header("x-ms-access-tier").equals("Archive")) {
      headers.put("x-amz-storage-class", ARCHIVED);
    }
    String md5 = head.header("content-md5");
    return new Description(
        unquoted(head.header("etag")),
        head.number("content-length"),
        md5.isEmpty() ? null : new ObjectChecksum(ObjectChecksum.Algorithm.MD5, md5),
        headers);
  }

  @Override
  public Batch namesFrom(String folder, String delimiter, String first, String cursor, int maxKeys)
      throws IOException {
    String query =
        "?restype=container&comp=list&include=metadata&maxresults="
            + maxKeys
            + parameter("prefix", prefix + folder)
            + parameter("delimiter", delimiter)
            + parameter("startFrom", first.isEmpty() ? "" : prefix + first)
            + parameter("marker", cursor);
    Download<ResponseHead> answer = send(HttpMethod.GET, query, Map.of(), null);
    Element page = Element.parse(answer.readAll(Element.MAX_BYTES));
    if (!page.name().equals("EnumerationResults")) {
      throw StoreRefusal.foreign(answer.head());
    }
    List<ListPage.Entry> entries = new ArrayList<>();
    for (Element item : page.first("Blobs").children()) {
      String name = item.text("Name").substring(prefix.length());
      if (item.name().equals("BlobPrefix")) {
        entries.add(new ListPage.Entry(name, true, 0, "", 0));
      } else if (!item.first("Metadata").text(IS_FOLDER).equalsIgnoreCase("true")) {
        entries.add(entry(name, item.first("Properties")));
      }
    }
    return new Batch(entries, page.text("NextMarker").isEmpty() ? null : page.text("NextMarker"));
  }

  private static ListPage.Entry entry(String name, Element blob) {
    return new ListPage.Entry(
        name,
        false,
        Long.parseLong(blob.text("Content-Length")),
        etag(unquoted(blob.text("Etag"))),
        new DateTimeRfc1123(blob.text("Last-Modified")).getDateTime().toInstant().toEpochMilli(),
        blob.text("AccessTier").equals("Archive") ? ARCHIVED : "");
  }

  @Override
  public Stored put(String key, Map<String, String> headers, @Nullable String etag, Bytes bytes)
      throws OriginException {
    Map<String, String> all = forAzure(headers, etag);
    all.put("x-ms-blob-type", "BlockBlob");
    return new Stored(once("PUT", key, true, () -> upload(blob(key), all, bytes)), "", headers);
  }

  /** Hex digits are valid Base64, which a block's id has to be. */
  @Override
  public String putPart(Upload upload, int number, Bytes bytes) throws OriginException {
    String part = newId();
    Callable<?> put =
        () -> upload(blob(upload.key()) + "?comp=block&blockid=" + part, new HashMap<>(), bytes);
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
    Map<String, String> all = forAzure(headers, etag);
    all.put("content-type", "application/xml");
    Callable<String> join = () -> upload(blob(upload.key()) + "?comp=blocklist", all, list(parts));
    return new Stored(once("COMPLETE", upload.key(), false, join), "", headers);
  }

  private static Bytes list(List<String> parts) {
    StringBuilder xml = new StringBuilder("<?xml version=\"1.0\" encoding=\"utf-8\"?><BlockList>");
    parts.forEach(part -> xml.append("<Latest>").append(id(part)).append("</Latest>"));
    return Bytes.withMd5((xml + "</BlockList>").getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public void abort(Upload upload) {}

  @Override
  public List<Upload> uploads(String key) {
    return List.of();
  }

  /** Azure documents its conditions, and verifies no CRC32C. */
  @Override
  public boolean honours(Conditional conditional, String probeKey) {
    return !conditional.operation().isCrc();
  }

  /** Returns the blob's new ETag. A block has none. */
  private String upload(String target, Map<String, String> headers, Bytes bytes)
      throws IOException {
    ObjectChecksum sum = bytes.checksum();
    if (sum != null && sum.algorithm() == ObjectChecksum.Algorithm.MD5) {
      headers.put("content-md5", sum.value());
    }
    Download<ResponseHead> answer = send(HttpMethod.PUT, target, headers, bytes);
    answer.readAll(Element.MAX_BYTES);
    return etag(unquoted(answer.head().header("etag")));
  }

  @Override
  public void delete(String key, @Nullable String etag) throws OriginException {
    Callable<?> delete =
        () -> send(HttpMethod.DELETE, blob(key), condition(etag), null).readAll(Element.MAX_BYTES);
    ifExists(() -> once("DELETE", key, false, delete));
  }

  private String blob(String key) {
    if (key.contains("\\")) {
      throw unsent(
          "(Azure takes a backslash for a slash, so the name would lead to another file)",
          Kind.DENIED);
    }
    return "/" + Http.encode(prefix + key);
  }

  /** A name of Azure's metadata must be an identifier of C#. */
  private static Map<String, String> forAzure(Map<String, String> headers, @Nullable String etag)
      throws OriginException {
    Map<String, String> all = condition(etag);
    headers.forEach((name, value) -> {
      if (STANDARD.contains(name)) {
        all.put("x-ms-blob-" + name, value);
      } else if (name.startsWith(USER)) {
        String identifier = name.substring(USER.length()).replaceAll("\\W|^(?=\\d)", "_");
        all.put("x-ms-meta-" + identifier, value);
      }
    });
    return all;
  }

  private static Map<String, String> condition(@Nullable String etag) throws OriginException {
    return expecting(etag == null || etag.isEmpty() ? etag : '"' + tag(etag) + '"', Map.of());
  }

  /** An ETag has quotes in a header, and none in a listing. */
  private static String unquoted(String etag) {
    return etag.replace("\"", "");
  }

  private static StoreRefusal refusal(ResponseHead head) {
    String code = head.header("x-ms-error-code");
    return switch (code) {
      case "ContainerNotFound", "ContainerBeingDeleted" ->
          new StoreRefusal(head, code, Kind.NO_BUCKET);
      case "BlobArchived", "BlobBeingRehydrated" ->
          new StoreRefusal(head, code + " (rehydrate the blob in its container)", Kind.ARCHIVED);
      case "BlobAlreadyExists" -> new StoreRefusal(head, code, Kind.CHANGED);
      case "Md5Mismatch" -> new StoreRefusal(head, code, Kind.THROTTLED);
      case "InvalidBlockList" -> new StoreRefusal(head, code, Kind.NOT_FOUND);
      // A private container does not admit to a stranger that it exists.
      case "AuthenticationFailed", "ResourceNotFound", "PublicAccessNotPermitted" ->
          StoreRefusal.ofCredentials(head, code);
      case "AuthorizationFailure" ->
          StoreRefusal.ofCredentials(head, code + " (check the key, and the account's firewall)");
      case "InvalidBlobOrBlock" ->
          StoreRefusal.of(
              head,
              code
                  + " (another tool has left an unfinished upload of this name: write a small file over it, or wait a week)");
      case "LeaseIdMissing", "BlobImmutableDueToPolicy", "SnapshotsPresent" ->
          new StoreRefusal(head, code, Kind.DENIED);
      case "AuthorizationPermissionMismatch" ->
          StoreRefusal.of(
              head,
              code
                  + " (reading needs the role Storage Blob Data Reader, writing Storage Blob Data Contributor)");
      default -> StoreRefusal.of(head, code);
    };
  }

  /** Sends a request to the account's real address, with its current credentials. */
  private Download<ResponseHead> send(
      HttpMethod method, String target, Map<String, String> headers, @Nullable Bytes body)
      throws IOException {
    AzureCredentials.Access access = credentials.access().get();
    String named = givenEndpoint.isEmpty() ? access.endpoint() : givenEndpoint;
    String endpoint = (named.isEmpty() ? usualEndpoint : named).replaceFirst("/$", "");
    lastEndpoint = endpoint;
    HttpRequest request = new HttpRequest(method, endpoint + "/" + container + target);
    headers.forEach((name, value) -> request.setHeader(HttpHeaderName.fromString(name), value));
    request.setHeader(HttpHeaderName.fromString("x-ms-version"), VERSION);
    // The signature covers the length, also one of 0.
    request.setHeader(HttpHeaderName.CONTENT_LENGTH, body == null ? "0" : "" + body.length());
    AzureTransport.sign(request, access.signer());
    URI uri = URI.create(request.getUrl().toString());
    Http.Content content = body == null ? null : new Http.Content(body.stream(), body.length());
    var answer = exchange(method.name(), uri, request.getHeaders().toMap(), content);
    ResponseHead head = answer.head();
    boolean isAzures = head.headers().containsKey("x-ms-request-id");
    if (!isAzures || head.status() >= 300) {
      answer.readAll(Element.MAX_BYTES); // This keeps the connection.
      throw isAzures ? refusal(head) : StoreRefusal.foreign(head);
    }
    return answer;
  }
}
