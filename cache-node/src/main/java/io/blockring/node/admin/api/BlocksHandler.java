package io.blockring.node.admin.api;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Reply;
import io.blockring.node.admin.http.RequestKind;
import io.blockring.node.admin.http.Route;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.serve.http.ByteRange;
import io.blockring.node.serve.http.ObjectResponse;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.node.warm.OwnerClient;
import io.blockring.node.warm.OwnerClient.Question;
import io.blockring.wire.v1.KeepBlocksReply;
import io.blockring.wire.v1.KeepBlocksRequest.Action;
import io.blockring.wire.v1.KeptPage;
import io.blockring.wire.v1.ObjectStatus;
import io.blockring.wire.v1.ResidencyEstimate;
import io.blockring.wire.v1.Unanswered;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.roaringbitmap.RoaringBitmap;

/** Shows and reads objects. Has every node unpin, evict or purge their blocks, page by page. */
public record BlocksHandler(
    Cluster cluster,
    Namespace namespace,
    MemberClient control,
    OwnerClient owners,
    MetadataCache metadata,
    VolumeTable volumes) {
  /** The number of objects in a page. Each of them may cost a request to the bucket. */
  private static final int PAGE = 100;

  private static final int MAX_CONCURRENT = 16;

  /** A purge also takes this many files of the gated repositories below its path. */
  private static final int MAX_RESTRICTED = 5_000;

  /** An estimate lists one page of the bucket. */
  private static final int ESTIMATED_NAMES = 1_000;

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "stat", this::stat, "path"),
        Route.of("GET", "residency", this::estimate, "path"),
        new Route("GET", "/api/v1/object", Set.of("path"), RequestKind.OBJECTS, this::object),
        Route.of("POST", "blocks/unpin", call -> keep(Action.UNPIN, call)),
        Route.of("POST", "blocks/evict", call -> keep(Action.EVICT, call)),
        Route.of("POST", "blocks/purge", this::purge));
  }

  private OpenObject open(Namespace.Intent intent, Call call)
      throws OperationException, ReadException {
    String path = call.parameter("path");
    call.requireMayRead(path);
    VolumePath found = VolumePath.of(namespace, call.asker(), "path", path);
    if (found.key().isEmpty()) {
      throw OperationException.badInput(
          "path", path, "/VOLUME/KEY: it names a volume, not an object");
    }
    return namespace.open(found.volume(), found.key(), intent, call.scope());
  }

  private Reply.Download object(Call call) throws OperationException, ReadException {
    OpenObject object = open(Namespace.Intent.READ, call);
    String asked = call.range();
    ObjectResponse response = ObjectResponse.of(object, ByteRange.of(asked, object.size()));
    if (response.status() == 200 && asked != null) {
      throw OperationException.badInput(
          "header Range", asked, "one range: bytes=FIRST-LAST, bytes=FIRST- or bytes=-COUNT");
    }
    if (response.status() == 416) {
      throw new OperationException(
          OperationException.Kind.RANGE,
          "'" + asked + "' names no byte of an object of " + object.size() + " bytes");
    }
    return new Reply.Download(namespace, response);
  }

  private ObjectStatus stat(Call call)
      throws OperationException, ReadException, InterruptedException {
    OpenObject object = open(Namespace.Intent.STAT, call);
    ObjectStatus.Builder status =
        ObjectStatus.newBuilder()
            .setPath(call.parameter("path"))
            .setSizeBytes(object.size())
            .setEtag(object.etag())
            .setContentType(object.contentType())
            .setLastModifiedEpochMillis(object.lastModifiedEpochMillis())
            .setBlockBytes(object.volume().blockBytes());
    Version version = object.version();
    if (version != null) {
      status.setIdentity(version.identity().toString()).setBlocks(version.blockCount());
      addNodes(version, status, call.scope());
    }
    return status.build();
  }

  private void addNodes(Version version, ObjectStatus.Builder status, ReadScope scope)
      throws InterruptedException {
    Tally tally = new Tally();
    Map<String, RoaringBitmap> byNode = new ConcurrentSkipListMap<>();
    Question<RoaringBitmap> residency = node -> control.residency(node, version, scope.remaining());
    onAllMembers(one ->
        Optional.ofNullable(tally.ask(one, residency))
            .ifPresent(held -> byNode.put(one.id(), held)));
    byNode.forEach((node, held) ->
        status
            .addNodesBuilder()
            .setNode(node)
            .setBlocks(held.getCardinality())
            .setBytes(bytes(version, held))
            .setPercent(Percent.of(bytes(version, held), version.size())));
    RoaringBitmap anywhere = RoaringBitmap.or(byNode.values().iterator());
    long bytes = bytes(version, anywhere);
    status
        .setResidentBlocks(anywhere.getCardinality())
        .setResidentBytes(bytes)
        .setResidentPercent(Percent.of(bytes, version.size()))
        .addAllUnanswered(tally.unanswered());
  }

  /** In turn, one slow member or a thousand fast ones would use up the deadline. */
  private void onAllMembers(Consumer<Member> call) throws InterruptedException {
    BoundedThreads.forEach(MAX_CONCURRENT, cluster.view().members(), call::accept);
  }

  /** Costs a bounded number of calls, however large the directory and the cluster are. */
  private ResidencyEstimate estimate(Call call)
      throws OperationException, ReadException, InterruptedException {
    String path = call.readable(call.parameter("path"));
    VolumePath found = VolumePath.of(namespace, call.asker(), "path", path);
    ListPage page = firstNames(found, call.scope());
    List<ListPage.Entry> objects =
        page.entries().stream().filter(entry -> isObject(found, entry.name())).toList();
    Tally tally = new Tally();
    LongAdder held = new LongAdder();
    List<ByteSample> samples = ByteSample.of(objects);
    BoundedThreads.forEach(
        MAX_CONCURRENT,
        samples,
        sample -> held.add(held(found.volume(), sample, tally, call.scope())));
    ResidencyEstimate.Builder estimate =
        ResidencyEstimate.newBuilder()
            .setPath(path)
            .setObjects(objects.size())
            .setSizeBytes(objects.stream().mapToLong(ListPage.Entry::size).sum())
            .setIsListed(page.isLast())
            .addAllUnanswered(tally.unanswered());
    if (!samples.isEmpty()) {
      estimate.setResidentPercent(Percent.of(held.sum(), ByteSample.COUNT));
    }
    return estimate.build();
  }

  /**
   * Lists a directory with its slash, or names in {@code sd-xl} would fill the page of {@code sd}.
   */
  private ListPage firstNames(VolumePath path, ReadScope scope) throws ReadException {
    String key = path.key();
    String directory = key.isEmpty() || key.endsWith("/") ? key : key + "/";
    ListPage below =
        namespace.list(
            path.volume(), new ListPage.Query(directory, "", "", ESTIMATED_NAMES), scope);
    if (directory.equals(key) || !below.entries().isEmpty() || !below.isLast()) {
      return below;
    }
    // A file comes first among the names that begin like it.
    return new ListPage(
        namespace.list(path.volume(), new ListPage.Query(key, "", "", 1), scope).entries(), "");
  }

  /** Counts the sampled bytes that their owners have. */
  private long held(VolumeInfo volume, ByteSample sample, Tally tally, ReadScope scope)
      throws ReadException {
    Version version =
        ObjectName.hasParentSegment(sample.key()) ? null : current(volume, sample.key(), scope);
    if (version == null) {
      return 0;
    }
    Map<String, List<Integer>> byOwner =
        sample.offsets().stream()
            .filter(offset -> offset < version.size())
            .map(offset -> (int) (offset / volume.blockBytes()))
            .collect(Collectors.groupingBy(block -> owners.owner(version, block)));
    long count = 0;
    for (Member member : cluster.view().members()) {
      List<Integer> blocks = byOwner.get(member.id());
      if (blocks != null) {
        RoaringBitmap held =
            tally.ask(member, node -> control.residency(node, version, scope.remaining()));
        count += held == null ? 0 : blocks.stream().filter(held::contains).count();
      }
    }
    return count;
  }

  private static boolean isObject(VolumePath below, String key) {
    return below.holds(key) && !key.endsWith("/");
  }

  private static long bytes(Version version, RoaringBitmap blocks) {
    return blocks.stream()
        .filter(block -> block < version.blockCount())
        .mapToLong(version::blockLength)
        .sum();
  }

  private KeptPage keep(Action action, Call call)
      throws OperationException, ReadException, InterruptedException {
    Call.Fields fields = call.fields("path", "startAfter");
    String path = fields.text("path");
    Tally tally = new Tally();
    if (action == Action.UNPIN && path.equals("/")) {
      // This also reaches the pins of versions that are not listed any more.
      call.requireMayRead(path);
      onAllMembers(
          one -> tally.keep(one, node -> control.unpinAll(node, call.scope().remaining())));
      return tally.page(path, 0, "");
    }
    VolumePath found = VolumePath.of(namespace, call.asker(), "path", path);
    ListPage page =
        metadata.listings.load(found.volume(), query(found, fields, call), call.scope()).page();
    List<String> keys = keys(found, page);
    BoundedThreads.<String, ReadException>forEach(
        MAX_CONCURRENT, keys, key -> keep(action, found.volume(), key, tally, call.scope()));
    return tally.page(path, keys.size(), page.isLast() ? "" : found.pathOf(page.nextStartAfter()));
  }

  private ListPage.Query query(VolumePath path, Call.Fields fields, Call call)
      throws OperationException {
    String after = fields.text("startAfter", "");
    String key =
        after.isEmpty() ? "" : VolumePath.of(namespace, call.asker(), "startAfter", after).key();
    return new ListPage.Query(path.key(), "", key, PAGE);
  }

  private static List<String> keys(VolumePath path, ListPage page) {
    return page.entries().stream()
        .map(ListPage.Entry::name)
        .filter(name -> isObject(path, name))
        .toList();
  }

  private void keep(Action action, VolumeInfo volume, String key, Tally tally, ReadScope scope)
      throws ReadException, InterruptedException {
    Version version = current(volume, key, scope);
    if (version == null || version.blockCount() == 0) {
      return;
    }
    RoaringBitmap all = RoaringBitmap.bitmapOfRange(0, version.blockCount());
    onAllMembers(one ->
        tally.keep(one, node -> control.keepBlocks(node, version, all, action, scope.remaining())));
  }

  /** Returns null when the object is gone, or cannot be cached. */
  private @Nullable Version current(VolumeInfo volume, String key, ReadScope scope)
      throws ReadException {
    try {
      return namespace.open(volume, key, Namespace.Intent.STAT, scope).version();
    } catch (ReadException e) {
      if (e.kind() == ReadException.Kind.NOT_FOUND) {
        return null;
      }
      throw e;
    }
  }

  /**
   * Makes every node forget the blocks, pinned or not, of the current versions and of the known
   * ones. Each key is asked about again before its next read.
   */
  private KeptPage purge(Call call) throws OperationException, ReadException, InterruptedException {
    Call.Fields fields = call.fields("path", "startAfter");
    String path = fields.text("path");
    VolumePath found = VolumePath.of(namespace, call.asker(), "path", path);
    ListPage.Query query = query(found, fields, call);
    ReadScope scope = call.scope();
    // A listing makes the cluster forget deleted keys, so it must not pass those that are still
    // due.
    List<Version> known = metadata.listings.knownVersions(found.volume(), query, scope);
    String knownUntil = known.size() < PAGE ? Folder.END : known.getLast().name().key();
    ListPage page = listUnkept(found.volume(), query, scope);
    String until = Folder.earlier(knownUntil, page.isLast() ? Folder.END : page.nextStartAfter());
    Predicate<String> isDue = key -> isObject(found, key) && !Folder.isBefore(until, key);
    Set<Version> versions = ConcurrentHashMap.newKeySet();
    known.stream().filter(version -> isDue.test(version.name().key())).forEach(versions::add);
    List<String> listed = keys(found, page).stream().filter(isDue).toList();
    BoundedThreads.forEach(
        MAX_CONCURRENT,
        listed,
        key -> Optional.ofNullable(current(found.volume(), key, scope)).ifPresent(versions::add));
    if (owners.hasHashes(path) && query.startAfter().isEmpty()) {
      ListPage.Query all = new ListPage.Query(found.key(), "", "", MAX_RESTRICTED);
      metadata.listings.knownVersions(found.volume().restricted(), all, scope).stream()
          .filter(version -> isObject(found, version.name().key()))
          .forEach(versions::add);
    }
    Set<ObjectName> names = new HashSet<>();
    versions.forEach(version -> names.add(version.name()));
    listed.forEach(key -> names.add(new ObjectName(found.volume().id(), key)));
    metadata.question(names); // This comes first, so that no new reader asks for the old blocks.
    Tally tally = new Tally();
    onAllMembers(one -> tally.keep(one, node -> control.purge(node, List.copyOf(versions), scope)));
    // A member that has not answered may still have the bytes that were rejected.
    if (tally.unanswered().isEmpty()) {
      owners.hashes().forget(versions);
    }
    return tally.page(path, names.size(), until.equals(Folder.END) ? "" : found.pathOf(until));
  }

  /** Asks the bucket, and lets the metadata cache learn nothing from its answer. */
  private ListPage listUnkept(VolumeInfo volume, ListPage.Query query, ReadScope scope)
      throws ReadException {
    try {
      return volumes.of(volume.name(), volume.id()).origin().list(query, scope.deadlineNanos());
    } catch (OriginException e) {
      throw MetadataClient.refusal(volume, query.prefix(), e);
    }
  }

  /** What members answered, and which did not. Safe for many threads. */
  private static final class Tally {
    private final Map<String, KeepBlocksReply> byNode = new ConcurrentSkipListMap<>();
    private final Map<String, Unanswered> silent = new ConcurrentSkipListMap<>();

    /** Returns null when the member does not answer, and keeps the first reason. */
    <T> @Nullable T ask(Member member, Question<T> question) {
      String reason = member.absence();
      if (reason.isEmpty()) {
        try {
          return question.ask(member.control());
        } catch (ControlException e) {
          reason = String.valueOf(e.getMessage());
        }
      }
      silent.putIfAbsent(
          member.id(), Unanswered.newBuilder().setNode(member.id()).setReason(reason).build());
      return null;
    }

    /** Asks a member to do something with its blocks, and adds up what became of them. */
    void keep(Member member, Question<KeepBlocksReply> question) {
      KeepBlocksReply reply = ask(member, question);
      if (reply != null) {
        byNode.merge(member.id(), reply, Tally::sum);
      }
    }

    private static KeepBlocksReply sum(KeepBlocksReply one, KeepBlocksReply other) {
      return KeepBlocksReply.newBuilder()
          .setDone(one.getDone() + other.getDone())
          .setDoneBytes(one.getDoneBytes() + other.getDoneBytes())
          .setAbsent(one.getAbsent() + other.getAbsent())
          .setRefused(one.getRefused() + other.getRefused())
          .setReason(one.getReason().isEmpty() ? other.getReason() : one.getReason())
          .build();
    }

    List<Unanswered> unanswered() {
      return List.copyOf(silent.values());
    }

    KeptPage page(String path, long objects, String next) {
      KeptPage.Builder page =
          KeptPage.newBuilder()
              .setPath(path)
              .setObjects(objects)
              .addAllUnanswered(unanswered())
              .setNextStartAfter(next);
      byNode.forEach((node, reply) -> page.addNodes(reply.toBuilder().setNode(node)));
      return page.build();
    }
  }
}
