package io.blockring.node.metadata;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.metadata.Validity;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.mirror.LocalBucket;
import io.blockring.node.volumes.BucketHealth;
import io.blockring.node.volumes.BucketHealth.LastKnown;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.PageData;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.PageRequest.Need;
import java.util.List;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Answers questions about the names that this node owns: from its pages while they are fresh, else
 * from the origin, else with the last known state. Concurrent equal questions share one request to
 * the origin. Safe for many threads.
 */
public final class Resolver {
  /** This bounds how long a copy lags behind its owner. */
  private static final long MAX_LEASE_MICROS = TimeUnit.SECONDS.toMicros(5);

  private static final long OUTAGE_LEASE_MICROS = TimeUnit.SECONDS.toMicros(1);

  /** Copies are renewed this often within their freshness, so the owner learns what is in use. */
  private static final int LEASES_PER_FRESHNESS = 6;

  /** What the parts of a node say about a volume's names. */
  record Rules(
      VolumeTable volumes,
      PathFreshness freshness,
      MarkedKeys marked,
      Quorum quorum,
      Leases leases) {}

  /** Questions that the same request to the origin answers. */
  private record Subject(Folder folder, String name, @Nullable String listedPrefix, int maxNames) {}

  /**
   * How a wait for the origin has ended.
   *
   * @param found what the origin said; null if no request was needed, or it gave no answer
   * @param stale the last known state, if the origin gave no answer
   */
  private record Outcome(@Nullable Page found, @Nullable PageReply stale) {}

  private final OwnedPages pages;
  private final OriginLookups lookups;
  private final Sweeps sweeps;
  private final Refresher refresher;
  private final Rules rules;
  private final EvidenceClock clock;
  private final MetadataCounters counters;
  private final ConcurrentMap<Subject, Future<Outcome>> asking = new ConcurrentHashMap<>();

  Resolver(
      OwnedPages pages,
      OriginLookups lookups,
      Sweeps sweeps,
      Refresher refresher,
      Rules rules,
      EvidenceClock clock,
      MetadataCounters counters) {
    this.pages = pages;
    this.lookups = lookups;
    this.sweeps = sweeps;
    this.refresher = refresher;
    this.rules = rules;
    this.clock = clock;
    this.counters = counters;
  }

  /**
   * Answers a question. A refusal of the origin is part of the reply.
   *
   * @throws IllegalArgumentException when the request is malformed, or its volume is unknown here
   */
  public PageReply answer(PageRequest request, ReadScope scope) {
    if (request.getRenewalsCount() == 0) {
      return answerOne(request, scope);
    }
    if (request.getRenewalsCount() > MetadataClient.MAX_RENEWALS) {
      throw new IllegalArgumentException(
          "one call renews at most %d leases, not %d"
              .formatted(MetadataClient.MAX_RENEWALS, request.getRenewalsCount()));
    }
    PageReply.Builder all = PageReply.newBuilder();
    for (PageRequest one : request.getRenewalsList()) {
      PageRequest renewal =
          one.toBuilder()
              .setNeed(Need.RENEWAL)
              .clearGoneIdentity()
              .setHolder(request.getHolder())
              .build();
      // The caller may still hold pages of a volume that was removed.
      boolean isKnown = rules.volumes().byName(one.getVolumeName()) != null;
      all.addRenewals(isKnown ? answerOne(renewal, scope) : PageReply.getDefaultInstance());
    }
    return all.build();
  }

  private PageReply answerOne(PageRequest request, ReadScope scope) {
    Folder folder = new Folder(VolumeId.parse(request.getVolumeId()), request.getFolder());
    if (request.getNeed() == Need.STORED) {
      rules.marked().awaitRecorded(folder::equals);
      int maxNames = Math.clamp(request.getMaxNames(), 1, MetadataClient.LISTING_NAMES);
      return pages.stored(folder, request.getName(), maxNames);
    }
    NavigableSet<String> splits = pages.placement().splitsOf(folder);
    if (splits.size() > Integer.toUnsignedLong(request.getSplits())) {
      return PageReply.newBuilder().addAllSplits(splits).build();
    }
    return new Question(
            rules.volumes().of(request.getVolumeName(), folder.volume()), folder, request, scope)
        .answer();
  }

