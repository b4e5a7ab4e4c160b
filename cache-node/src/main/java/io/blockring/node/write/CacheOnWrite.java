package io.blockring.node.write;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.client.flow.WorkerPool;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.wire.v1.CopySource;
import io.blockring.wire.v1.SentPart;
import io.blockring.wire.v1.UploadName;
import io.blockring.wire.v1.WriteEnd;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells the owners what has become of a write. Their {@link PendingBlocks} get the keys of the
 * bucket's current version only if that is provably the written one. Nothing here fails a write.
 * Safe for many threads.
 */
public final class CacheOnWrite implements AutoCloseable {
  private static final Logger LOG = LoggerFactory.getLogger(CacheOnWrite.class);
  private static final Duration STEP_DEADLINE = Duration.ofSeconds(30);

  /** A write's answer waits at most this long for the owners, so that its first reader hits. */
  private static final Duration MAX_DELAY = Duration.ofMillis(100);

  private static final int CONCURRENT_MEMBERS = 32;
  private static final int MAX_WAITING = 1_000;

  /**
   * A write that the bucket has acknowledged.
   *
   * @param etag from the bucket's answer, without quotes
   * @param versionId from the same answer; empty when it has none
   * @param writeId the id that this write gave to the object; empty when it is unknown
   * @param fillsGaps whether the owners fetch the blocks that they have not got from the bucket
   */
  public record Written(
      VolumeInfo volume,
      String key,
      String etag,
      String versionId,
      String writeId,
      boolean fillsGaps) {
    boolean is(OpenObject current, Identity identity) {
      return !etag.isEmpty()
          && (identity.kind() != Identity.Kind.WRITE
              || identity.equals(Identity.ofWrite(writeId, current.etag())))
          && current.etag().equals("\"" + etag + "\"")
          && (current.versionId().isEmpty() || current.versionId().equals(versionId));
    }
  }

  /** A part that a completion lists, with its ETag without quotes. */
  public record Listed(int number, String etag) {}

  private interface Task {
    void run() throws ReadException, InterruptedException;
  }

  private final Namespace namespace;
  final Uploads uploads;
  private final PendingBlocks own;
  private final Supplier<ClusterView> view;
  private final MemberClient control;
  private final LongAdder failures = new LongAdder();
  private final WorkerPool queue =
      WorkerPool.onVirtualThreads("cache-on-write", Writes.MAX_WRITES, MAX_WAITING);

  public CacheOnWrite(
      Namespace namespace,
      Uploads uploads,
      PendingBlocks own,
      Supplier<ClusterView> view,
      MemberClient control) {
    this.namespace = namespace;
    this.uploads = uploads;
    this.own = own;
    this.view = view;
    this.control = control;
  }

  /**
   * Caches an object that one request has written.
   *
   * @param body null when the bytes have not passed this node
   */
  public void put(Written written, Uploads.@Nullable Body body) {
    if (body != null) {
      body.isTaken = true;
    }
    run(
        MAX_DELAY,
        () -> {
          List<SentPart> sent = body == null ? List.of() : List.of(body.awaitSent());
          commit(written, sent, sent, null);
        });
  }

  /** Caches a version that the bucket's answer to this very body has named, without a request. */
  void put(Version version, Uploads.Body body) {
    body.isTaken = true;
    run(
        MAX_DELAY,
        () -> {
          List<SentPart> sent = List.of(body.awaitSent());
          Ending ending = new Ending(body.volume, body.name.key());
          ending.name(version, sent, null);
          ending.tell(sent);
        });
  }

  /**
   * Caches an object that the bucket has joined from parts.
   *
   * @param members the other members that have sent parts
   * @param source the object that the parts may be a copy of
   */
  public void complete(
      Written written,
      UploadName upload,
      List<Listed> listed,
      List<String> members,
      @Nullable OpenObject source) {
    run(
        MAX_DELAY,
        () -> {
          List<SentPart> sent = takeParts(upload, members);
          Map<Listed, SentPart> latest = new HashMap<>();
          sent.forEach(part -> latest.put(new Listed(part.getNumber(), part.getEtag()), part));
          // Only the lengths of all parts before it prove where a part lies.
          commit(
              written,
              sent,
              listed.stream().map(latest::get).takeWhile(Objects::nonNull).toList(),
              source);
        });
  }

  /** Drops the blocks of an upload whose parts these members have sent; null stands for all. */
  public void abort(VolumeInfo volume, UploadName upload, @Nullable List<String> members) {
    List<String> asked =
        members != null ? members : view.get().members().stream().map(Member::id).toList();
    run(Duration.ZERO, () -> new Ending(volume, upload.getKey()).tell(takeParts(upload, asked)));
  }

  /** Ends a body. Its blocks are dropped unless it has become a part or an object. */
  public void release(Uploads.Body body) {
    body.breakOff();
    if (!body.isTaken) {
      run(
          Duration.ZERO,
          () -> new Ending(body.volume, body.name.key()).tell(List.of(body.awaitSent())));
    }
  }

  /** Returns the number of written objects whose owners have not got all blocks. */
  public long failures() {
    return failures.sum();
  }

