package io.blockring.node.metadata;

import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ListPage.Query;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.volumes.BucketHealth.LastKnown;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.PageChanges;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Lists volumes with any delimiter: see {@link io.blockring.origin.Origin#list}. The pages of the
 * folders answer while they are fresh. Otherwise this node asks the origin, and gives what it has
 * learnt to the owners before it answers. Safe for many threads.
 */
public record Listings(
    VolumeTable volumes, MetadataClient client, OwnedPages pages, EvidenceClock clock) {
  private static final int MAX_FOLDERS_AHEAD = 32;

  /** A page of a listing from the origin, and what it has changed in the metadata cache. */
  public record Loaded(ListPage page, PageChanges changes) {}

  /** Returns a page that is as new as the freshness demands, or the last known one in an outage. */
  public ListPage list(VolumeInfo volume, Query query, ReadScope scope) throws ReadException {
    if (query.delimiter().equals("/")) {
      return client.list(volume, query.prefix(), query.startAfter(), query.maxKeys(), scope).page();
    }
    ListPage fresh =
        query.delimiter().isEmpty() ? new Walk(volume, query, Pages.FRESH, scope).page() : null;
    return fresh != null ? fresh : load(volume, query, true, scope).page();
  }

  /** Returns a page of any age without the origin; null when a part of it was never listed. */
  public @Nullable ListPage known(VolumeInfo volume, Query query, ReadScope scope)
      throws ReadException {
    if (query.delimiter().equals("/")) {
      Folders.Listing known =
          client.listKnown(volume, query.prefix(), query.startAfter(), query.maxKeys(), scope);
      return known == null ? null : known.page();
    }
    return new Walk(volume, query, Pages.KNOWN, scope).page();
  }

  /**
   * Returns the versions of the first keys that are known at all, whether they were listed or read.
   */
  public List<Version> knownVersions(VolumeInfo volume, Query query, ReadScope scope)
      throws ReadException {
    List<Version> versions = new ArrayList<>();
    addKnown(volume, query.prefix(), query, versions, scope);
    return versions;
  }

  private void addKnown(
      VolumeInfo volume, String prefix, Query query, List<Version> versions, ReadScope scope)
      throws ReadException {
    Folder folder = Folder.ofKey(volume.id(), prefix);
    String end = folder.bound(Folder.lastWith(prefix));
    String after = folder.start(prefix, startOf(folder, query.startAfter()));
    while (Folder.isBefore(after, end) && versions.size() < query.maxKeys()) {
      Page page = client.pageAfter(volume, prefix, after, scope);
      for (Fact fact : page.facts(after, end)) {
        if (folder.isChild(fact.name())) {
          addKnown(volume, fact.name(), query, versions, scope);
        } else if (versions.size() < query.maxKeys()) {
          Optional.ofNullable(OriginLookups.version(volume, fact)).ifPresent(versions::add);
        }
      }
      after = page.through();
    }
  }

  /** If a listing goes on inside a child of the folder, it begins just before that child. */
  private static String startOf(Folder folder, String startAfter) {
    boolean isInside =
        startAfter.startsWith(folder.prefix()) && folder.isChild(folder.nameOf(startAfter));
    return isInside ? Folder.justBefore(folder.nameOf(startAfter)) : startAfter;
  }

  /** Asks the origin, whatever is known, and keeps its answer. */
  public Loaded load(VolumeInfo volume, Query query, ReadScope scope) throws ReadException {
    return load(volume, query, false, scope);
  }

  /** Like {@link #load}, for a caller that reads the names back with {@link #known}. */
  public ListPage deliver(VolumeInfo volume, Query query, ReadScope scope) throws ReadException {
    Loaded loaded = load(volume, query, scope);
    if (loaded.changes.getUndelivered() > 0) {
      throw new ReadException(
          ReadException.Kind.BUSY, "no owner has taken the names in '" + query.prefix() + "'");
    }
    return loaded.page;
  }

  private Loaded load(VolumeInfo info, Query query, boolean mayBeStale, ReadScope scope)
      throws ReadException {
    Volume volume = volumes.require(info);
    if (!volume.listsAll(Folder.ofKey(info.id(), query.prefix()))) {
      // Only the pages know which names have been asked for.
      ListPage page =
          query.delimiter().equals("/")
              ? list(info, query, scope)
              : Objects.requireNonNull(new Walk(info, query, Pages.LISTED, scope).page());
      return new Loaded(page, PageChanges.getDefaultInstance());
    }
    FutureTask<Loaded> request = new FutureTask<>(() -> ask(volume, query, scope));
    Supplier<Future<Loaded>> start =
        () -> {
          Thread.ofVirtual().name("list-" + scope.traceId()).start(request);
          return request;
        };
    try {
      var health = volume.health();
      return health.ask(
          start, () -> mayBeStale ? lastKnown(volume, query, scope) : null, scope.deadlineNanos());
    } catch (OriginException e) {
      throw MetadataClient.refusal(volume.info(), query.prefix(), e);
    } finally {
      request.cancel(true);
    }
  }

  private @Nullable LastKnown<Loaded> lastKnown(Volume volume, Query query, ReadScope scope) {
    try {
      ListPage known = known(volume.info(), query, scope);
      if (known == null
          && client.isProvenAbsent(
              volume.info(), Folder.ofKey(volume.id(), query.prefix()), scope)) {
        known = new ListPage(List.of(), "");
      }
      return known == null
          ? null
          : new LastKnown<>(new Loaded(known, PageChanges.getDefaultInstance()), 0);
    } catch (ReadException e) {
      return null; // The caller gets the origin's failure, which is the cause.
    }
  }

  private Loaded ask(Volume volume, Query query, ReadScope scope) throws OriginException {
    String prefix = query.prefix();
    String after = query.startAfter();
    Evidence.Listed answer = Evidence.list(volume, query, scope, clock);
    ListPage listed = answer.page();
    Span span = answer.span();
    List<Page> evidence =
        switch (query.delimiter()) {
          case "" -> Evidence.ofTree(volume.id(), prefix, after, listed, span);
          case "/" -> List.of(Evidence.ofFolder(volume.id(), prefix, after, listed, span));
          default ->
              Evidence.ofNames(
                  listed.entries().stream().filter(entry -> !entry.isPrefix()),
                  entry -> Folder.ofKey(volume.id(), entry.name()),
                  entry -> Fact.listed(entry, span));
        };
    if (!query.delimiter().isEmpty()) {
      pages.reportFolders(evidence);
    }
    PageChanges changes = pages.offer(evidence);
    if (scope.trafficClass().isForReader() || changes.getContradicted() > 0) {
      client.endLeases(); // This node must not go back behind what it shows now.
    }
    return new Loaded(listed, changes);
  }

  /** The pages that a walk uses. */
  private enum Pages {
    /** Those of any age. */
    KNOWN,
    /** Those that are fresh already. */
    FRESH,
    /** Fresh ones, for which the origin is asked folder by folder. */
    LISTED
  }

  /** One page of a recursive listing, put together from the pages of the folders, depth first. */
  private final class Walk {
    private final VolumeInfo volume;
    private final Query query;
    private final Pages used;
    private final ReadScope scope;
    private final List<ListPage.Entry> entries = new ArrayList<>();
    private long asOfEpochMillis = Long.MAX_VALUE;

    Walk(VolumeInfo volume, Query query, Pages used, ReadScope scope) {
      this.volume = volume;
      this.query = query;
      this.used = used;
      this.scope = scope;
    }

    /** Returns null when the pages do not suffice. */
    @Nullable ListPage page() throws ReadException {
      if (!walk(query.prefix(), null) && !isFull()) {
        return null;
      }
      List<ListPage.Entry> shown = entries.subList(0, Math.min(entries.size(), query.maxKeys()));
      long asOf = asOfEpochMillis == Long.MAX_VALUE ? 0 : asOfEpochMillis;
      return new ListPage(shown, isFull() ? shown.getLast().name() : "", asOf);
    }

    /** One name more than asked for shows that the page is not the last. */
    private boolean isFull() {
      return entries.size() > query.maxKeys();
    }

    /**
     * Adds the keys with a prefix. Returns false if it stops before their end.
     *
     * @param first the first part of the prefix's listing, if that was fetched ahead
     */
    private boolean walk(String prefix, Folders.@Nullable Listing first) throws ReadException {
      Folders.Listing part = first != null ? first : list(prefix, startOf(prefix));
      while (part != null
          && (used != Pages.FRESH
              || part.valid().isPositive()
              || part.page().asOfEpochMillis() == 0)) {
        ListPage page = part.page();
        if (page.asOfEpochMillis() != 0) {
          asOfEpochMillis = Math.min(asOfEpochMillis, page.asOfEpochMillis());
        }
        if (!add(page.entries())) {
          return false;
        }
        if (page.isLast()) {
          return true;
        }
        part = list(prefix, page.nextStartAfter());
      }
      return false;
    }

    private String startOf(String prefix) {
      return Listings.startOf(Folder.ofKey(volume.id(), prefix), query.startAfter());
    }

    /** Small folders are fetched several at a time, because each costs a call. */
    private boolean add(List<ListPage.Entry> names) throws ReadException {
      Map<String, Folders.Listing> ahead = new ConcurrentHashMap<>();
      int window = 1;
      for (int i = 0; i < names.size() && !isFull(); i++) {
        ListPage.Entry entry = names.get(i);
        if (!entry.isPrefix()) {
          emit(entry);
          continue;
        }
        if (ahead.isEmpty() && window > 1) {
          fetch(names.subList(i, Math.min(names.size(), i + window)), ahead);
        }
        int before = entries.size();
        if (!walk(entry.name(), ahead.remove(entry.name()))) {
          return false;
        }
        int fitting = (query.maxKeys() - entries.size()) / Math.max(1, entries.size() - before);
        window = Math.clamp(Math.min(2L * window, fitting), 1, MAX_FOLDERS_AHEAD);
      }
      return !isFull();
    }

    private void fetch(List<ListPage.Entry> names, Map<String, Folders.Listing> ahead)
        throws ReadException {
      List<String> folders =
          names.stream().filter(ListPage.Entry::isPrefix).map(ListPage.Entry::name).toList();
      try {
        BoundedThreads.forEach(
            MAX_FOLDERS_AHEAD,
            folders,
            one ->
                Optional.ofNullable(list(one, startOf(one)))
                    .ifPresent(part -> ahead.put(one, part)));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new ReadException(ReadException.Kind.UNAVAILABLE, "interrupted while listing");
      }
    }

    private Folders.@Nullable Listing list(String prefix, String after) throws ReadException {
      int wanted = Math.min(MetadataClient.LISTING_NAMES, query.maxKeys() + 1 - entries.size());
      return used == Pages.LISTED
          ? client.list(volume, prefix, after, wanted, scope)
          : client.listKnown(volume, prefix, after, wanted, scope);
    }

    private void emit(ListPage.Entry entry) {
      String delimiter = query.delimiter();
      int at = delimiter.isEmpty() ? -1 : entry.name().indexOf(delimiter, query.prefix().length());
      String name = at < 0 ? entry.name() : entry.name().substring(0, at + delimiter.length());
      if (Folder.isBefore(
          entries.isEmpty() ? query.startAfter() : entries.getLast().name(), name)) {
        entries.add(at < 0 ? entry : new ListPage.Entry(name, true, 0, "", 0));
      }
    }
  }
}
