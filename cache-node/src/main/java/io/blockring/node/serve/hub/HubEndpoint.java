package io.blockring.node.serve.hub;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TlsIdentity;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.read.Outcomes;
import io.blockring.node.read.Outcomes.Outcome;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.HttpConnection;
import io.blockring.node.serve.http.ObjectPort;
import io.blockring.node.serve.http.ObjectResponse;
import io.blockring.node.serve.http.PortSettings;
import io.blockring.node.serve.http.RefusedException;
import io.blockring.origin.OwnCluster;
import io.blockring.origin.hub.Document;
import io.blockring.origin.hub.Repository;
import io.blockring.origin.remote.Http;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Serves the volumes of a Hub to the clients of {@code HF_ENDPOINT}, each request on a thread of
 * its own. Only responses with the bytes of a file take a permit, so HEAD waits for none. It knows
 * no keys of the cluster: a reader shows only its token of the Hub.
 */
public final class HubEndpoint extends ObjectPort<HubReply> {
  private static final int MAX_BODY_BYTES = 1 << 20;
  private static final int MAX_PATHS = 1_000;
  private static final int SHA_256_DIGITS = 64;

  /** A client gives up after 10 s, and a loader can do without what only the Hub knows. */
  private static final Duration DETAILS_WITHIN = Duration.ofSeconds(3);

  private final Repositories repositories;
  private final ServedObjects objects;
  private final Predicate<String> isOwnMark;
  private final Outcomes outcomes;
  private final Xet xet;
  private final boolean isEncrypted;

  /**
   * @param tls null for plain HTTP
   */
  public HubEndpoint(
      PortSettings settings,
      @Nullable TlsIdentity tls,
      Predicate<String> isOwnMark,
      Repositories repositories,
      ServedObjects objects,
      Outcomes outcomes) {
    super("Hub", settings, tls);
    this.isOwnMark = isOwnMark;
    this.repositories = repositories;
    this.objects = objects;
    this.outcomes = outcomes;
    this.isEncrypted = tls != null;
    this.xet = new Xet(objects, isEncrypted);
  }

  @Override
  protected HubReply newReply(
      HttpConnection connection, HttpHead.RequestLine line, String traceId) {
    return new HubReply(this, connection, line, outcomes);
  }

  @Override
  protected void answer(HttpHead.RequestLine line, HttpHead head, HubReply reply)
      throws HubException, RefusedException {
    String mark = head.joined(OwnCluster.HEADER);
    if (mark != null && isOwnMark.test(mark)) {
      throw HubException.ownCluster();
    }
    if (!isEncrypted) {
      reply.connection().requireKnownHost(head);
    }
    // Anybody can make up tokens, so the shares are those of the addresses.
    reply.askedBy(ApiKey.ANYONE.name());
    reply.connection().admit(Role.READER, ApiKey.ANYONE.name());
    reply.continueWithoutPermit(() -> {
      answerOnThread(line, head, reply);
      reply.count(Outcome.OK);
    });
  }

  private void answerOnThread(HttpHead.RequestLine line, HttpHead head, HubReply reply)
      throws HubException, ReadException, IOException, InterruptedException, RefusedException {
    ReadScope scope = reply.newScope();
    if (line.method().equals("GET") && line.target().equals("/api/whoami-v2")) {
      JsonNode user = json(repositories.whoami(HubRequest.token(head), scope));
      reply.begin(200);
      reply.endWithJson(user);
      return;
    }
    HubRequest request = HubRequest.parse(line, head);
    Repository repository = request.repository();
    // A ticket follows no branch, because it outlasts its token.
    View view =
        request.verb().equals("xorb") && Repository.isCommit(request.revision())
            ? repositories.openWithTicket(repository, request.parameter("ticket"), scope)
            : repositories.open(repository, request.token(), scope);
    if (request.verb().equals("auth-check")) {
      reply.begin(200).end();
      return;
    }
    if (request.verb().equals("refs")) {
      relay(view, "/refs", request.only("include_prs"), request, reply);
      return;
    }
    Snapshot snapshot = view.snapshot(request.revision(), scope);
    repositories.remember(snapshot);
    switch (request.verb()) {
      case "resolve" -> resolve(snapshot, request, reply);
      case "revision" -> describe(snapshot, request, reply);
      case "tree" -> tree(snapshot, request, reply);
      case "paths-info" -> pathsInfo(snapshot, request, reply);
      case "commits" -> {
        String path = "/commits/" + snapshot.commit();
        String query = request.only("expand[]", "p", "limit", "cursor");
        relay(view, path, query, request, reply);
      }
      case "xet-read-token" -> xet.token(snapshot, request, reply);
      case "xet" -> xet.reconstruction(snapshot, request, reply);
      case "xorb" -> {
        OpenObject file = open(snapshot, request.path(), reply);
        reply.acquire(pool, 1);
        xet.xorb(file, request, reply);
      }
      default -> throw new IllegalStateException("no handler for " + request.verb());
    }
  }

  private static OpenObject open(Snapshot snapshot, String path, HubReply reply)
      throws ReadException, HubException {
    ListPage.Entry file = snapshot.file(path, reply.newScope());
    if (file == null) {
      throw HubException.noEntry(snapshot, path);
    }
    return snapshot.open(file);
  }

