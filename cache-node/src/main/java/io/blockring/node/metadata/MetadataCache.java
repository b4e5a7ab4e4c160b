package io.blockring.node.metadata;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.PeriodicTask;
import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.metadata.Span;
import io.blockring.client.metadata.Validity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.OriginContext;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.RevocationRequest;
import io.blockring.wire.v1.Revoked;
import io.blockring.wire.v1.WriteMark;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.TreeSet;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** This node's part of the metadata cache. The constructor is the recipe. */
public final class MetadataCache implements AutoCloseable {
  /** The cluster, as the metadata cache uses it. */
  public record Members(
      Cluster cluster, ClusterState state, MemberClient control, OwnerCalls calls) {
    private static final Logger LOG = LoggerFactory.getLogger(Members.class);

    interface Call<T> {
      T to(MemberClient control, ControlAddress node) throws ControlException;
    }

    /** Makes a call that the cache can do without. A member that has been silent gets none. */
    <T> Optional<T> tryAsk(Routes.Member member, Call<T> call) {
      try {
        return calls.mayAsk(member)
            ? Optional.of(calls.to(member, _ -> call.to(control, ControlAddress.of(member))))
            : Optional.empty();
      } catch (ControlException e) {
        LOG.debug("{} did not answer: {}", member.id(), e.getMessage());
        return Optional.empty();
      }
    }
  }

  /** Where the pages lie, and how much they may take. */
  public record Limits(Path file, long maxBytes, int maxPagesInShard) {
    public Limits(Path file, long maxBytes) {
      this(file, maxBytes, PageHandoff.MAX_PAGES_IN_SHARD);
    }
  }

  public final PageStore store;
  public final OwnedPages pages;
  public final FirstBlocks firstBlocks;
  public final MarkedKeys marked;
  public final Quorum quorum;
  public final Leases leases;
  public final Resolver resolver;
  public final Sweeps sweeps;

  /** This node's own readers ask here. */
  public final MetadataClient client;

  /** This client answers only for folders' markers. Its leases outlast the writes beside them. */
  public final MetadataClient markers;

  public final Listings listings;
  public final Notes notes;
  final Refresher refresher;
  final PageHandoff handoff;
  final DeadVersions dead;
  private final PeriodicTask renewals;
  private final PeriodicTask expiry =
      PeriodicTask.onVirtualThread("lease-expiry", Validity.REVOCABLE_LEASE, this::expire);
  private final MemberClient control;
  private final VolumeTable volumes;
  public final OwnerCalls calls;
  public final EvidenceClock clock;

  /**
   * The ring and the members that could be asked in the last view. Only the cluster's listener uses
   * it.
   */
  private String membership = "";

  public MetadataCache(
      Limits limits,
      Members members,
      VolumeTable volumes,
      FirstBlocks firstBlocks,
      PathFreshness freshness,
      EvidenceClock clock,
      MetadataCounters counters) {
    this.control = members.control();
    this.volumes = volumes;
    this.firstBlocks = firstBlocks;
    this.calls = members.calls();
    this.clock = clock;
    boolean hasRunBefore = Files.exists(limits.file());
    store = new PageStore(limits.file(), limits.maxBytes(), clock);
    pages = new OwnedPages(store, clock, members);
    members.state().onChange(Placement.SPLIT, pages::followSplits);
    pages.followSplits();
    quorum = new Quorum(members.cluster(), control, volumes, pages, clock, counters);
    leases = new Leases(clock, counters, hasRunBefore);
    handoff =
        new PageHandoff(
            store, pages, members.state(), quorum::maySplit, counters, limits.maxPagesInShard());
    client =
        new MetadataClient(members.calls(), this::ask, this::awaitRevocations, clock::nanoTime);
    markers =
        new MetadataClient(
            members.calls(),
            (member, request, scope) ->
                ask(member, request.toBuilder().setIsForMarkers(true).build(), scope),
            this::awaitRevocations,
            clock::nanoTime);
    renewals = client.newRenewalTask();
    marked = new MarkedKeys(store, pages, leases, quorum, clock);
    OriginLookups lookups = new OriginLookups(pages, firstBlocks, clock, members);
    sweeps = new Sweeps(volumes, pages, clock, members);
    refresher = new Refresher(pages, lookups, sweeps, clock, counters);
    Resolver.Rules rules = new Resolver.Rules(volumes, freshness, marked, quorum, leases);
    resolver = new Resolver(pages, lookups, sweeps, refresher, rules, clock, counters);
    listings = new Listings(volumes, client, pages, clock);
    notes = new Notes(pages, calls, clock);
    dead = new DeadVersions(pages, client, volumes, members);
    members.cluster().onChange(this::follow);
  }

  private PageReply ask(Routes.Member member, PageRequest request, ReadScope scope)
      throws ControlException {
    PageRequest own = request.toBuilder().setFromMember(true).build();
    if (!member.isSelf()) {
      return control.pages(ControlAddress.of(member), own, scope);
    }
    try {
      return resolver.answer(own, scope);
    } catch (IllegalArgumentException e) {
      throw new ControlException(ControlException.Kind.REFUSED, String.valueOf(e.getMessage()), e);
    }
  }

  private Revoked awaitRevocations(Routes.Member owner, RevocationRequest request)
      throws ControlException {
    return owner.isSelf() ? leases.await(request) : control.awaitRevocations(owner, request);
  }

  /** Returns the cluster as a volume's origin uses it. */
  public OriginContext.Members originsOf(VolumeId volume) {
    return new RegistryMembers(this, control, volumes, volume);
  }

  /** Gives the mark of a write to an owner, which may be this node. */
  public void mark(Member owner, WriteMark mark, ReadScope scope)
      throws ControlException, InterruptedException {
    if (owner.isSelf()) {
      marked.take(mark);
    } else {
      calls.to(owner.route(), _ -> control.markWrite(owner.control(), mark, scope));
    }
  }

  void expire() {
    leases.expire();
    marked.expire();
  }

  private void follow(ClusterView view) {
    String now = view.ring().fingerprint() + new TreeSet<>(view.asked());
    if (!now.equals(membership)) {
      membership = now;
      pages.unsettle();
      client.endLeases();
      markers.endLeases();
      quorum.wake();
    }
  }

  /**
   * Begins to check names, and to keep pages with their owners. Call it after the cluster's start.
   */
  public void start() {
    quorum.task.startNow();
    expiry.start();
    refresher.task.start();
    renewals.start();
    handoff.task.startNow();
    dead.task.start();
  }

  /** Returns when the members that answer have the pages that they own. */
  public void handOff() throws InterruptedException {
    handoff.step();
  }

  /** Has the origin asked about these keys and their folders before they are used again. */
  public void question(Collection<ObjectName> names) {
    var all = names.stream().flatMap(key -> MarkedKeys.Name.of(key).stream());
    pages.offer(Evidence.ofDoubts(all, Span.ON_ARRIVAL, Fact.Trust.QUESTIONED));
    client.endLeases();
  }

  /** Gives what this node has learnt about keys to their owners. */
  public void keep(Map<ObjectName, Fact> keys) {
    pages.offer(
        Evidence.ofNames(
            keys.entrySet().stream(),
            one -> Folder.ofKey(one.getKey().volume(), one.getKey().key()),
            Map.Entry::getValue));
  }

  @Override
  public void close() {
    quorum.task.close();
    expiry.close();
    renewals.close();
    refresher.close();
    handoff.task.close();
    dead.task.close();
    marked.awaitRecorded(_ -> true);
    store.close();
  }
}
