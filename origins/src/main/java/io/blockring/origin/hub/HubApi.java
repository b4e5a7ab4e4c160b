package io.blockring.origin.hub;

import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.hub.HubClient.Address;
import io.blockring.origin.hub.HubClient.Reply;
import io.blockring.origin.remote.Http;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The calls of the Hub's API that we use. Each is sent anew. An empty token means none. */
record HubApi(HubClient client, AllowList allowed) {
  private static final Pattern HASH = Pattern.compile("[0-9a-f]{40}|[0-9a-f]{64}");
  private static final Pattern NAME =
      Pattern.compile(".*/api/(?:models|datasets)/(.+?)(?:/auth-check)?");

  /** The types into which answers are parsed. */
  static final List<Class<?>> ANSWERS = List.of(Description.class, Entry[].class, JsonNode.class);

  /** A document must fit into one message between members. */
  private static final int MAX_DOCUMENT_CHARACTERS = 1 << 20;

  /**
   * @param gated false, or the kind of gate
   */
  private record Description(
      @Nullable String id,
      @Nullable String sha,
      @JsonProperty("private") @Nullable Boolean isPrivate,
      @Nullable Object gated) {}

  private record Entry(
      @Nullable String type,
      @Nullable String path,
      long size,
      @Nullable String oid,
      @Nullable LargeFile lfs) {}

  private record LargeFile(@Nullable String oid) {}

  /**
   * Returns what a reader without a token may do.
   *
   * @param token only raises the rate limit
   * @param latest hears the commit of the default branch with its description, if the answer names
   *     it
   */
  Access visibility(
      Repository repository, String token, BiConsumer<String, Reply> latest, long deadlineNanos)
      throws OriginException {
    Reply reply = client.get(client.uri(repository.api()), token, deadlineNanos);
    if (reply.head().status() != 200) {
      return refusal(reply);
    }
    Description info = reply.as(Description.class);
    if (info.isPrivate() == null && !token.isEmpty()) {
      return visibility(repository, "", latest, deadlineNanos); // The token may have let it in.
    }
    if (Boolean.TRUE.equals(info.isPrivate())) {
      return Access.NOT_FOUND;
    }
    if (isRenamedAway(repository, reply, info.id())) {
      return Access.RENAMED;
    }
    client.witness(repository);
    if (info.sha() != null && Repository.isCommit(info.sha())) {
      latest.accept(info.sha(), reply);
    }
    return info.gated() == null || info.gated().equals(false) ? Access.PUBLIC : Access.GATED;
  }

  /** Returns whether a token may read the files of a gated or private repository. */
  Access check(Repository repository, String token, long deadlineNanos) throws OriginException {
    Reply reply = client.get(client.uri(repository.api() + "/auth-check"), token, deadlineNanos);
    Access yes = isRenamedAway(repository, reply, null) ? Access.RENAMED : Access.GRANTED;
    return reply.head().status() == 200 ? yes : refusal(reply);
  }

  /** The Hub redirects to the new name. Behind a proxy, only the description may show it. */
  private boolean isRenamedAway(Repository repository, Reply reply, @Nullable String described) {
    Matcher name = NAME.matcher(reply.head().uri().getPath());
    String id = described != null ? described : name.matches() ? name.group(1) : repository.id();
    return !id.equalsIgnoreCase(repository.id())
        && !allowed.allows(new Repository(repository.isDataSet(), id));
  }

  private static Access refusal(Reply reply) {
    return reply.head().header("x-error-code").equals("GatedRepo")
        ? Access.GATED
        : Access.NOT_FOUND;
  }

  /** Returns the commit of a ref; null when there is no such ref. */
  @Nullable String commit(
      Repository repository,
      String ref,
      String token,
      BiConsumer<String, Reply> described,
      long deadlineNanos)
      throws OriginException {
    URI uri = client.uri(repository.api() + "/revision/" + Http.encode(ref));
    Reply reply = find(uri, token, deadlineNanos);
    if (reply == null) {
      return null;
    }
    String commit = reply.as(Description.class).sha();
    if (commit == null || !Repository.isCommit(commit)) {
      throw new OriginException(Kind.BROKEN, reply.what() + ": the answer names no commit");
    }
    described.accept(commit, reply);
    return commit;
  }

  /** Whether a commit is among the latest of {@code main}. Not every proxy tells that. */
  boolean isOnMain(Repository repository, String commit, String token, long deadlineNanos) {
    try {
      URI uri = client.uri(repository.api() + "/commits/main");
      return Stream.of(client.document(uri, token, "", deadlineNanos).as(Description[].class))
          .anyMatch(one -> commit.equals(one.id()));
    } catch (OriginException e) {
      return false;
    }
  }

