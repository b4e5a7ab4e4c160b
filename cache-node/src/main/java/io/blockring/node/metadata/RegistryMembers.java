package io.blockring.node.metadata;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.Folders;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.OriginContext;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The cluster as a registry's origin uses it. Its shelves are folders of the restricted view, which
 * only members can read. No folder above names them.
 */
record RegistryMembers(MetadataCache cache, MemberClient control, VolumeTable volumes, VolumeId id)
    implements OriginContext.Members {
  private static final String SHELVES = ".shelves/";

  /** The origin has no such names, so nobody may check them there. */
  static boolean isShelf(Volume volume, Folder folder) {
    return volume.registry() != null && folder.prefix().startsWith(SHELVES);
  }

  @Override
  public byte @Nullable [] ask(String folder, byte[] question, long deadlineNanos) {
    ReadScope scope = new ReadScope(ReadScope.newTraceId(), TrafficClass.READ, deadlineNanos);
    Shard shard = new Shard(new Folder(id, folder), "", Folder.END);
    try {
      OwnerCalls.Call<Optional<byte[]>> ask =
          member ->
              member.isSelf()
                  ? Optional.empty()
                  : Optional.of(control.askOrigin(ControlAddress.of(member), id, question, scope));
      return cache.calls.first(shard, scope, ask).orElse(null);
    } catch (ReadException e) {
      return null; // A fault of the cluster only costs this node a request of its own.
    }
  }

  @Override
  public void keep(Digest shelf, List<ListPage.Entry> entries) {
    String top = SHELVES + shelf + "/";
    long now = cache.clock.now();
    String after = "";
    for (int from = 0; from < entries.size(); from += MetadataClient.LISTING_NAMES) {
      int to = Math.min(entries.size(), from + MetadataClient.LISTING_NAMES);
      var part =
          entries.subList(from, to).stream().map(one -> one.withName(top + one.name())).toList();
      ListPage listed = new ListPage(part, to == entries.size() ? "" : part.getLast().name());
      List<Page> pages = Evidence.ofTree(id.restricted(), top, after, listed, new Span(now, now));
      pages.removeIf(page -> !page.folder().prefix().startsWith(top));
      cache.pages.offer(pages);
      pages.forEach(page -> cache.client.endLeases(page.folder()));
      after = listed.nextStartAfter();
    }
  }

  @Override
  public @Nullable ListPage known(Digest shelf, ListPage.Query asked, long deadlineNanos) {
    Volume volume = volumes.byId(id.restricted());
    if (volume == null) {
      return null;
    }
    String top = SHELVES + shelf + "/";
    ReadScope scope = new ReadScope(ReadScope.newTraceId(), TrafficClass.READ, deadlineNanos);
    String after = asked.startAfter().isEmpty() ? "" : top + asked.startAfter();
    try {
      var query =
          new ListPage.Query(top + asked.prefix(), asked.delimiter(), after, asked.maxKeys());
      ListPage page = cache.listings.known(volume.info(), query, scope);
      if (page != null) {
        var names =
            page.entries().stream().map(one -> one.withName(one.name().substring(top.length())));
        return new ListPage(names.toList(), "", page.asOfEpochMillis());
      }
      // A folder that does not exist has no page. The listing of one above shows that.
      Folder folder = Folder.ofKey(volume.id(), query.prefix());
      for (; !folder.prefix().equals(top); folder = folder.parent()) {
        Folders.Found found = cache.client.findKnown(volume.info(), folder.prefix(), scope);
        if (found != null) {
          return found.entry() == null ? new ListPage(List.of(), "") : null;
        }
      }
      return null;
    } catch (ReadException e) {
      return null; // A fault of the cache is a miss.
    }
  }
}
