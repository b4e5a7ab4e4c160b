package io.blockring.node.metadata;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.Caches;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ListPage.Query;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.metadata.MetadataCache.Members;
import io.blockring.node.volumes.Volume;
import io.blockring.wire.v1.FirstReply;
import io.blockring.wire.v1.FirstRequest;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * The requests that an owner sends to the origin. Each method makes one request, stores what it has
 * found, and returns that. Safe for many threads.
 */
final class OriginLookups {
  /** A large file has blocks on every member. This many stand for all. */
  private static final int MAX_SAMPLED_OWNERS = 16;

  private static final int MAX_RESIDENT = 10_000;
  private static final Duration RESIDENT_FOR = Duration.ofMinutes(1);
  private static final Duration RESIDENCY_TIMEOUT = Duration.ofSeconds(1);

  private final OwnedPages pages;
  private final FirstBlocks firstBlocks;
  private final EvidenceClock clock;
  private final Members members;
  private final Cache<Digest, Boolean> resident = Caches.expiring(MAX_RESIDENT, RESIDENT_FOR);

  OriginLookups(OwnedPages pages, FirstBlocks firstBlocks, EvidenceClock clock, Members members) {
    this.pages = pages;
    this.firstBlocks = firstBlocks;
    this.clock = clock;
    this.members = members;
  }

  /** Asks about one name: with HEAD for a key, and with a listing of one name for a folder. */
  Page name(Volume volume, Page known, String name, ReadScope scope) throws OriginException {
    if (!known.folder().isChild(name)) {
      return keep(known, firstBlocks.head(volume, name, scope));
    }
    Query query = new Query(name, ListPage.ANY_NAME, "", 1);
    Evidence.Listed any =
        Evidence.list(volume, query, scope.until(firstBlocks.deadlineNanos(volume)), clock);
    Span span = any.span();
    return keep(
        known, any.page().entries().isEmpty() ? Fact.absent(name, span) : Fact.folder(name, span));
  }

  /** Has the owner of a key's block 0 ask about the key: see {@link FirstBlocks}. */
  Page first(Volume volume, Page known, String key, ReadScope scope) throws OriginException {
    ObjectName name = new ObjectName(volume.id(), key);
    Version expected = version(volume.info(), known.fact(key));
    Member owner = pages.placement().view().owner(name.placement().hash(0)).orElse(null);
    if (owner == null || owner.isSelf()) {
      return keep(known, firstBlocks.fetch(volume, key, expected, scope));
    }
    FirstRequest.Builder request =
        FirstRequest.newBuilder().setVolumeId(volume.id().toString()).setKey(key);
    if (expected != null) {
      request.setListed(ControlWire.wire(expected));
    }
    ReadScope own = shared(volume, scope);
    long sent = clock.now();
    FirstReply reply =
        members
            .tryAsk(owner.route(), (control, node) -> control.fetchFirst(node, request, own))
            .orElse(null);
    if (reply == null) {
      return name(volume, known, key, scope);
    }
    if (reply.hasTrouble()) {
      throw ControlWire.trouble(reply.getTrouble());
    }
    Span span = new Span(sent - reply.getAgeMicros(), clock.now());
    ObjectMetadata details = reply.hasVersion() ? ControlWire.metadata(reply.getVersion()) : null;
    return keep(known, Fact.described(key, details, span));
  }

  /**
   * What a listing has brought.
   *
   * @param checksInBulk whether the next listing is a cheap way to check the same names again
   */
  record Listed(Page page, boolean checksInBulk) {}

  /**
   * Lists a part of a folder.
   *
   * @param range what the listing has beyond this range is left out
   */
  Listed listing(Volume volume, Shard range, String prefix, int maxNames, ReadScope scope)
      throws OriginException {
    Query query = new Query(prefix, "/", range.after(), maxNames);
    Evidence.Listed listed = Evidence.list(volume, query, shared(volume, scope), clock);
    Page page =
        Evidence.ofFolder(volume.id(), prefix, range.after(), listed.page(), listed.span())
            .slice("", range.through());
    if (!volume.listsAll(page.folder())) {
      List<Fact> facts = page.facts("", Folder.END);
      Page partial = Page.of(page.folder(), page.after(), page.through(), Span.PARTIAL, facts);
      return new Listed(pages.takeFound(partial), false);
    }
    return new Listed(pages.takeFound(page), !listed.page().isSortedHere());
  }

  /** Other readers may wait for a request, so it outlasts the one who began it. */
  private ReadScope shared(Volume volume, ReadScope scope) {
    return scope.until(Math.max(scope.deadlineNanos(), firstBlocks.deadlineNanos(volume)));
  }

  private Page keep(Page known, Fact fact) {
    return pages.takeFound(Page.ofFacts(known.folder(), List.of(fact)));
  }

  /** Whether a version's bytes can be had even if its key was overwritten a moment ago. */
  boolean isObtainable(Volume volume, @Nullable Fact fact) {
    Version version = version(volume.info(), fact);
    if (version == null
        || version.identity().kind() == Identity.Kind.VERSION_ID
        || version.identity().isContent()
        || resident.getIfPresent(version.digest()) != null) {
      return true;
    }
    Map<Member, RoaringBitmap> byOwner = pages.placement().view().blocksByOwner(version, 1);
    List<Member> sampled = byOwner.keySet().stream().limit(MAX_SAMPLED_OWNERS).toList();
    MemberClient control = members.control();
    BoundedThreads.Mapping<Member, Boolean, ControlException> hasItsBlocks =
        one ->
            control.residency(one.control(), version, RESIDENCY_TIMEOUT).contains(byOwner.get(one));
    try {
      if (BoundedThreads.map(MAX_SAMPLED_OWNERS, sampled, hasItsBlocks).contains(false)) {
        return false;
      }
    } catch (ControlException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
    resident.put(version.digest(), true);
    return true;
  }

  static @Nullable Version version(VolumeInfo volume, @Nullable Fact fact) {
    ObjectMetadata known = fact == null ? null : fact.lastKnown();
    return fact == null || known == null
        ? null
        : OpenObject.of(volume, new ObjectName(volume.id(), fact.name()), known).version();
  }
}
