package io.blockring.origin.hub;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ListPage.Entry;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Copies;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Reads refs and trees from a mirror's own bucket, for a repository or a commit that the Hub no
 * longer has. Each file costs one request, because only its mark has its hash.
 *
 * @param copies null for a volume that is no mirror; it then has nothing
 */
record Archive(@Nullable Copies copies) implements AutoCloseable {
  private static final int PAGE = 1_000;
  private static final int MAX_CONCURRENT = 16;

  boolean has(Repository repository, long deadlineNanos) throws OriginException {
    return !keys(repository.snapshots(), 1, deadlineNanos).isEmpty();
  }

  /** Returns null when the ref was not copied. */
  @Nullable String commit(String key, long deadlineNanos) throws OriginException {
    ObjectMetadata copy = copies == null ? null : copies.head(key, deadlineNanos);
    String commit = copy == null ? "" : copy.etag().replace("\"", "");
    return Repository.isCommit(commit) ? commit : null;
  }

  /** Returns the files of a commit that were copied. */
  Tree tree(String snapshot, long deadlineNanos) throws OriginException, InterruptedException {
    Queue<Entry> files = new ConcurrentLinkedQueue<>();
    BoundedThreads.<String, OriginException>forEach(
        MAX_CONCURRENT,
        keys(snapshot, Tree.MAX_FILES, deadlineNanos),
        key -> {
          ObjectMetadata copy = Objects.requireNonNull(copies).head(key, deadlineNanos);
          Identity identity = copy == null ? null : copy.identity();
          if (copy != null && identity != null && identity.isContent()) {
            // The copies of version 0.3 have no scope.
            String value =
                identity.value()
                    + (identity.value().contains("@") ? "" : "@" + Digest.of(snapshot));
            files.add(Tree.file(key, copy.size(), new Identity(identity.kind(), value)));
          }
        });
    return new Tree(List.copyOf(files));
  }

  private List<String> keys(String folder, int max, long deadlineNanos) throws OriginException {
    List<String> keys = new ArrayList<>();
    for (String after = folder; copies != null && after.startsWith(folder) && keys.size() < max; ) {
      ListPage page = copies.list(after, Math.min(PAGE, max), deadlineNanos);
      page.entries().stream()
          .map(ListPage.Entry::name)
          .filter(key -> key.startsWith(folder) && Repository.isPath(key))
          .forEach(keys::add);
      after = page.nextStartAfter();
    }
    return keys;
  }

  @Override
  public void close() {
    if (copies != null) {
      copies.close();
    }
  }
}