  private static PageReply.Builder with(PageReply terms, List<Page> pages) {
    return terms.toBuilder().addAllPages(pages.stream().map(Page::data).toList());
  }

  /**
   * Pages with their terms, as they were at one moment.
   *
   * @param mayMissWrites whether they must not even stand in for the origin
   */
  private record Known(List<Page> pages, Validity validity, boolean mayMissWrites) {
    Page first() {
      return pages.getFirst();
    }

    PageReply.Builder reply() {
      return with(validity.terms(), pages);
    }
  }

  /** One question, from its arrival to its answer. */
  private final class Question {
    private final Volume volume;
    private final Folder folder;
    private final PageRequest request;
    private final ReadScope scope;
    private final Need need;
    private final String name;
    private final boolean isListing;
    private final boolean needsDetails;
    private final int maxNames;
    private final long begun = clock.now();

    Question(Volume volume, Folder folder, PageRequest request, ReadScope scope) {
      this.volume = volume;
      this.folder = folder;
      this.request = request;
      this.scope = scope;
      this.need = request.getNeed();
      this.name = request.getName();
      this.isListing = need == Need.LISTING || need == Need.KNOWN_LISTING;
      this.needsDetails = need == Need.STAT || need == Need.READ || need == Need.BIND;
      this.maxNames =
          isListing ? Math.clamp(request.getMaxNames(), 1, MetadataClient.LISTING_NAMES) : 1;
      boolean isInFolder =
          isListing
              ? Folder.ofKey(folder.volume(), request.getPrefix()).equals(folder)
                  && folder.start(request.getPrefix(), name).equals(name)
                  && Folder.isBefore(name, end())
              : folder.holds(name) && !(needsDetails && folder.isChild(name));
      if (!isInFolder || need == Need.UNRECOGNIZED) {
        throw new IllegalArgumentException(
            "%s of '%s' is no question about the folder '%s'"
                .formatted(need, name, folder.prefix()));
      }
    }

    private String end() {
      return isListing ? folder.bound(Folder.lastWith(request.getPrefix())) : "";
    }

    PageReply answer() {
      Known known = known();
      if (!request.getGoneIdentity().isEmpty()) {
        known = question(known);
      }
      if (need == Need.RENEWAL) {
        return renewed(known);
      }
      var registry = volume.registry();
      if (registry != null && !isListing && registry.isPlaceholder(name)) {
        Span now = new Span(begun, begun);
        Fact fact = folder.isChild(name) ? Fact.folder(name, now) : Fact.absent(name, now);
        Page shown = Page.ofFacts(folder, List.of(fact));
        return with(known.validity().terms(), List.of(shown)).setIsDirect(true).build();
      }
      noteUse(known);
      if (need == Need.KNOWN || need == Need.KNOWN_LISTING) {
        // In an outage the caller takes what is known for its answer.
        if (known.validity().terms().getIsOutage()
            && !known.first().isUnknown()
            && !isFresh(known)) {
          volume.health().countStaleAnswer();
        }
        return known.reply().build();
      }
      String rejection = need == Need.BIND ? rejection(known) : null;
      if (rejection != null) {
        OriginException refusal = new OriginException(OriginException.Kind.DENIED, rejection);
        return known.reply().setIsOutage(false).setTrouble(ControlWire.wire(refusal)).build();
      }
      if (!request.getAnew() && isFresh(known) && !mayBeGone(known)) {
        return fresh(known);
      }
      long startNanos = System.nanoTime();
      try {
        return fromOrigin(known);
      } catch (OriginException e) {
        return known().reply().setTrouble(ControlWire.wire(e)).build();
      } finally {
        if (scope.trafficClass().isForReader() && !isCold(known)) {
          counters.originWaits.increment();
          counters.originWaitNanos.add(System.nanoTime() - startNanos);
        }
      }
    }

    /** A mount would serve a rejected version from its own file cache. */
    private @Nullable String rejection(Known known) {
      Version version = OriginLookups.version(volume.info(), known.first().fact(name));
      return version == null ? null : rules.volumes().rejection(version);
    }