  /** Returns a document or the Hub's refusal. A form that is not empty is sent with POST. */
  Document relay(String target, String form, String token, long deadlineNanos)
      throws OriginException {
    Reply reply = client.document(client.uri(target), token, form, deadlineNanos);
    Document document = document(reply);
    if (document.json().length() > MAX_DOCUMENT_CHARACTERS) {
      throw new OriginException(
          Kind.BROKEN,
          "%s has more than %d characters".formatted(reply.what(), MAX_DOCUMENT_CHARACTERS));
    }
    return document;
  }

  static Document document(Reply reply) throws OriginException {
    String refusal = "the Hub refuses this request. " + reply.head().header("x-error-message");
    JsonNode json =
        reply.head().status() == 200
            ? reply.as(JsonNode.class)
            : HubClient.JSON.createObjectNode().put("error", refusal);
    if (json instanceof ObjectNode description && json.has("siblings")) {
      description.putArray("siblings"); // The tree has the files.
    }
    return new Document(
        reply.head().status(), json.toString(), reply.nextQuery(), System.currentTimeMillis());
  }

  /**
   * Returns the files of a commit; null when there is no such commit.
   *
   * @param scope follows the hash in each identity
   */
  @Nullable Tree tree(
      Repository repository, String commit, String scope, String token, long deadlineNanos)
      throws OriginException {
    List<ListPage.Entry> files = new ArrayList<>();
    Set<String> asked = new HashSet<>();
    for (String query = "recursive=true"; !query.isEmpty(); ) {
      URI page = client.uri(repository.api() + "/tree/" + commit + "?" + query);
      if (!asked.add(query)) {
        throw new OriginException(Kind.BROKEN, "the pages of " + page + " form a circle");
      }
      Reply reply = find(page, token, deadlineNanos);
      if (reply == null) {
        return null;
      }
      for (Entry entry : reply.as(Entry[].class)) {
        if ("file".equals(entry.type()) && hasUsableName(entry)) {
          files.add(file(repository.snapshot(commit), scope, entry, reply));
        }
      }
      if (files.size() > Tree.MAX_FILES) {
        throw new OriginException(
            Kind.BROKEN, "%s has more than %d files".formatted(repository, Tree.MAX_FILES));
      }
      query = reply.nextQuery();
    }
    return new Tree(files);
  }

  /** One odd name, such as the {@code Icon\r} of macOS, must not hide the other files. */
  private static boolean hasUsableName(Entry entry) {
    String path = Objects.requireNonNullElse(entry.path(), "");
    return Repository.isPath(path)
        && path.getBytes(StandardCharsets.UTF_8).length <= Repository.MAX_PATH_BYTES;
  }

  /** The Hub shows stars in place of the hashes to a token that may not read the files. */
  private static ListPage.Entry file(String snapshot, String scope, Entry entry, Reply reply)
      throws OriginException {
    String hash = Objects.toString(entry.lfs() == null ? entry.oid() : entry.lfs().oid());
    String path = Objects.requireNonNullElse(entry.path(), "");
    if (!HASH.matcher(hash).matches() || entry.size() < 0) {
      throw new OriginException(
          hash.contains("*") ? Kind.DENIED : Kind.BROKEN,
          "%s: '%s' has the hash '%s' and %d bytes"
              .formatted(reply.what(), path, hash, entry.size()));
    }
    return Tree.file(
        snapshot + path, entry.size(), new Identity(Identity.Kind.CONTENT, hash + scope));
  }

  /** Returns null for what the Hub does not have. It may still have what it hides from a reader. */
  private @Nullable Reply find(URI uri, String token, long deadlineNanos) throws OriginException {
    Reply reply = client.get(uri, token, deadlineNanos);
    HubClient.Head head = reply.head();
    if (head.status() == 200) {
      return reply;
    }
    // Without a token, the Hub answers 401 for a repository that it does not have.
    boolean isHidden = head.status() == 401 && head.isAnonymous() && refusal(reply) != Access.GATED;
    boolean isOfReader = !head.isAnonymous() && !token.equals(client.serviceToken.get());
    boolean isShutOut = isOfReader && head.header("x-error-code").equals("RepoNotFound");
    if ((head.status() == 404 && !isShutOut) || isHidden) {
      return null;
    }
    throw new OriginException(Kind.DENIED, HubClient.refusal("GET", head));
  }

  /**
   * Returns where a file's bytes are. A small file is one request anyway, so it costs none here,
   * unless the token has to show that it still works.
   */
  Address address(
      Repository repository,
      String commit,
      ListPage.Entry file,
      boolean wasRefused,
      String token,
      long deadlineNanos)
      throws OriginException {
    String path = file.name().substring(repository.snapshot(commit).length());
    String encoded = Http.encode(path).replace("%2F", "/");
    URI uri = client.uri("/%s/resolve/%s/%s".formatted(repository, commit, encoded));
    return wasRefused || file.size() > Blocks.DEFAULT_BLOCK_BYTES
        ? client.resolve(uri, token, deadlineNanos)
        : new Address(uri, token);
  }
}
