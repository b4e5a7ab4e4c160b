package io.blockring.origin.azure;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpMethod;
import com.azure.core.http.HttpPipelineBuilder;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.policy.AddDatePolicy;
import com.azure.core.http.rest.PagedResponse;
import com.azure.core.util.BinaryData;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobContainerClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.blob.models.AccessTier;
import com.azure.storage.blob.models.BlobHttpHeaders;
import com.azure.storage.blob.models.BlobItem;
import com.azure.storage.blob.models.BlobItemProperties;
import com.azure.storage.blob.models.BlobListDetails;
import com.azure.storage.blob.models.BlobRequestConditions;
import com.azure.storage.blob.models.ListBlobsOptions;
import com.azure.storage.blob.options.BlockBlobCommitBlockListOptions;
import com.azure.storage.blob.options.BlockBlobSimpleUploadOptions;
import com.azure.storage.blob.options.BlockBlobStageBlockOptions;
import com.azure.storage.blob.specialized.BlockBlobClient;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OriginWriter;
import io.blockring.origin.cloud.CloudStore;
import io.blockring.origin.cloud.ObjectHeaders;
import io.blockring.origin.remote.CredentialsFailure;
import io.blockring.origin.remote.Download;
import io.blockring.origin.remote.HostNetwork;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.NameSource;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.net.URI;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import reactor.core.publisher.Mono;

/**
 * A container of Azure Blob Storage. A tag is Azure's ETag, and a part is an uncommitted block. The
 * SDK's pipeline only dates and signs requests: it has neither retries nor a log.
 */
final class AzureStore implements CloudStore {
  /** This is the first version whose listings can begin at a name. */
  private static final BlobServiceVersion VERSION = BlobServiceVersion.V2026_02_06;

  /** An account with a hierarchical namespace shows its directories as blobs with this mark. */
  private static final String IS_FOLDER = "hdi_isfolder";

  /** S3 clients know an object that has to be restored by this storage class. */
  private static final String ARCHIVED = "GLACIER";

  private final String prefix;
  private final String usualEndpoint;
  private final String givenEndpoint;
  private final HostNetwork network;
  private final AzureTransport transport;
  private final AzureCredentials credentials;
  private final BlobContainerClient container;
  private volatile String lastEndpoint;

  AzureStore(OriginSettings settings) {
    String[] names = settings.location().bucket().split("/");
    this.prefix = settings.location().prefix();
    this.usualEndpoint = "https://" + names[0] + ".blob.core.windows.net";
    this.givenEndpoint =
        settings.endpoint().isEmpty()
            ? endpointVariable(names[0])
            : settings.endpoint().replaceFirst("/$", "")
                + (settings.options().flag("pathStyle") ? "/" + names[0] : "");
    this.lastEndpoint = givenEndpoint.isEmpty() ? usualEndpoint : givenEndpoint;
    this.network = HostNetwork.of(settings, "");
    this.transport = new AzureTransport(new Http(network, settings.limits()));
    this.credentials = AzureCredentials.of(names[0], settings.credentials(), transport);
    this.container =
        new BlobContainerClientBuilder()
            .endpoint(usualEndpoint)
            .containerName(names[1])
            .serviceVersion(VERSION)
            .pipeline(new HttpPipelineBuilder().httpClient(new Sender()).build())
            .buildClient();
  }

  private static String endpointVariable(String account) {
    String endpoint = HostNetwork.variable("AZURE_STORAGE_SERVICE_ENDPOINT");
    return List.of("", account).contains(HostNetwork.variable("AZURE_STORAGE_ACCOUNT"))
        ? endpoint
        : "";
  }

  @Override
  public String route() {
    return network.route(URI.create(lastEndpoint), credentials.source());
  }

