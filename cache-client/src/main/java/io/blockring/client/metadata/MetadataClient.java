package io.blockring.client.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.metadata.PageCopies.Copy;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.PageRequest.Need;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Answers a process's questions about names: from a leased copy of a page, else from the page's
 * owner. It never asks the origin. Background work, such as a warm-up, always asks the owner and
 * leaves no copies. Safe for many threads.
 */
public final class MetadataClient implements Folders {
  /** Asks one member for pages. */
  @FunctionalInterface
  public interface Owners {
    PageReply ask(Routes.Member member, PageRequest request, ReadScope scope)
        throws ControlException;
  }

  /** A listing of S3 has this many names, and so has a part of a folder. */
  public static final int LISTING_NAMES = 1_000;

  /** One call renews at most this many leases. */
  public static final int MAX_RENEWALS = 64;

  /** This is well below the last third of the usual lease. */
  private static final Duration RENEWAL_PAUSE = Duration.ofMillis(500);

  private static final int MAX_SPLITS = 100_000;

  /** An object that was opened from a copy. Readers of a hot key share it. */
  private record Opened(Copy copy, OpenObject object, long leftMicros) {}

  /** The fact that answers a question, and the copy that it lies in. */
  private record Answer(Copy copy, @Nullable Fact fact, long leftMicros) {}

  private final OwnerCalls calls;
  private final Owners owners;
  private final LongSupplier nanoTime;
  private final PageCopies copies;
  private final LeaseRenewals renewals;
  private final Revocations revocations;

  /** These are placed by the hash of their keys. A race only opens a key again. */
  private final @Nullable Opened[] recent = new Opened[1_024];

  private final Cache<Folder, NavigableSet<String>> splits =
      Caches.weighed(MAX_SPLITS, (Folder folder, NavigableSet<String> names) -> names.size())
          .build();

  /**
   * @param nanoTime {@link System#nanoTime} outside of tests
   */
  public MetadataClient(
      OwnerCalls calls, Owners owners, Revocations.Source revoked, LongSupplier nanoTime) {
    this.calls = calls;
    this.owners = owners;
    this.nanoTime = nanoTime;
    this.copies = new PageCopies(nanoTime);
    this.revocations = new Revocations(copies, revoked);
    this.renewals = new LeaseRenewals(copies, calls, this::askAsHolder, this::splitsOf, nanoTime);
  }

  /** Returns a task that keeps renewing the leases in use. The caller starts and closes it. */
  public PeriodicTask newRenewalTask() {
    return PeriodicTask.onVirtualThread("lease-renewals", RENEWAL_PAUSE, this::renewLeases);
  }

