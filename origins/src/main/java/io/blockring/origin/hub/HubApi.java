package io.blockring.origin.hub;

import com.fasterxml.jackson.annotation.JsonProperty;
import io.blockring.client.names.Blocks;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.hub.HubClient.Address;
import io.blockring.origin.hub.HubClient.Reply;
import io.blockring.origin.remote.Http;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** The calls of the Hub's API that we use. Each is sent anew. An empty token means none. */
record HubApi(HubClient client) {
  private static final Pattern HASH = Pattern.compile("[0-9a-f]{40}|[0-9a-f]{64}");

  /**
   * @param gated false, or the kind of gate
   */
  private record Description(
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
   * @param latest hears the commit of the default branch, if the answer names it
   */
  Access visibility(
      Repository repository, String token, Consumer<String> latest, long deadlineNanos)
      throws OriginException {
    Reply reply = client.get(client.uri(repository.api()), token, deadlineNanos);
    if (reply.head().status() != 200) {
      return refusal(reply);
    }
    Description info = reply.as(Description.class);
    if (info.isPrivate() == null && !token.isEmpty()) {
      return visibility(
          repository, "", latest, deadlineNanos); // The answer may be due to the token.
    }
    if (Boolean.TRUE.equals(info.isPrivate())) {
      return Access.NOT_FOUND;
    }
    client.witness(repository);
    if (info.sha() != null && Repository.isCommit(info.sha())) {
      latest.accept(info.sha());
    }
    return info.gated() == null || info.gated().equals(false) ? Access.PUBLIC : Access.GATED;
  }

  /** Returns whether a token may read the files of a gated or private repository. */
  Access check(Repository repository, String token, long deadlineNanos) throws OriginException {
    Reply reply = client.get(client.uri(repository.api() + "/auth-check"), token, deadlineNanos);
    return reply.head().status() == 200 ? Access.GRANTED : refusal(reply);
  }

  private static Access refusal(Reply reply) {
    return reply.head().header("x-error-code").equals("GatedRepo")
        ? Access.GATED
        : Access.NOT_FOUND;
  }

  /** Returns the commit of a ref; null when there is no such ref. */
  @Nullable String commit(Repository repository, String ref, String token, long deadlineNanos)
      throws OriginException {
    URI uri = client.uri(repository.api() + "/revision/" + Http.encode(ref));
    Reply reply = found(client.get(uri, token, deadlineNanos));
    String commit = reply == null ? null : reply.as(Description.class).sha();
    if (reply != null && (commit == null || !Repository.isCommit(commit))) {
      throw new OriginException(Kind.BROKEN, reply.what() + ": the answer names no commit");
    }
    return commit;
  }

  /** Returns the files of a commit; null when there is no such commit. */
  @Nullable Tree tree(Repository repository, String commit, String token, long deadlineNanos)
      throws OriginException {
    List<HubFile> files = new ArrayList<>();
    URI page = client.uri(repository.api() + "/tree/" + commit + "?recursive=true");
    while (page != null) {
      Reply reply = found(client.get(page, token, deadlineNanos));
      if (reply == null) {
        return null;
      }
      for (Entry entry : reply.as(Entry[].class)) {
        if ("file".equals(entry.type()) && hasUsableName(entry)) {
          files.add(file(repository.snapshot(commit), entry, reply));
        }
      }
      if (files.size() > Tree.MAX_FILES) {
        throw new OriginException(
            Kind.BROKEN, "%s has more than %d files".formatted(repository, Tree.MAX_FILES));
      }
      page = reply.next();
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
  private static HubFile file(String snapshot, Entry entry, Reply reply) throws OriginException {
    String hash = Objects.toString(entry.lfs() == null ? entry.oid() : entry.lfs().oid());
    String path = Objects.requireNonNullElse(entry.path(), "");
    if (!HASH.matcher(hash).matches() || entry.size() < 0) {
      throw new OriginException(
          hash.contains("*") ? Kind.DENIED : Kind.BROKEN,
          "%s: '%s' has the hash '%s' and %d bytes"
              .formatted(reply.what(), path, hash, entry.size()));
    }
    return new HubFile(snapshot + path, entry.size(), hash, false);
  }

  private static @Nullable Reply found(Reply reply) throws OriginException {
    if (reply.head().status() == 200) {
      return reply;
    }
    // Without a token, the Hub answers 401 for a repository that it does not have.
    boolean isHidden =
        reply.head().status() == 401
            && reply.head().isAnonymous()
            && refusal(reply) != Access.GATED;
    if (reply.head().status() == 404 || isHidden) {
      return null;
    }
    throw new OriginException(Kind.DENIED, HubClient.refusal("GET", reply.head()));
  }

  /**
   * Returns where a file's bytes are. A small file is one request anyway, so it costs none here.
   */
  Address address(
      Repository repository, String commit, HubFile file, String token, long deadlineNanos)
      throws OriginException {
    String path = file.key().substring(repository.snapshot(commit).length());
    URI uri =
        client.uri(
            "/%s/resolve/%s/%s"
                .formatted(repository, commit, Http.encode(path).replace("%2F", "/")));
    return file.isLarge() || file.size() > Blocks.DEFAULT_BLOCK_BYTES
        ? client.resolve(uri, token, deadlineNanos)
        : new Address(uri, token);
  }
}