  /** The SDK's own download would copy the bytes, and resume on its own. */
  @Override
  public Download<ResponseHead> get(String key, String range, @Nullable String tag) {
    HttpRequest request =
        new HttpRequest(range.isEmpty() ? HttpMethod.HEAD : HttpMethod.GET, blob(key).getBlobUrl());
    request.setHeader(HttpHeaderName.fromString("x-ms-version"), VERSION.getVersion());
    request.setHeader(HttpHeaderName.CONTENT_LENGTH, "0"); // The SDK signs wrongly without it.
    if (!range.isEmpty()) {
      request.setHeader(HttpHeaderName.RANGE, range);
    }
    if (tag != null) {
      request.setHeader(HttpHeaderName.IF_MATCH, quoted(tag));
    }
    Download<ResponseHead> answer =
        ((AzureTransport.Answer) container.getHttpPipeline().sendSync(request, Context.NONE))
            .download();
    if (answer.head().header("x-ms-meta-" + IS_FOLDER).equalsIgnoreCase("true")) {
      answer.close();
      throw new StoreRefusal(answer.head(), "(this is a directory)", Kind.NOT_FOUND);
    }
    return answer;
  }

  @Override
  public Description describe(ResponseHead head) {
    Map<String, String> headers =
        ObjectHeaders.of(head.headers(), "x-ms-meta-")
            .renamed(name -> name.startsWith("blockring_") ? name.replace('_', '-') : name)
            .forReaders();
    if (head.header("x-ms-access-tier").equals(AccessTier.ARCHIVE.toString())) {
      headers.put("x-amz-storage-class", ARCHIVED);
    }
    String md5 = head.header("content-md5");
    return new Description(
        tag(head.header("etag")),
        head.number("content-length"),
        md5.isEmpty() ? null : new ObjectChecksum(ObjectChecksum.Algorithm.MD5, md5),
        headers);
  }

  @Override
  public NameSource.Batch list(
      String folder, String delimiter, String first, String cursor, int maxKeys) {
    ListBlobsOptions options =
        new ListBlobsOptions()
            .setPrefix(prefix + folder)
            .setStartFrom(first.isEmpty() ? null : prefix + first)
            .setMaxResultsPerPage(maxKeys)
            .setDetails(new BlobListDetails().setRetrieveMetadata(true));
    var pages =
        delimiter.isEmpty()
            ? container.listBlobs(options, null)
            : container.listBlobsByHierarchy(delimiter, options, null);
    PagedResponse<BlobItem> page =
        (cursor.isEmpty() ? pages.iterableByPage() : pages.iterableByPage(cursor))
            .iterator()
            .next();
    List<ListPage.Entry> entries =
        page.getValue().stream()
            .filter(
                item ->
                    item.getMetadata() == null
                        || !"true".equalsIgnoreCase(item.getMetadata().get(IS_FOLDER)))
            .map(this::entry)
            .toList();
    String next = page.getContinuationToken();
    return new NameSource.Batch(entries, next == null || next.isEmpty() ? null : next);
  }

  private ListPage.Entry entry(BlobItem item) {
    String name = item.getName().substring(prefix.length());
    if (item.isPrefix()) {
      return new ListPage.Entry(name, true, 0, "", 0);
    }
    BlobItemProperties blob = item.getProperties();
    return new ListPage.Entry(
        name,
        false,
        blob.getContentLength(),
        CloudStore.etag(tag(blob.getETag())),
        blob.getLastModified().toInstant().toEpochMilli(),
        AccessTier.ARCHIVE.equals(blob.getAccessTier()) ? ARCHIVED : "");
  }

  @Override
  public String put(String key, Map<String, String> headers, @Nullable String tag, Payload bytes) {
    ObjectHeaders given = forAzure(headers);
    var options =
        new BlockBlobSimpleUploadOptions(data(bytes))
            .setHeaders(standard(given))
            .setMetadata(given.user())
            .setContentMd5(md5(bytes))
            .setRequestConditions(conditions(tag));
    return tag(blob(key).uploadWithResponse(options, null, Context.NONE).getValue().getETag());
  }

  /** Hex digits are valid Base64, which a block's id has to be. */
  @Override
  public void putPart(OriginWriter.Upload upload, String part, Payload bytes) {
    var options = new BlockBlobStageBlockOptions(part, data(bytes)).setContentMd5(md5(bytes));
    blob(upload.key()).stageBlockWithResponse(options, null, Context.NONE);
  }

  @Override
  public String complete(
      OriginWriter.Upload upload,
      List<String> parts,
      Map<String, String> headers,
      @Nullable String tag) {
    ObjectHeaders given = forAzure(headers);
    var options =
        new BlockBlobCommitBlockListOptions(parts)
            .setHeaders(standard(given))
            .setMetadata(given.user())
            .setRequestConditions(conditions(tag));
    return tag(
        blob(upload.key())
            .commitBlockListWithResponse(options, null, Context.NONE)
            .getValue()
            .getETag());
  }