  /** Renews the leases in use that end soon. */
  public void renewLeases() throws InterruptedException {
    renewals.renewDue();
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // A volume that was opened anew may be equal.
  public @Nullable OpenObject openNonBlocking(VolumeInfo volume, String key) {
    int index = Math.floorMod(key.hashCode(), recent.length);
    Opened before = recent[index];
    long now = nanoTime.getAsLong();
    if (before != null
        && before.object().volume() == volume
        && before.object().name().key().equals(key)
        && copies.isLeased(before.copy(), volume, key, now)
        && before.copy().ageMicros(now) < before.leftMicros()) {
      return before.object();
    }
    Answer answer =
        key.isEmpty() ? null : leased(volume, Folder.ofKey(volume.id(), key), key, true);
    OpenObject object = answer == null ? null : object(volume, key, answer);
    if (answer != null && object != null) {
      recent[index] = new Opened(answer.copy(), object, answer.leftMicros());
    }
    return object;
  }

  /** See {@link Namespace#open}. */
  public OpenObject open(VolumeInfo volume, String key, Namespace.Intent intent, ReadScope scope)
      throws ReadException {
    Need need =
        switch (intent) {
          case STAT -> Need.STAT;
          case READ -> Need.READ;
          case BIND -> Need.BIND;
        };
    return open(volume, key, PageRequest.newBuilder().setNeed(need), scope);
  }

  /**
   * Opens a key for its headers. What stands in during an outage may lack them, or be from before a
   * write, and is then refused.
   *
   * @return null when there is no such key
   */
  public @Nullable OpenObject openSettled(VolumeInfo volume, String key, ReadScope scope)
      throws ReadException {
    PageRequest.Builder request = PageRequest.newBuilder().setNeed(Need.STAT).setName(key);
    Answer answer = answer(volume, Folder.ofKey(volume.id(), key), request, scope);
    Copy copy = answer.copy();
    if (!copy.terms().getIsDirect() && copy.validity.left(copy.page, answer.fact(), true) == 0) {
      throw new ReadException(
          ReadException.Kind.UNAVAILABLE, path(volume, key) + ": the origin does not answer");
    }
    return object(volume, key, answer);
  }

  /** Opens a key with a new request to the origin, however fresh the known version is. */
  public OpenObject openAnew(VolumeInfo volume, String key, ReadScope scope) throws ReadException {
    return open(volume, key, PageRequest.newBuilder().setNeed(Need.STAT).setAnew(true), scope);
  }

  private OpenObject open(
      VolumeInfo volume, String key, PageRequest.Builder request, ReadScope scope)
      throws ReadException {
    if (key.isEmpty()) {
      throw new ReadException(ReadException.Kind.NOT_FOUND, "'' is not a key of " + volume.name());
    }
    Answer answer = answer(volume, Folder.ofKey(volume.id(), key), request.setName(key), scope);
    OpenObject object = object(volume, key, answer);
    if (object == null) {
      throw new ReadException(ReadException.Kind.NOT_FOUND, path(volume, key) + ": no such key");
    }
    return object;
  }

  private static @Nullable OpenObject object(VolumeInfo volume, String key, Answer answer) {
    Fact fact = answer.fact();
    ObjectMetadata metadata =
        fact == null ? null : fact.details() != null ? fact.details() : fact.lastKnown();
    return metadata == null
        ? null
        : OpenObject.of(volume, new ObjectName(volume.id(), key), metadata);
  }

  /** If a read has found its version gone, tells the owner, so that the next open finds another. */
  public void readFailed(OpenObject object, ReadException failure, ReadScope scope) {
    if (failure.kind() != ReadException.Kind.CHANGED) {
      return;
    }
    Version version = object.version();
    PageRequest.Builder request =
        PageRequest.newBuilder()
            .setNeed(Need.KNOWN)
            .setName(object.name().key())
            .setGoneIdentity(version == null ? "" : version.identity().toString());
    Folder folder = Folder.ofKey(object.volume().id(), object.name().key());
    try {
      copies.endLeases(folder);
      ask(object.volume(), folder, request, scope);
    } catch (ReadException e) {
      // The next read meets the same version, and reports it again.
    }
  }

  @Override
  public @Nullable Found findNonBlocking(VolumeInfo volume, String name) {
    Answer answer = leased(volume, Folder.ofName(volume.id(), name), name, false);
    return answer == null ? null : found(answer);
  }

  @Override
  public @Nullable Found findKnown(VolumeInfo volume, String name, ReadScope scope)
      throws ReadException {
    Answer answer = known(volume, Folder.ofName(volume.id(), name), name, scope);
    return answer.fact() != null && answer.fact().hasValue() ? found(answer) : null;
  }

  @Override
  public Found find(VolumeInfo volume, String name, ReadScope scope) throws ReadException {
    PageRequest.Builder request = PageRequest.newBuilder().setNeed(Need.ENTRY).setName(name);
    return found(answer(volume, Folder.ofName(volume.id(), name), request, scope));
  }

  private Found found(Answer answer) {
    Fact fact = answer.fact();
    return new Found(fact == null ? null : fact.entry(), valid(answer.copy(), answer.leftMicros()));
  }

  private Duration valid(Copy copy, long leftMicros) {
    return Duration.of(
        Math.max(0, leftMicros - copy.ageMicros(nanoTime.getAsLong())), ChronoUnit.MICROS);
  }

  @Override
  public List<ListPage.Entry> following(VolumeInfo volume, String name, int count) {
    Folder folder = Folder.ofName(volume.id(), name);
    List<ListPage.Entry> entries = new ArrayList<>();
    String after = name;
    Copy copy;
    while (entries.size() < count
        && (copy = copies.covering(folder, Folder.justAfter(after))) != null
        && !copy.page.listed().isNever()) {
      Page page = copy.page;
      for (int i = page.countThrough(after); i < page.size() && entries.size() < count; i++) {
        Optional.ofNullable(page.fact(i).entry()).ifPresent(entries::add);
      }
      after = page.through();
    }
    return entries;
  }

  /** Returns the fresh answer of a leased copy, else null. */
  private @Nullable Answer leased(
      VolumeInfo volume, Folder folder, String name, boolean needsDetails) {
    Copy copy = copies.covering(folder, name);
    long now = nanoTime.getAsLong();
    if (copy == null) {
      return null;
    }
    copy.noteUse(name);
    if (!copies.isLeased(copy, volume, name, now)) {
      return null;
    }
    Answer answer = answer(copy, name, needsDetails);
    if (answer.fact() == null || answer.fact().entry() == null) {
      copy.noteUseAsListing();
    }
    return copy.ageMicros(now) < answer.leftMicros() ? answer : null;
  }

  private static Answer answer(Copy copy, String name, boolean needsDetails) {
    Fact fact = copy.page.fact(name);
    long left = copy.validity.left(copy.page, fact, needsDetails);
    PageReply terms = copy.terms();
    // A registry's partial listing leaves out names that the owner can answer for.
    if (terms.getIsOutage()
        && !Fact.absent(name, Span.PARTIAL).equals(fact)
        && serves(fact, needsDetails)
        && !terms.getMarkedList().contains(name)) {
      left = Math.max(left, terms.getLeaseMicros());
    }
    return new Answer(copy, fact, terms.getIsDirect() ? 0 : left);
  }

  /** Whether a fact can answer a question when the origin cannot. */
  public static boolean serves(@Nullable Fact fact, boolean needsDetails) {
    return fact != null
        && fact.hasValue()
        && (!needsDetails || fact.entry() == null || fact.lastKnown() != null);
  }

  private Answer known(VolumeInfo volume, Folder folder, String name, ReadScope scope)
      throws ReadException {
    Copy copy = scope.trafficClass().isForReader() ? copies.covering(folder, name) : null;
    if (copy == null || !copies.isLeased(copy, volume, name, nanoTime.getAsLong())) {
      PageRequest.Builder request = PageRequest.newBuilder().setNeed(Need.KNOWN).setName(name);
      copy = covering(ask(volume, folder, request, scope), name);
    }
    return answer(copy, name, false);
  }

  /** Returns a fresh answer, or the last known one in an outage. */
  private Answer answer(
      VolumeInfo volume, Folder folder, PageRequest.Builder request, ReadScope scope)
      throws ReadException {
    String name = request.getName();
    boolean needsDetails = request.getNeed() != Need.ENTRY;
    boolean mayUseCopy = scope.trafficClass().isForReader() && !request.getAnew();
    Answer answer =
        mayUseCopy && request.getNeed() != Need.BIND
            ? leased(volume, folder, name, needsDetails)
            : null;
    if (answer != null) {
      return answer;
    }
    try {
      answer = answer(covering(ask(volume, folder, request, scope), name), name, needsDetails);
    } catch (ReadException e) {
      // While no node answers, a fresh copy still does, unless it may have missed a write.
      Copy copy = mayUseCopy ? copies.covering(folder, name) : null;
      answer = copy == null ? null : answer(copy, name, needsDetails);
      if (answer == null
          || answer.copy().terms().getShowsWrites()
          || !copies.isUncontested(answer.copy(), volume)
          || valid(answer.copy(), answer.leftMicros()).isZero()) {
        throw e;
      }
      return answer;
    }
    PageReply terms = answer.copy().terms();
    if (terms.hasTrouble()) {
      boolean mayStandIn = terms.getIsOutage() && !request.getAnew();
      if (mayStandIn && answer.leftMicros() > 0) {
        return answer; // This process knows what the owner does not.
      }
      if (mayStandIn && isProvenAbsent(volume, folder, scope)) {
        return new Answer(answer.copy(), null, terms.getLeaseMicros());
      }
      throw refusal(volume, name, ControlWire.trouble(terms.getTrouble()));
    }
    if (answer.leftMicros() > 0
        || terms.getIsDirect()
        || (terms.getIsStale() && serves(answer.fact(), needsDetails))) {
      return answer;
    }
    // This process has heard something newer from another owner. The origin has to settle that.
    if (request.getAnew()) {
      throw unsettled(volume, name);
    }
    return answer(volume, folder, request.setAnew(true), scope);
  }

  private static ReadException unsettled(VolumeInfo volume, String name) {
    return new ReadException(
        ReadException.Kind.UNAVAILABLE,
        path(volume, name) + " has changed, and the origin has not said how");
  }

  /** Whether the last known listing of a folder above this one lacks it. */
  public boolean isProvenAbsent(VolumeInfo volume, Folder folder, ReadScope scope)
      throws ReadException {
    for (Folder one : folder.chain()) {
      Fact fact = known(volume, one.parent(), one.prefix(), scope).fact();
      if (fact != null) {
        return fact.hasValue() && fact.entry() == null;
      }
    }
    return false;
  }

  @Override
  public Listing listFolder(VolumeInfo volume, String folder, String startAfter, ReadScope scope)
      throws ReadException {
    return list(volume, folder, startAfter, LISTING_NAMES, scope);
  }

  /** Returns one page of the fresh listing of a prefix, with the delimiter {@code /}. */
  public Listing list(
      VolumeInfo volume, String prefix, String startAfter, int maxNames, ReadScope scope)
      throws ReadException {
    return Objects.requireNonNull(list(volume, prefix, startAfter, maxNames, Need.LISTING, scope));
  }

  /**
   * Like {@link #list}, but of any age, and without a request to the origin.
   *
   * @return null when a part of the range was never listed, or a write has left a name unknown
   */
  public @Nullable Listing listKnown(
      VolumeInfo volume, String prefix, String startAfter, int maxNames, ReadScope scope)
      throws ReadException {
    return list(volume, prefix, startAfter, maxNames, Need.KNOWN_LISTING, scope);
  }

  private @Nullable Listing list(
      VolumeInfo volume, String prefix, String startAfter, int maxNames, Need need, ReadScope scope)
      throws ReadException {
    Folder folder = Folder.ofKey(volume.id(), prefix);
    String end = folder.bound(Folder.lastWith(prefix));
    String after = folder.start(prefix, startAfter);
    PageRequest.Builder request = PageRequest.newBuilder().setNeed(need).setPrefix(prefix);
    List<ListPage.Entry> entries = new ArrayList<>();
    Deque<Copy> ahead = new ArrayDeque<>();
    long untilNanos = nanoTime.getAsLong() + Validity.IMMUTABLE * 1_000;
    long asOfMicros = Long.MAX_VALUE;
    while (Folder.isBefore(after, end) && entries.size() < maxNames) {
      Copy copy =
          ahead.isEmpty() ? leasedListing(volume, folder, after, need, scope) : ahead.remove();
      if (copy == null) {
        request.setName(after).setMaxNames(Math.min(LISTING_NAMES, maxNames - entries.size()));
        ahead.addAll(ask(volume, folder, request, scope));
        String next = Folder.justAfter(after);
        while (!ahead.getFirst().page.covers(next)) {
          ahead.remove();
        }
        copy = ahead.remove();
      }
      copy.noteUseAsListing();
      Page page = copy.page;
      PageReply terms = copy.terms();
      boolean standsIn = terms.getIsOutage() && !page.listed().isNever();
      if (terms.hasTrouble() && !standsIn) {
        if (terms.getIsOutage() && isProvenAbsent(volume, folder, scope)) {
          return new Listing(new ListPage(List.of(), ""), valid(copy, terms.getLeaseMicros()));
        }
        throw refusal(volume, prefix, ControlWire.trouble(terms.getTrouble()));
      }
      if (page.listed().isNever()) {
        return null;
      }
      long left = valid(copy, leftOfListing(copy)).toNanos();
      untilNanos = Math.min(untilNanos, nanoTime.getAsLong() + left);
      asOfMicros = Math.min(asOfMicros, page.listed().sent());
      for (Fact fact : page.facts(after, end)) {
        if (!fact.hasValue() && need == Need.KNOWN_LISTING) {
          return null; // Without this name the listing would look complete.
        }
        if (!fact.hasValue()) {
          throw unsettled(volume, fact.name());
        }
        ListPage.Entry entry =
            scope.trafficClass().isForReader() ? fact.entry() : fact.entryOfVersion();
        Optional.ofNullable(entry).ifPresent(entries::add);
      }
      after = page.through();
    }
    boolean isLast = !Folder.isBefore(after, end) && entries.size() <= maxNames;
    List<ListPage.Entry> shown = entries.subList(0, Math.min(maxNames, entries.size()));
    return new Listing(
        new ListPage(
            shown,
            isLast ? "" : shown.getLast().name(),
            asOfMicros == Long.MAX_VALUE ? 0 : asOfMicros / 1_000),
        Duration.ofNanos(Math.max(0, untilNanos - nanoTime.getAsLong())));
  }

  private @Nullable Copy leasedListing(
      VolumeInfo volume, Folder folder, String after, Need need, ReadScope scope) {
    boolean isForReader = scope.trafficClass().isForReader();
    Copy copy = isForReader ? copies.covering(folder, Folder.justAfter(after)) : null;
    long now = nanoTime.getAsLong();
    return copy != null
            && copies.isLeased(copy, volume, "", now)
            && !copy.terms().hasTrouble()
            && (need == Need.KNOWN_LISTING || copy.ageMicros(now) < leftOfListing(copy))
            && !copy.page.listed().isNever()
        ? copy
        : null;
  }

  private static long leftOfListing(Copy copy) {
    PageReply terms = copy.terms();
    long left = terms.getIsDirect() ? 0 : copy.validity.leftOfListing(copy.page);
    boolean standsIn = terms.getIsOutage() && !copy.page.listed().isNever();
    return standsIn ? Math.max(left, terms.getLeaseMicros()) : left;
  }

  /** Returns the owner's page with the names that follow a bound, whatever it knows of them. */
  public Page pageAfter(VolumeInfo volume, String prefix, String after, ReadScope scope)
      throws ReadException {
    PageRequest.Builder request =
        PageRequest.newBuilder().setNeed(Need.KNOWN_LISTING).setPrefix(prefix).setName(after);
    return covering(
            ask(volume, Folder.ofKey(volume.id(), prefix), request, scope), Folder.justAfter(after))
        .page;
  }

  /** The next question about a name in this folder goes to its owner. */
  public void endLeases(Folder folder) {
    copies.endLeases(folder);
  }

  /** Returns the number under which this process holds its leases. */
  public long holder() {
    return revocations.holder;
  }

  /**
   * Notes that this process writes a key. No copy from before the write's end answers for that key,
   * or lists its folder. So the owner need not revoke this process's lease on the folder.
   *
   * @return what the caller runs at the write's end
   */
  public Runnable beginWrite(ObjectName name) {
    return copies.beginWrite(Folder.ofKey(name.volume(), name.key()), name.key());
  }

  /** The next question about any name goes to its owner. */
  public void endLeases() {
    copies.endLeasesBefore(nanoTime.getAsLong());
  }

  private static Copy covering(List<Copy> copies, String name) {
    return copies.stream().filter(copy -> copy.page.covers(name)).findFirst().orElseThrow();
  }

  /** Asks the owner, and returns its pages, together with what this process knew of them. */
  private List<Copy> ask(
      VolumeInfo volume, Folder folder, PageRequest.Builder request, ReadScope scope)
      throws ReadException {
    boolean isListing = request.getNeed().getNumber() >= Need.KNOWN_LISTING_VALUE;
    String position = isListing ? Folder.justAfter(request.getName()) : request.getName();
    Copy old = copies.covering(folder, position);
    request
        .setVolumeId(folder.volume().toString())
        .setVolumeName(volume.name())
        .setFolder(folder.prefix())
        .setNamesUsed(old == null ? 0 : old.namesUsed());
    while (true) {
      NavigableSet<String> known = splitsOf(folder);
      PageRequest sent = request.setSplits(known.size()).build();
      List<Copy> got =
          calls.first(
              Shard.of(folder, known, position), scope, member -> ask(member, folder, sent, scope));
      if (!got.isEmpty()) {
        return got;
      }
    }
  }

  /** Returns no copy if the member has told of more splits. */
  private List<Copy> ask(Routes.Member member, Folder folder, PageRequest request, ReadScope scope)
      throws ControlException {
    long askedNanos = nanoTime.getAsLong();
    PageReply reply =
        scope.trafficClass().isForReader()
            ? askAsHolder(member, request, scope)
            : owners.ask(member, request, scope);
    if (reply.getPagesCount() == 0) {
      NavigableSet<String> more = new TreeSet<>(KeyOrder.UTF_8);
      more.addAll(reply.getSplitsList());
      splits.put(folder, more);
      return List.of();
    }
    if (reply.getIsDirect() || request.getAnew()) {
      copies.endLeases(folder);
    }
    return scope.trafficClass().isForReader()
        ? copies.keep(reply, askedNanos, member.id())
        : Copy.of(reply, askedNanos, member.id());
  }

  private PageReply askAsHolder(Routes.Member member, PageRequest request, ReadScope scope)
      throws ControlException {
    PageReply reply =
        owners.ask(member, request.toBuilder().setHolder(revocations.holder).build(), scope);
    revocations.note(member, reply);
    return reply;
  }

  @Override
  public boolean showsWrites(VolumeInfo volume) {
    return revocations.showsWrites(volume);
  }

  private NavigableSet<String> splitsOf(Folder folder) {
    return Objects.requireNonNullElse(splits.getIfPresent(folder), Shard.NO_SPLITS);
  }

  private static String path(VolumeInfo volume, String key) {
    return "/" + volume.name() + "/" + key;
  }

  /** Returns what an origin's refusal means to someone who opens or lists. */
  public static ReadException refusal(VolumeInfo volume, String key, OriginException e) {
    ReadException.Kind kind = ReadException.Kind.of(e.kind(), ReadException.Kind.NOT_FOUND);
    return new ReadException(kind, path(volume, key) + ": " + e.getMessage(), e.retryAfter(), e);
  }
}