    private PageReply renewed(Known known) {
      if (request.getNamesUsed() > 0) {
        noteUse(known);
      }
      PageData page = known.first().data();
      return page.getFactsTag() == 0 || page.getFactsTag() != request.getFactsTag()
          ? known.reply().build()
          : known.validity().terms().toBuilder()
              .addPages(page.toBuilder().clearFacts().clearHeaders())
              .setHasSameFacts(true)
              .build();
    }

    private Known known() {
      return known(false);
    }

    /**
     * @param mayStandIn whether the pages may answer in place of the origin, even without an outage
     */
    private Known known(boolean mayStandIn) {
      PageReply.Builder terms = PageReply.newBuilder().setSince(clock.now());
      String position = isListing ? Folder.justAfter(name) : name;
      rules.freshness().describe(volume.info(), folder, terms);
      BucketHealth health = volume.health();
      boolean isOutage = health.outage() != null && health.isStaleAllowed();
      terms
          .setIsOutage(isOutage)
          .setLeaseMicros(
              isOutage
                  ? OUTAGE_LEASE_MICROS
                  : Math.min(MAX_LEASE_MICROS, terms.getFreshnessMicros() / LEASES_PER_FRESHNESS));
      Quorum.Right right = Quorum.Right.NONE;
      boolean mustAsk = false;
      if (rules.volumes().showsWrites(volume)) {
        right = rules.quorum().right(folder, position);
        limitForWrites(terms, right);
        mustAsk = !right.isHeld() && (isOutage || mayStandIn);
      }
      rules.marked().awaitRecorded(folder::equals);
      // A mark that ends meanwhile has left its doubt in the pages before they are read.
      MarkedKeys.Marked marked = rules.marked().in(folder);
      OwnedPages.Read read = pages.read(folder, position, end(), maxNames, mustAsk);
      List<Page> stored = read.pages();
      marked.names().stream()
          .filter(one -> stored.stream().anyMatch(page -> page.covers(one)))
          .forEach(terms::addMarked);
      if (marked.isWhole()) {
        terms.setNotBefore(Long.MAX_VALUE);
      }
      long now = clock.now();
      // An owner that has just regained its majority has yet to hear what was written meanwhile.
      boolean mayMissWrites =
          read.mayLag() && right.isHeld() && now - right.since() < OwnedPages.SETTLING_MICROS;
      terms
          .setIsOutage(isOutage && !mayMissWrites)
          .setVolumeName(request.getVolumeName())
          .setCalmMicros(pages.calmMicros(now))
          .setNow(now);
      return new Known(stored, new Validity(terms.build()), mayMissWrites);
    }

    /** A lease ends with this owner's right, and can be revoked. Only an outage needs no right. */
    private void limitForWrites(PageReply.Builder terms, Quorum.Right right) {
      long lease = Math.min(terms.getLeaseMicros(), Leases.MAX_MICROS);
      if (right.isHeld() || !terms.getIsOutage()) {
        lease = Math.min(lease, right.leftMicros());
      }
      if (lease > 0 && request.getHolder() != 0) {
        lease = rules.leases().grant(request.getHolder(), folder, lease, request.getIsForMarkers());
      }
      terms.setShowsWrites(true).setNotBefore(right.since()).setLeaseMicros(lease);
    }

    /** Doubts the version that a reader has found to be gone, unless another is known by now. */
    private Known question(Known known) {
      Fact fact = known.first().fact(name);
      ObjectMetadata version = fact == null || !fact.isSettled() ? null : fact.lastKnown();
      if (version == null
          || !String.valueOf(version.identity()).equals(request.getGoneIdentity())) {
        return known;
      }
      Fact doubt = Fact.absent(name, new Span(begun, begun)).with(Fact.Trust.QUESTIONED);
      pages.apply(List.of(Page.ofFacts(folder, List.of(doubt))));
      return known();
    }

    private boolean isFresh(Known known) {
      return left(known) > 0;
    }

    /** The result is negative only if nothing but its age speaks against what is known. */
    private long left(Known known) {
      Page page = known.first();
      return isListing
          ? known.validity().leftOfListing(page)
          : known.validity().left(page, page.fact(name), needsDetails);
    }

