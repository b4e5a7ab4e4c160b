package io.blockring.node.warm;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.metadata.Listings;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.store.StoreStatistics;
import io.blockring.warmup.WarmupCluster;
import io.blockring.warmup.WarmupResult;
import io.blockring.warmup.WarmupResult.Outcome;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.KeepBlocksReply;
import io.blockring.wire.v1.KeepBlocksRequest.Action;
import io.blockring.wire.v1.RoomReply;
import io.blockring.wire.v1.RoomRequest;
import io.blockring.wire.v1.WarmSet;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/**
 * The cluster, as a warm-up uses it. Owners are asked over their control ports, this node too.
 *
 * @param replicas the least number of owners of each block; its volume may want more
 * @param absences the owners that a gate does without; null for a warm-up
 */
public record OwnerClient(
    Cluster cluster,
    MemberClient control,
    Namespace namespace,
    Listings listings,
    VolumeTable volumes,
    HashChecks hashes,
    int replicas,
    @Nullable Absences absences)
    implements WarmupCluster {
  private static final int PAGE = 1_000;

  /** A gate takes an owner for absent that has not answered for this long. */
  private static final Duration GATE_TIMEOUT = Duration.ofSeconds(5);

  /** The owner of a block that has none. Asking it fails, so a warm-up retries and then reports. */
  private static final String NOBODY = "nobody";

  @Override
  public OwnerClient withReplicas(int wanted) {
    return new OwnerClient(
        cluster, control, namespace, listings, volumes, hashes, wanted, absences);
  }

  @Override
  public OwnerClient forGate() {
    Absences now = new Absences(cluster.view());
    return new OwnerClient(cluster, control, namespace, listings, volumes, hashes, replicas, now);
  }

  @Override
  public void originIsAway() {
    if (absences != null) {
      absences.originIsAway();
    }
  }

  @Override
  public List<String> excused() {
    return absences == null ? List.of() : absences.excused();
  }

  @Override
  public ListPage listKnown(String prefix, String startAfter, ReadScope scope)
      throws ReadException {
    VolumePath path = VolumePath.of(namespace, prefix);
    // For a path without a slash, only the first name was listed. It tells whether the path is an
    // object.
    ListPage.Query query =
        prefix.endsWith("/")
            ? new ListPage.Query(path.key(), "", key(startAfter), PAGE)
            : new ListPage.Query(path.key(), "/", key(startAfter), 1);
    ListPage known = listings.known(path.volume(), query, scope);
    if (known == null && path.key().endsWith("/") && servesKnownNames(prefix)) {
      // A folder that does not exist has no page. The names beside it show that.
      String name = path.key().substring(0, path.key().length() - 1);
      ListPage beside =
          listings.known(path.volume(), new ListPage.Query(name, "/", "", PAGE), scope);
      if (beside != null
          && beside.isLast()
          && beside.entries().stream().noneMatch(one -> one.name().equals(path.key()))) {
        return new ListPage(List.of(), "");
      }
    }
    return withPaths(
        path, known != null ? known : listings.load(path.volume(), query, scope).page());
  }

  @Override
  public ListPage list(ListPage.Query asked, ReadScope scope) throws ReadException {
    VolumePath path = VolumePath.of(namespace, asked.prefix());
    var query =
        new ListPage.Query(path.key(), asked.delimiter(), key(asked.startAfter()), asked.maxKeys());
    return withPaths(path, listings.deliver(path.volume(), query, scope));
  }

  private String key(String path) throws ReadException {
    return path.isEmpty() ? "" : VolumePath.of(namespace, path).key();
  }

  /** Leaves out the objects that only mark folders. */
  private static ListPage withPaths(VolumePath path, ListPage page) {
    List<ListPage.Entry> entries =
        page.entries().stream()
            .filter(entry -> entry.isPrefix() || !entry.name().endsWith("/"))
            .map(entry -> entry.withName(path.pathOf(entry.name())))
            .toList();
    String next = page.isLast() ? "" : path.pathOf(page.nextStartAfter());
    return new ListPage(entries, next, 0, page.isSortedHere());
  }

  @Override
  public OpenObject stat(String path, String listedEtag, ReadScope scope) throws ReadException {
    VolumePath at = VolumePath.of(namespace, path);
    Predicate<OpenObject> isListed = one -> listedEtag.isEmpty() || listedEtag.equals(one.etag());
    OpenObject object;
    do {
      object = namespace.openListed(at.volume(), at.key(), isListed, scope);
    } while (object.pauseForIdentity(scope));
    return object;
  }

  @Override
  public WarmupResult compare(String path, ReadScope scope) throws ReadException {
    return hashes.compare(path, scope);
  }

  @Override
  public WarmupResult checkHash(ListPage.Entry entry, boolean mayCompute, ReadScope scope)
      throws ReadException {
    Version version = version(entry);
    if (version != null && hashes.hasMatched(version, scope)) {
      return WarmupResult.OK;
    }
    return mayCompute
        ? compare(entry.name(), scope)
        : new WarmupResult(Outcome.REFUSED, "no warm-up has verified " + entry.name());
  }

  @Override
  public boolean hasHashes(String path) {
    Volume volume = volumeOf(path);
    return volume != null && volume.registry() != null;
  }

  @Override
  public boolean servesKnownNames(String path) {
    Volume volume = volumeOf(path);
    return volume != null && volume.health().outage() != null && volume.health().isStaleAllowed();
  }

  private @Nullable Volume volumeOf(String path) {
    return volumes.byName(path.split("/", 3)[1]);
  }

  @Override
  public @Nullable String rejection(ListPage.Entry entry) {
    Version version = version(entry);
    return version == null ? null : volumes.rejection(version);
  }

  @Override
  public String owner(Version version, int block) {
    return owners(version, block).getFirst();
  }

  /**
   * Returns the members that should have a block: its owner, and the next candidates when the
   * warm-up or the volume wants replicas.
   */
  public List<String> owners(Version version, int block) {
    int own = volumes.replicasOf(version);
    int length = Math.max(replicas, own);
    long hash = version.placement().hash(block);
    if (length == 1) {
      return List.of(cluster.view().owner(hash).map(Member::id).orElse(NOBODY));
    }
    List<String> ids =
        cluster.view().candidates(hash, own).stream().limit(length).map(Member::id).toList();
    return ids.isEmpty() ? List.of(NOBODY) : ids;
  }

  @Override
  public List<FillResult> fill(
      String member, Version version, List<Integer> blocks, ReadScope scope) throws ReadException {
    return withCopies(member, version, fillOne(member, version, blocks, scope), scope);
  }

  /** The other owners copy from the first one: the bucket sends each block once. */
  private List<FillResult> withCopies(
      String owner, Version version, List<FillResult> filled, ReadScope scope) {
    Map<String, List<Integer>> copies = new TreeMap<>();
    for (FillResult one : filled) {
      for (String id : owners(version, one.getBlock())) {
        if (!id.equals(owner) && ControlWire.isResident(one)) {
          copies.computeIfAbsent(id, _ -> new ArrayList<>()).add(one.getBlock());
        }
      }
    }
    if (copies.isEmpty()) {
      return filled;
    }
    ReadScope copying = new ReadScope(scope.traceId(), TrafficClass.REPAIR, scope.deadlineNanos());
    return ReplicaFills.fill(filled, copies, (id, its) -> fillOne(id, version, its, copying));
  }

  private List<FillResult> fillOne(
      String member, Version version, List<Integer> blocks, ReadScope scope) throws ReadException {
    List<FillResult> results = new ArrayList<>();
    try {
      control.fill(address(member), version, blocks, true, scope, results::add);
    } catch (ControlException e) {
      if (results.isEmpty()) {
        throw unavailable(member, e);
      }
      // The results so far stand. The warm-up asks for the other blocks again.
    }
    return results;
  }

  @Override
  public BitSet residency(Version version, ReadScope scope) throws ReadException {
    return atAllOwners(
        version.blockCount(),
        block -> required(version, block),
        scope,
        (node, _, timeout) -> control.residency(node, version, timeout));
  }

  /** Asks a member which of some numbered things it has. It may name others too. */
  private interface Holdings {
    RoaringBitmap at(ControlAddress node, RoaringBitmap asked, Duration timeout)
        throws ControlException;
  }

  /** Returns those of the numbers below {@code count} that all of their owners have. */
  private BitSet atAllOwners(
      int count, IntFunction<List<String>> owners, ReadScope scope, Holdings holdings)
      throws ReadException {
    BitSet resident = new BitSet();
    resident.set(0, count);
    for (Map.Entry<String, RoaringBitmap> one : byOwner(count, owners).entrySet()) {
      String member = one.getKey();
      Duration left = scope.remaining();
      Duration timeout = absences != null && left.compareTo(GATE_TIMEOUT) > 0 ? GATE_TIMEOUT : left;
      try {
        RoaringBitmap held = holdings.at(address(member), one.getValue(), timeout);
        RoaringBitmap.andNot(one.getValue(), held).stream().forEach(resident::clear);
      } catch (ControlException e) {
        boolean isSilent =
            e.kind() != ControlException.Kind.BUSY && e.kind() != ControlException.Kind.REFUSED;
        if (absences != null
            && isSilent
            && absences.excuse(member)
            && !byOwner(count, owners).containsKey(member)) {
          return atAllOwners(count, owners, scope, holdings);
        }
        throw unavailable(member, e);
      }
    }
    return resident;
  }

  /** Returns the members that must have a block for it to count as resident. */
  private List<String> required(Version version, int block) {
    List<String> present =
        absences == null
            ? null
            : absences.required(version.placement().hash(block), volumes.replicasOf(version));
    return present == null ? owners(version, block) : present;
  }

  @Override
  public WarmupResult pin(Version version, ReadScope scope) throws ReadException {
    for (Map.Entry<String, RoaringBitmap> one : blocksByOwner(version).entrySet()) {
      KeepBlocksReply kept = keep(one.getKey(), version, one.getValue(), Action.PIN, scope);
      if (kept.getRefused() > 0) {
        return new WarmupResult(
            Outcome.NO_SPACE,
            "is not pinned: %s has no room for %d pins: %s"
                .formatted(one.getKey(), kept.getRefused(), kept.getReason()));
      }
    }
    return WarmupResult.OK;
  }

  @Override
  public List<String> unpin(Version version, ReadScope scope) throws ReadException {
    RoaringBitmap all = RoaringBitmap.bitmapOfRange(0, version.blockCount());
    List<String> away = new ArrayList<>();
    ReadException failure = null;
    for (Member member : cluster.view().members()) {
      if (!member.isAlive()) {
        away.add(member.id());
        continue;
      }
      try {
        keep(member.id(), version, all, Action.UNPIN, scope);
      } catch (ReadException e) {
        failure = e; // The other members still release their pins.
      }
    }
    if (failure != null) {
      throw failure;
    }
    return away;
  }

  private Map<String, RoaringBitmap> blocksByOwner(Version version) {
    return byOwner(version.blockCount(), block -> owners(version, block));
  }

  private static Map<String, RoaringBitmap> byOwner(int count, IntFunction<List<String>> owners) {
    Map<String, RoaringBitmap> byOwner = new TreeMap<>();
    for (int number = 0; number < count; number++) {
      for (String owner : owners.apply(number)) {
        byOwner.computeIfAbsent(owner, _ -> new RoaringBitmap()).add(number);
      }
    }
    return byOwner;
  }

  @Override
  public Map<String, Long> needs(Version version) {
    Map<String, Long> needs = new HashMap<>();
    blocksByOwner(version).forEach((owner, blocks) -> needs.put(owner, roomOf(version, blocks)));
    return needs;
  }

  @Override
  public Map<String, Long> needsToPin(Version version, ReadScope scope) throws ReadException {
    Map<String, Long> needs = new HashMap<>();
    for (Map.Entry<String, RoaringBitmap> one : blocksByOwner(version).entrySet()) {
      RoaringBitmap pinned =
          ask(one.getKey(), node -> control.pinned(node, version, scope.remaining()));
      needs.put(one.getKey(), roomOf(version, RoaringBitmap.andNot(one.getValue(), pinned)));
    }
    return needs;
  }

  private static long roomOf(Version version, RoaringBitmap blocks) {
    return blocks.stream().map(version::blockLength).mapToLong(StoreStatistics::roomOf).sum();
  }

  @Override
  public RoomReply room(String member, WarmSet set, long reservedBytes, ReadScope scope)
      throws ReadException {
    RoomRequest.Builder request = RoomRequest.newBuilder().setPin(set.getPin());
    for (String path : set.getPathsList()) {
      request.addVolumeIds(VolumePath.of(namespace, path).volume().id().toString());
    }
    RoomReply room = ask(member, node -> control.room(node, request.build(), scope.remaining()));
    ClusterView view = cluster.view();
    double weight = view.member(member).map(Member::ringWeight).orElse(0);
    long reserved = Math.round(reservedBytes * weight / Math.max(1, view.weightOf(_ -> true)));
    return room.toBuilder().setBytes(Math.max(0, room.getBytes() - reserved)).build();
  }

  @Override
  public @Nullable Version listed(ListPage.Entry entry) {
    Version version = entry.size() == 0 ? null : version(entry);
    return version != null && version.blockCount() == 1 ? version : null;
  }

  private @Nullable Version version(ListPage.Entry entry) {
    try {
      VolumePath path = VolumePath.of(namespace, entry.name());
      ObjectName name = new ObjectName(path.volume().id(), path.key());
      Identity identity = entry.identity();
      return identity == null
          ? null
          : new Version(name, identity, entry.size(), path.volume().blockBytes());
    } catch (ReadException e) {
      return null; // The volume went meanwhile: opening the object reports that.
    }
  }

  @Override
  public List<FillResult> fillObjects(String member, List<Version> listed, ReadScope scope)
      throws ReadException {
    List<FillResult> fills = new ArrayList<>();
    for (FillResult object : ask(member, address -> control.fillObjects(address, listed, scope))) {
      if (object.hasVersion()) {
        Version version = ControlWire.version(object.getVersion());
        fills.addAll(withCopies(member, version, List.of(object), scope));
      } else {
        fills.add(object);
      }
    }
    return fills;
  }

  @Override
  public BitSet held(String member, List<Version> versions, ReadScope scope) throws ReadException {
    return atAllOwners(
        versions.size(),
        index -> required(versions.get(index), 0),
        scope,
        (node, asked, timeout) -> {
          int[] indexes = asked.toArray();
          List<Version> its = Arrays.stream(indexes).mapToObj(versions::get).toList();
          ReadScope brief = scope.until(System.nanoTime() + timeout.toNanos());
          RoaringBitmap places = control.heldObjects(node, its, brief);
          return RoaringBitmap.bitmapOf(
              IntStream.range(0, indexes.length)
                  .filter(places::contains)
                  .map(place -> indexes[place])
                  .toArray());
        });
  }

  /** A call to a member's control port. */
  public interface Question<T> {
    T ask(ControlAddress address) throws ControlException;
  }

  private <T> T ask(String member, Question<T> question) throws ReadException {
    try {
      return question.ask(address(member));
    } catch (ControlException e) {
      throw unavailable(member, e);
    }
  }

  private KeepBlocksReply keep(
      String member, Version version, RoaringBitmap blocks, Action action, ReadScope scope)
      throws ReadException {
    return ask(
        member, address -> control.keepBlocks(address, version, blocks, action, scope.remaining()));
  }

  private static ReadException unavailable(String member, ControlException e) {
    ReadException.Kind kind =
        e.kind() == ControlException.Kind.BUSY
            ? ReadException.Kind.BUSY
            : ReadException.Kind.UNAVAILABLE;
    return new ReadException(kind, member + ": " + e.getMessage(), Duration.ZERO, e);
  }

  private ControlAddress address(String id) throws ReadException {
    Member member = cluster.view().member(id).orElse(null);
    if (member == null) {
      throw new ReadException(ReadException.Kind.UNAVAILABLE, id + ": member " + id + " left");
    }
    return member.control();
  }
}
