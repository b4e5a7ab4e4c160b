package io.blockring.node.serve.hub;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.flow.Permits;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.read.ServedObjects;
import io.blockring.node.serve.http.ObjectResponse;
import io.blockring.origin.hub.Repository;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.w3c.dom.Document;

/** Answers the requests of the Hub endpoint, each on a thread of its own. */
final class HubService {
  private static final int MAX_BODY_BYTES = 1 << 20;
  private static final int MAX_PATHS = 1_000;
  private static final int SHA_256_DIGITS = 64;

  private final Repositories repositories;
  private final ServedObjects objects;
  private final Permits reads;
  private final Xet xet;

  /**
   * @param reads only responses with the bytes of a file take a permit, so HEAD waits for none
   */
  HubService(Repositories repositories, ServedObjects objects, Permits reads, boolean isEncrypted) {
    this.repositories = repositories;
    this.objects = objects;
    this.reads = reads;
    this.xet = new Xet(objects, isEncrypted);
  }

  void answer(HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException, InterruptedException, TimeoutException {
    Repository repository = request.repository();
    ReadScope scope = reply.newScope();
    View view =
        request.verb().equals("xorb")
            ? repositories.openWithTicket(repository, request.parameter("ticket"), scope)
            : repositories.open(repository, request.token(), scope);
    if (request.verb().equals("auth-check")) {
      reply.begin(200).end();
      return;
    }
    Snapshot snapshot = view.snapshot(request.revision(), scope);
    repositories.remember(snapshot);
    switch (request.verb()) {
      case "resolve" -> resolve(snapshot, request, reply);
      case "revision" -> describe(snapshot, request.flag("blobs"), reply);
      case "tree" -> tree(snapshot, request, reply);
      case "paths-info" -> pathsInfo(snapshot, request, reply);
      case "refs" -> refs(snapshot, reply);
      case "xet-read-token" -> xet.token(snapshot, request, reply);
      case "xet" -> xet.reconstruction(snapshot, request, reply);
      case "xorb" -> {
        OpenObject file = open(snapshot, request.path(), reply);
        reply.acquire(reads, 1);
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
      throws HubException, ReadException, IOException, InterruptedException, TimeoutException {
    OpenObject file = open(snapshot, request.path(), reply);
    ObjectResponse response = ObjectResponse.of(file, file.etag(), request.headers());
    if (!reply.isHead() && response.length() > 0) {
      reply.acquire(reads, 1);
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

  /** The description has what loaders read. Cards, tags and counts stay with the Hub. */
  private static void describe(Snapshot snapshot, boolean withSizes, HubReply reply)
      throws ReadException, IOException {
    HubReply.Document document = reply.new Document();
    document.json.writeStartObject();
    document.json.writeStringField("id", snapshot.repository().id());
    document.json.writeStringField("sha", snapshot.commit());
    document.json.writeBooleanField("private", false);
    document.json.writePOJOField("gated", snapshot.view().isPublic() ? false : "manual");
    document.json.writePOJOField("tags", List.of());
    document.json.writeArrayFieldStart("siblings");
    snapshot.list(
        "", true, reply::newScope, (path, file) -> document.add(sibling(path, file, withSizes)));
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

  /** The tree has no pages, because some clients read only the first. */
  private static void tree(Snapshot snapshot, HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException {
    String top = request.path().replaceFirst("/$", "");
    if (!top.isEmpty() && snapshot.folder(top, reply.newScope()) == null) {
      throw HubException.noEntry(snapshot, top);
    }
    HubReply.Document document = reply.new Document();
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

  private static void pathsInfo(Snapshot snapshot, HubRequest request, HubReply reply)
      throws HubException, ReadException, IOException {
    List<Map<String, Object>> found = new ArrayList<>();
    for (String path : paths(request, reply)) {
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

  private static List<String> paths(HubRequest request, HubReply reply)
      throws HubException, IOException {
    byte[] body = reply.requestBody().readNBytes(MAX_BODY_BYTES + 1);
    List<String> paths = new ArrayList<>();
    if (String.valueOf(request.headers().joined("content-type")).startsWith("application/json")) {
      try {
        HubReply.JSON.readTree(body).path("paths").forEach(path -> paths.add(path.asText()));
      } catch (IOException e) {
        throw new HubException(400, "the body is not JSON of at most " + MAX_BODY_BYTES + " bytes");
      }
    } else {
      paths.addAll(HubRequest.values(new String(body, UTF_8), "paths"));
    }
    if (body.length > MAX_BODY_BYTES
        || paths.size() > MAX_PATHS
        || paths.stream().anyMatch(path -> path.length() > HubRequest.MAX_PATH_BYTES)) {
      throw new HubException(
          413,
          "a request has at most %d paths of %d bytes each"
              .formatted(MAX_PATHS, HubRequest.MAX_PATH_BYTES));
    }
    return paths;
  }

  /** Only the default branch is named. Any other ref works when a client asks for it. */
  private static void refs(Snapshot main, HubReply reply) throws IOException {
    Map<String, String> branch =
        Map.of("name", "main", "ref", "refs/heads/main", "targetCommit", main.commit());
    reply.begin(200);
    reply.endWithJson(
        Map.of("branches", List.of(branch), "tags", List.of(), "converts", List.of()));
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