    private PageReply fresh(Known known) {
      Validity validity = known.validity();
      Predicate<Page> isFresh = page -> !isListing || validity.leftOfListing(page) > 0;
      return with(validity.terms(), known.pages().stream().takeWhile(isFresh).toList()).build();
    }

    /** Whether a reader that cannot open again might not get the bytes of a fresh version. */
    private boolean mayBeGone(Known known) {
      return need == Need.BIND
          && known.validity().freshness(name) < Validity.IMMUTABLE
          && !lookups.isObtainable(volume, known.first().fact(name));
    }

    /** Whether the reader would wait for the origin's bytes anyway. */
    private boolean isCold(Known known) {
      if (need != Need.READ && need != Need.BIND) {
        return false;
      }
      Fact fact = known.first().fact(name);
      return fact == null || lacksDetails(fact) || isFresh(known);
    }

    private void noteUse(Known known) {
      // While nothing that is known counts, a check ahead would spare no reader its wait.
      boolean isInVain =
          known.validity().terms().getNotBefore() == Long.MAX_VALUE
              || RegistryMembers.isShelf(volume, folder);
      if (!scope.trafficClass().isForReader() || request.getAnew() || isInVain) {
        return;
      }
      Validity validity = known.validity();
      if (isListing) {
        known.pages().forEach(one -> noteListing(one, validity));
        return;
      }
      Page page = known.first();
      Fact fact = page.fact(name);
      if (need == Need.KNOWN && (fact == null || fact.entry() == null)) {
        // A look-up does not know what it will find. A folder on another page gets its own
        // question.
        if (!page.covers(name + "/")) {
          return;
        }
        Fact asFolder = page.fact(name + "/");
        fact = asFolder != null && asFolder.entry() != null ? asFolder : fact;
      }
      long left = validity.left(page, fact, needsDetails);
      if (left > 0 && fact != null && fact.entry() == null) {
        noteListing(page, validity);
      } else if (left > 0
          || (need != Need.KNOWN
              && need != Need.RENEWAL
              && !isCold(known)
              && !lacksDetails(fact))) {
        String used = fact == null ? name : fact.name();
        refresher.note(
            volume,
            new Refresher.Used(page, used, validity.freshness(used), left, request.getNamesUsed()));
      }
    }

    /** Whether the question needs what no listing tells. */
    private boolean lacksDetails(@Nullable Fact fact) {
      return needsDetails && fact != null && fact.entry() != null && fact.details() == null;
    }

    private void noteListing(Page page, Validity validity) {
      long left = validity.leftOfListing(page);
      if (left > 0) {
        refresher.note(
            volume, new Refresher.Used(page, null, validity.listingFreshness(), left, 0));
      }
    }

    /** A request that was sent before this question came may answer only through the pages. */
    private PageReply fromOrigin(Known before) throws OriginException {
      for (boolean isFirst = true; ; isFirst = false) {
        boolean mayJoin = isFirst;
        Outcome outcome =
            volume
                .health()
                .ask(() -> start(before, mayJoin), this::lastKnown, scope.deadlineNanos());
        if (outcome.stale() != null) {
          return outcome.stale();
        }
        Known known = known();
        Page found = outcome.found();
        if (isFresh(known)) {
          return fresh(known);
        }
        if (isListing && !volume.listsAll(folder)) {
          return known.reply().setIsDirect(true).build(); // It has the names that were asked for.
        }
        if (found != null && (isListing ? found.listed() : found.fact(0).span()).sent() > begun) {
          PageReply terms = known.validity().terms();
          return with(terms, List.of(found)).setIsDirect(true).build();
        }
      }
    }

    /** The request has its own thread, so that a reader that leaves does not break it. */
    @SuppressWarnings("ReferenceEquality") // It asks whether its own request runs.
    private Future<Outcome> start(Known before, boolean isFirst) {
      boolean mayJoin = isFirst && !request.getAnew() && before.validity().freshness(name) > 0;
      FutureTask<Outcome> own =
          new FutureTask<>(() -> {
            // Another request may have ended since the caller looked.
            boolean isAnswered =
                mayJoin && !isFresh(before) && (isFresh(known()) || isFreshAfterSweep(before));
            return new Outcome(isAnswered ? null : ask(before, isFirst), null);
          });
      Subject subject = new Subject(folder, name, isListing ? request.getPrefix() : null, maxNames);
      Future<Outcome> running =
          mayJoin ? asking.merge(subject, own, (old, _) -> old.isDone() ? own : old) : own;
      if (running == own) {
        Runnable run =
            () -> {
              own.run();
              asking.remove(subject, own);
            };
        Thread.ofVirtual().name("resolve-" + scope.traceId()).start(run);
      }
      return running;
    }