  private void run(Duration wait, Task task) {
    try {
      queue
          .submit(() -> {
            try {
              task.run();
            } catch (ReadException | InterruptedException | RuntimeException e) {
              failures.increment();
              LOG.info("a written object is not cached: {}", e.toString());
            }
          })
          .get(wait.toNanos(), TimeUnit.NANOSECONDS);
    } catch (RejectedExecutionException | ExecutionException e) {
      failures.increment();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException e) {
      // The task goes on behind the answer.
    }
  }

  private List<SentPart> takeParts(UploadName upload, List<String> ids)
      throws InterruptedException {
    List<SentPart> sent = Collections.synchronizedList(new ArrayList<>(uploads.take(upload)));
    List<Member> others =
        ids.stream()
            .distinct()
            .flatMap(id -> view.get().member(id).stream())
            .filter(member -> !member.isSelf())
            .toList();
    BoundedThreads.forEach(
        CONCURRENT_MEMBERS,
        others,
        member -> {
          try {
            sent.addAll(control.takeParts(member.control(), upload, STEP_DEADLINE));
          } catch (ControlException e) {
            LOG.debug("{} has not named its parts of {}", member.id(), upload.getKey(), e);
          }
        });
    return sent;
  }

  /**
   * @param joined the parts with which the object begins, in their order
   */
  private void commit(
      Written written, List<SentPart> sent, List<SentPart> joined, @Nullable OpenObject source)
      throws ReadException, InterruptedException {
    Ending ending = new Ending(written.volume, written.key);
    try {
      ReadScope scope = ReadScope.of(TrafficClass.WARM_UP, STEP_DEADLINE);
      OpenObject current =
          namespace.open(written.volume, written.key, Namespace.Intent.STAT, scope);
      Version version = current.version();
      if (version != null) {
        ending.name(version, written.is(current, version.identity()) ? joined : List.of(), source);
        ending.end.setFillsGaps(written.fillsGaps);
      }
    } finally {
      ending.tell(sent);
    }
  }

  /** What the owners hear about one write. Each hears only of the parts with its own blocks. */
  private final class Ending {
    final WriteEnd.Builder end;

    /** The blocks that the owners should have, and do not. */
    private final LongAdder missing = new LongAdder();

    private final ClusterView cluster = view.get();
    private final VolumeInfo volume;
    private final ObjectName.Placement placement;
    private final Set<SentPart> kept = new HashSet<>();
    private final Map<Member, Set<SentPart>> told = new HashMap<>();

    Ending(VolumeInfo volume, String key) {
      this.volume = volume;
      this.placement = new ObjectName(volume.id(), key).placement();
      this.end = WriteEnd.newBuilder().setBlockBytes(volume.blockBytes());
    }

    void name(Version version, List<SentPart> joined, @Nullable OpenObject source) {
      end.setVersion(ControlWire.wire(version));
      Version copied = source == null ? null : source.version();
      long offset = 0;
      for (SentPart part : joined) {
        if (part.getOffset() == offset && offset + part.getLength() <= version.size()) {
          kept.add(part);
        }
        CopySource from = part.getSource();
        if (source != null
            && copied != null
            && !(from.getKey().equals(copied.name().key())
                && from.getEtag().equals(source.etag())
                && from.getOffset() == offset)) {
          copied = null;
        }
        offset += part.getLength();
      }
      for (int index = 0; index < version.blockCount(); index++) {
        List<Member> owners = cluster.owners(placement.hash(index), volume.replicas());
        owners.forEach(this::partsOf);
        missing.add(owners.size());
      }
      if (copied != null
          && offset == copied.size()
          && offset == version.size()
          && copied.blockBytes() == version.blockBytes()) {
        end.setSource(ControlWire.wire(copied));
        // The next rename has other owners, who must know this name too.
        cluster.members().forEach(this::partsOf);
      }
    }

    private Set<SentPart> partsOf(Member owner) {
      return told.computeIfAbsent(owner, _ -> new HashSet<>());
    }

    void tell(List<SentPart> sent) throws InterruptedException {
      for (SentPart part : sent) {
        part.getHoldersList().stream()
            .flatMap(id -> cluster.member(id).filter(Member::isAlive).stream())
            .forEach(holder -> partsOf(holder).add(part));
      }
      WriteEnd common = end.build();
      BoundedThreads.forEach(
          CONCURRENT_MEMBERS,
          List.copyOf(told.entrySet()),
          one -> tell(one.getKey(), one.getValue(), common.toBuilder()));
      if (missing.sum() > 0 && !common.getFillsGaps() && !common.hasSource()) {
        failures.increment();
      }
    }

    private void tell(Member owner, Set<SentPart> parts, WriteEnd.Builder message) {
      parts.stream()
          .sorted(Comparator.comparingLong(SentPart::getOffset))
          .forEach(part -> {
            var sent = kept.contains(part) ? message.addKeptBuilder() : message.addDroppedBuilder();
            sent.mergeFrom(part).clearEtag().clearHolders();
          });
      try {
        missing.add(
            -(owner.isSelf()
                ? own.end(message.build())
                : control.endWrite(owner.control(), message.build(), STEP_DEADLINE)));
      } catch (ControlException e) {
        LOG.debug("{} has not heard of a write's end", owner.id(), e);
      }
    }
  }

  @Override
  public void close() {
    queue.shutdownNow();
  }
}