  /** Azure deletes uncommitted blocks at the blob's next commit, or after a week. */
  @Override
  public void abort(OriginWriter.Upload upload) {}

  @Override
  public List<OriginWriter.Upload> uploads(String key) {
    return List.of();
  }

  @Override
  public void delete(String key, @Nullable String tag) {
    blob(key).deleteWithResponse(null, conditions(tag), null, Context.NONE);
  }

  @Override
  public void close() {
    transport.http().close();
  }

  private BlockBlobClient blob(String key) {
    if (key.contains("\\")) {
      throw new StoreRefusal(
          new ResponseHead(400, Map.of()),
          "(Azure takes a backslash for a slash, so the name would lead to another file)",
          Kind.DENIED);
    }
    return container.getBlobClient(prefix + key).getBlockBlobClient();
  }

  private static BinaryData data(Payload bytes) {
    return BinaryData.fromStream(bytes.content().bytes(), bytes.content().length());
  }

  private static byte @Nullable [] md5(Payload bytes) {
    return bytes.md5().isEmpty() ? null : Base64.getDecoder().decode(bytes.md5());
  }

  /** A name of Azure's metadata must be an identifier of C#. */
  private static ObjectHeaders forAzure(Map<String, String> headers) {
    return ObjectHeaders.of(headers, ObjectHeaders.S3_PREFIX)
        .renamed(name -> name.replaceAll("\\W", "_"));
  }

  private static BlobHttpHeaders standard(ObjectHeaders headers) {
    Map<String, String> given = headers.standard();
    return new BlobHttpHeaders()
        .setCacheControl(given.get("cache-control"))
        .setContentDisposition(given.get("content-disposition"))
        .setContentEncoding(given.get("content-encoding"))
        .setContentLanguage(given.get("content-language"))
        .setContentType(given.get("content-type"));
  }

  private static BlobRequestConditions conditions(@Nullable String tag) {
    BlobRequestConditions none = new BlobRequestConditions();
    return tag == null
        ? none
        : tag.isEmpty() ? none.setIfNoneMatch("*") : none.setIfMatch(quoted(tag));
  }

  private static String quoted(String tag) {
    return "\"" + tag + "\"";
  }

  /** An ETag has quotes in a header, and none in a listing. */
  private static String tag(String etag) {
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
  private final class Sender implements HttpClient {

    /** The SDK sends its uploads this way, and waits for them on the caller's thread. */
    @Override
    public Mono<HttpResponse> send(HttpRequest request) {
      return Mono.fromCallable(() -> sendSync(request, Context.NONE));
    }

    @Override
    public HttpResponse sendSync(HttpRequest request, Context context) {
      try {
        return exchange(request, context);
      } catch (CredentialsFailure e) {
        // The SDK's listings replace an exception with its cause.
        throw new IllegalStateException(e);
      }
    }

    private HttpResponse exchange(HttpRequest request, Context context) {
      AzureCredentials.Access access = credentials.access().get();
      String endpoint =
          Stream.of(givenEndpoint, access.endpoint(), usualEndpoint)
              .filter(one -> !one.isEmpty())
              .findFirst()
              .orElseThrow()
              .replaceFirst("/$", "");
      lastEndpoint = endpoint;
      request.setUrl(endpoint + request.getUrl().getFile());
      AzureTransport.Answer answer =
          (AzureTransport.Answer)
              new HttpPipelineBuilder()
                  .httpClient(transport)
                  .policies(new AddDatePolicy(), access.signer())
                  .build()
                  .sendSync(request, context);
      ResponseHead head = answer.download().head();
      boolean isAzures = head.headers().containsKey("x-ms-request-id");
      if (!isAzures || head.status() >= 300) {
        answer.bytes(); // This keeps the connection.
        throw isAzures ? refusal(head) : StoreRefusal.foreign(head);
      }
      if (request.getHttpMethod() == HttpMethod.PUT
          || request.getHttpMethod() == HttpMethod.DELETE) {
        answer.bytes();
      }
      return answer;
    }
  }
}