    /** A missing key causes no sweep, which would hide it for longer from those who poll. */
    private boolean isFreshAfterSweep(Known before) {
      Fact fact = before.first().fact(name);
      boolean exists = isListing || (fact != null && fact.entry() != null);
      if (!exists || left(before) == 0 || !scope.trafficClass().isForReader()) {
        return false;
      }
      Validity validity = before.validity();
      long freshness = isListing ? validity.listingFreshness() : validity.freshness(name);

      if (!sweeps.ask(volume, folder, freshness, scope).getIsSwept()) {
        return false;
      }
      Known known = known();
      return isFresh(known) && !mayBeGone(known);
    }

    private Page ask(Known before, boolean isFirst) throws OriginException {
      Page page = before.first();
      if (isListing) {
        Shard range =
            new Shard(
                folder, name, pages.placement().shardOf(folder, Folder.justAfter(name)).through());
        return lookups.listing(volume, range, request.getPrefix(), maxNames, scope).page();
      }
      Fact fact = page.fact(name);
      boolean needsBytes =
          need == Need.BIND || (need == Need.READ && (fact == null || fact.details() == null));
      return isFirst && needsBytes
          ? lookups.first(volume, page, name, scope)
          : lookups.name(volume, page, name, scope);
    }

    /** Returns what may stand in for the origin's answer; null when nothing may. */
    private @Nullable LastKnown<Outcome> lastKnown() {
      if (request.getAnew()) {
        return null;
      }
      Known known = known(true);
      if (known.mayMissWrites()) {
        return null;
      }
      PageReply terms = known.validity().terms();
      List<Page> stale = known.pages();
      long asOfEpochMillis = 0; // Only a settled entry also stands in for one failed request.
      if (isListing) {
        stale = stale.stream().takeWhile(page -> !page.listed().isNever()).toList();
      } else {
        Fact fact = known.first().fact(name);
        if (fact == null || fact.trust() == Fact.Trust.QUESTIONED) {
          stale = copied();
        } else if (!MetadataClient.serves(fact, needsDetails)
            || isOnlyUnlisted(fact)
            || (terms.getMarkedList().contains(name) && !folder.isChild(name))) {
          return null;
        } else if (fact.isSettled()
            && fact.entry() != null
            && fact.span().sent() > terms.getNotBefore()) {
          asOfEpochMillis = fact.span().sent() / 1_000;
        }
      }
      if (volume.registry() != null && volume.listsAll(folder) && asOfEpochMillis == 0) {
        // A commit never changes, so its listings and absences are as good as its entries.
        asOfEpochMillis = known.first().listed().sent() / 1_000;
      }
      Outcome outcome = new Outcome(null, with(terms, stale).setIsStale(true).build());
      return stale.isEmpty() ? null : new LastKnown<>(outcome, asOfEpochMillis);
    }

    private boolean isOnlyUnlisted(Fact fact) {
      var registry = volume.registry();
      return registry != null
          && Fact.absent(name, Span.PARTIAL).equals(fact)
          && registry.mayHave(name);
    }

    /** Returns the version of a mirror's copy, which is not kept. */
    private List<Page> copied() {
      LocalBucket own = volume.localBucket();
      ObjectMetadata copy =
          own == null || folder.isChild(name) ? null : own.recorded(name, scope.deadlineNanos());
      if (copy == null || copy.identity() == null) {
        return List.of();
      }
      Fact fact = Fact.described(name, copy, new Span(1, 1)).with(Fact.Trust.DOUBTED);
      return List.of(Page.of(folder, Folder.justBefore(name), name, Span.NEVER, List.of(fact)));
    }
  }
}
