package io.blockring.node.serve.hub;

import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.Folders;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.hub.Document;
import io.blockring.origin.hub.HubOrigin;
import io.blockring.origin.hub.Repository;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The names of a repository that one reader may read, from the metadata cache.
 *
 * @param volume the open or the restricted view of a Hub's volume
 * @param isStale whether the Hub has just been found silent. Known names then answer at once,
 *     because a client gives up after 10 s
 */
record View(
    MetadataCache metadata,
    Volume volume,
    Repository repository,
    boolean isPublic,
    boolean isStale) {
  /** Returns the entry of a key or a folder; null when there is none. */
  ListPage.@Nullable Entry find(String name, ReadScope scope) throws ReadException {
    Folders.Found known = isStale ? metadata.client.findKnown(volume.info(), name, scope) : null;
    return (known != null ? known : metadata.client.find(volume.info(), name, scope)).entry();
  }

  ListPage list(String prefix, String delimiter, String startAfter, ReadScope scope)
      throws ReadException {
    ListPage.Query query =
        new ListPage.Query(prefix, delimiter, startAfter, MetadataClient.LISTING_NAMES);
    ListPage known = isStale ? metadata.listings.known(volume.info(), query, scope) : null;
    return known != null ? known : metadata.listings.list(volume.info(), query, scope);
  }

  /** Returns the commit that a branch, a tag or a commit means now. */
  Snapshot snapshot(String revision, ReadScope scope) throws ReadException, HubException {
    String commit = revision;
    if (!Repository.isCommit(revision)) {
      boolean isName = Repository.isPath(revision);
      ListPage.Entry ref = isName ? find(repository.refs() + revision, scope) : null;
      commit = ref == null ? "" : ref.etag().replace("\"", "");
    }
    if (!commit.isEmpty() && find(repository.snapshot(commit), scope) != null) {
      return new Snapshot(this, commit);
    }
    // Nobody can list all revisions, so only the Hub can deny one.
    if (isOutage()) {
      throw HubException.unknown(repository + "@" + revision);
    }
    throw HubException.noRevision(repository, revision);
  }

  boolean isOutage() {
    return isStale || volume.health().outage() != null;
  }

  /** See {@link HubOrigin#document}. */
  @Nullable Document document(String target, String form, String token, long deadlineNanos) {
    return Objects.requireNonNull(volume.origin().unwrap(HubOrigin.class))
        .document(repository, target, form, isPublic ? "" : token, !isOutage(), deadlineNanos);
  }
}