  private void resolve(Snapshot snapshot, HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException, InterruptedException, RefusedException {
    OpenObject file = open(snapshot, request.path(), reply);
    ObjectResponse response = ObjectResponse.of(file, file.etag(), request.headers());
    if (!reply.isHead() && response.length() > 0) {
      reply.acquire(pool, 1);
    }
    reply
        .begin(response.status())
        .header("X-Repo-Commit", snapshot.commit())
        .header("ETag", file.etag())
        .header("Accept-Ranges", "bytes");
    if (response.status() / 100 != 2) {
      reply.header("Content-Range", response.status() == 416 ? "bytes */" + file.size() : "").end();
      return;
    }
    xet.announce(snapshot, file, request, reply);
    response.send(objects, reply.header("Content-Type", "application/octet-stream"));
  }

  /** Passes on a document that only the Hub has. */
  private void relay(View view, String path, String query, HubRequest request, HubReply reply)
      throws HubException, IOException {
    long deadlineNanos = reply.newScope().deadlineNanos();
    Document document = view.document(path + query, "", request.token(), deadlineNanos);
    if (document == null) {
      throw HubException.unknown(request.repository() + path);
    }
    pass(document, path, request, reply);
  }

  /** Passes a document of the Hub on. Its next page and its Xet hashes must lead here. */
  private void pass(Document document, String path, HubRequest request, HubReply reply)
      throws HubException, IOException {
    JsonNode json = json(document);
    for (JsonNode entry : json) {
      if (entry instanceof ObjectNode file) {
        file.remove("xetHash");
        if (Xet.isNeeded(file.path("size").asLong())) {
          file.put("xetHash", file.at("/lfs/oid").asText());
        }
      }
    }
    String next =
        "<%s%s?%s>; rel=\"next\"".formatted(request.api(isEncrypted), path, document.nextQuery());
    reply.begin(200).header("Link", document.nextQuery().isEmpty() ? "" : next);
    reply.endWithJson(json);
  }

  private static JsonNode json(Document document) throws HubException, IOException {
    JsonNode json = HubReply.JSON.readTree(document.json());
    if (document.status() != 200) {
      throw new HubException(document.status(), json.path("error").asText().strip());
    }
    return json;
  }

  /** Returns null when the Hub does not help soon. The names of the commit then have to do. */
  private static @Nullable Document details(
      Snapshot snapshot, String target, String form, HubRequest request) {
    long deadlineNanos = System.nanoTime() + DETAILS_WITHIN.toNanos();
    Document details = snapshot.view().document(target, form, request.token(), deadlineNanos);
    return details != null && (details.status() == 200 || details.status() == 400) ? details : null;
  }

  private static void describe(Snapshot snapshot, HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException {
    String target = "/revision/" + snapshot.commit();
    String query = request.only("expand", "expand[]", "securityStatus");
    Document details = details(snapshot, target + query, "", request);
    if (details == null && !query.isEmpty()) {
      details = details(snapshot, target, "", request);
    }
    ObjectNode fields = HubReply.JSON.createObjectNode().put("id", snapshot.repository().id());
    if (details != null && json(details) instanceof ObjectNode hubs) {
      fields.setAll(hubs);
    } else {
      fields.put("sha", snapshot.commit()).put("private", false).putArray("tags");
      fields.putPOJO("gated", snapshot.view().isPublic() ? false : "manual").putArray("siblings");
    }
    boolean hasFiles = fields.remove("siblings") != null || query.isEmpty();
    boolean withSizes = request.flag("blobs");
    HubReply.Chunks document = reply.new Chunks();
    document.json.writeStartObject();
    for (Map.Entry<String, JsonNode> field : fields.properties()) {
      document.json.writePOJOField(field.getKey(), field.getValue());
    }
    if (hasFiles) {
      document.json.writeArrayFieldStart("siblings");
      snapshot.list(
          "", true, reply::newScope, (path, file) -> document.add(sibling(path, file, withSizes)));
    }
    document.end();
  }

  private static Map<String, Object> sibling(String path, ListPage.Entry file, boolean withSize) {
    Map<String, Object> sibling = new LinkedHashMap<>(Map.of("rfilename", path));
    if (withSize) {
      sibling.putAll(Map.of("size", file.size(), "blobId", blobId(file)));
      if (isLarge(file)) {
        sibling.put("lfs", largeFile("sha256", file));
      }
    }
    return sibling;
  }

  /** Without {@code expand} the tree has no pages, because some clients read only the first. */
  private void tree(Snapshot snapshot, HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException {
    String top = request.path().replaceFirst("/$", "");
    if (!top.isEmpty() && snapshot.folder(top, reply.newScope()) == null) {
      throw HubException.noEntry(snapshot, top);
    }
    boolean isLaterPage = !request.parameter("cursor").isEmpty();
    if (isLaterPage || (request.flag("expand") && !snapshot.view().isOutage())) {
      String path = "/tree/" + snapshot.commit() + (top.isEmpty() ? "" : "/" + Http.encode(top));
      String query = request.only("expand", "recursive", "limit", "cursor");
      if (isLaterPage) {
        relay(snapshot.view(), path, query, request, reply);
        return;
      }
      Document page = details(snapshot, path + query, "", request);
      if (page != null) {
        pass(page, path, request, reply);
        return;
      }
    }
    HubReply.Chunks document = reply.new Chunks();
    document.json.writeStartArray();
    AtomicReference<String> last = new AtomicReference<>("");
    snapshot.list(
        top,
        request.flag("recursive"),
        reply::newScope,
        (path, entry) -> {
          // A recursive listing has no folders. Each stands before its first file.
          String before = last.getAndSet(path);
          for (int at = top.length(); (at = path.indexOf('/', at + 1)) >= 0; ) {
            if (!before.startsWith(path.substring(0, at + 1))) {
              document.add(directory(snapshot, path.substring(0, at)));
            }
          }
          document.add(entry.isPrefix() ? directory(snapshot, path) : file(path, entry));
        });
    document.end();
  }

  private void pathsInfo(Snapshot snapshot, HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException {
    List<Map<String, Object>> found = new ArrayList<>();
    Paths asked = paths(request, reply);
    if (asked.isExpanded()) {
      String target = "/paths-info/" + snapshot.commit();
      StringBuilder form = new StringBuilder("expand=true");
      asked.names().forEach(path -> form.append("&paths=").append(Http.encode(path)));
      Document details = details(snapshot, target, form.toString(), request);
      if (details != null) {
        pass(details, target, request, reply);
        return;
      }
    }
    for (String path : asked.names()) {
      String name = path.replaceFirst("/$", "");
      ListPage.Entry file = snapshot.file(name, reply.newScope());
      if (file != null) {
        found.add(file(name, file));
      } else if (snapshot.folder(name, reply.newScope()) != null) {
        found.add(directory(snapshot, name));
      }
    }
    reply.begin(200);
    reply.endWithJson(found);
  }

  private record Paths(List<String> names, boolean isExpanded) {}

  private static Paths paths(HubRequest request, HubReply reply) throws HubException, IOException {
    byte[] body = reply.connection().requestBody().readNBytes(MAX_BODY_BYTES + 1);
    List<String> paths = new ArrayList<>();
    boolean isExpanded;
    if (String.valueOf(request.headers().joined("content-type")).startsWith("application/json")) {
      try {
        JsonNode json = HubReply.JSON.readTree(body);
        isExpanded = json.path("expand").asBoolean();
        json.path("paths").forEach(path -> paths.add(path.asText()));
      } catch (IOException e) {
        throw new HubException(400, "the body is not JSON of at most " + MAX_BODY_BYTES + " bytes");
      }
    } else {
      String form = new String(body, UTF_8);
      isExpanded = HubRequest.values(form, "expand").stream().anyMatch(Boolean::parseBoolean);
      paths.addAll(HubRequest.values(form, "paths"));
    }
    if (body.length > MAX_BODY_BYTES
        || paths.size() > MAX_PATHS
        || paths.stream().anyMatch(path -> path.length() > Repository.MAX_PATH_BYTES)) {
      throw new HubException(
          413,
          "a request has at most %d paths of %d bytes each"
              .formatted(MAX_PATHS, Repository.MAX_PATH_BYTES));
    }
    return new Paths(paths, isExpanded);
  }

  /** Clients demand an id of a folder, and do nothing with it. */
  private static Map<String, Object> directory(Snapshot snapshot, String path) {
    return Map.of("type", "directory", "path", path, "size", 0, "oid", snapshot.commit());
  }

  private static Map<String, Object> file(String path, ListPage.Entry file) {
    Map<String, Object> entry =
        new HashMap<>(
            Map.of("type", "file", "path", path, "size", file.size(), "oid", blobId(file)));
    if (isLarge(file)) {
      entry.put("lfs", largeFile("oid", file));
    }
    if (Xet.isNeeded(file.size())) {
      entry.put("xetHash", hash(file.etag()));
    }
    return entry;
  }

  /** Returns a file's hash, which is its ETag without the quotes. */
  static String hash(String etag) {
    return etag.replace("\"", "");
  }

  private static boolean isLarge(ListPage.Entry file) {
    return hash(file.etag()).length() == SHA_256_DIGITS;
  }

  private static Map<String, Object> largeFile(String nameOfHash, ListPage.Entry file) {
    return Map.of(
        nameOfHash, hash(file.etag()), "size", file.size(), "pointerSize", pointer(file).length());
  }

  /** Git has this text in the place of a large file. See the specification of Git LFS. */
  private static String pointer(ListPage.Entry file) {
    return "version https://git-lfs.github.com/spec/v1\noid sha256:%s\nsize %d\n"
        .formatted(hash(file.etag()), file.size());
  }

  private static String blobId(ListPage.Entry file) {
    if (!isLarge(file)) {
      return hash(file.etag());
    }
    String blob = "blob " + pointer(file).length() + "\0" + pointer(file);
    return HexFormat.of().formatHex(Digest.algorithm("SHA-1").digest(blob.getBytes(UTF_8)));
  }
}
