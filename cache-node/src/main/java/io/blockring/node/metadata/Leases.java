package io.blockring.node.metadata;

import com.github.benmanes.caffeine.cache.LoadingCache;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Table;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.flow.Caches;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Validity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.wire.v1.OwnLease;
import io.blockring.wire.v1.RevocationRequest;
import io.blockring.wire.v1.Revoked;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The leases that this owner has granted on folders that show writes. A write revokes them, and
 * waits for each holder's confirmation or for the lease's end (Gray and Cheriton, "Leases", 1989).
 * The holder's side is {@link Revocations}. Safe for many threads.
 */
public final class Leases {
  static final long MAX_MICROS = TimeUnit.MICROSECONDS.convert(Validity.REVOCABLE_LEASE);

  /** Beyond this number, a reader gets its answer without a lease. */
  static final int MAX_LEASES = 100_000;

  /** A revocation that does not fit is not sent, so its write waits for the lease's end. */
  private static final int MAX_UNSENT = 1_000;

  private static final class Lease {
    final long holder;
    final Folder folder;
    final CountDownLatch givenBack = new CountDownLatch(1);
    volatile long until;
    boolean isRevoked;
    boolean isForMarker;

    Lease(long holder, Folder folder) {
      this.holder = holder;
      this.folder = folder;
    }
  }

  /** Revocations that were sent. The ticket confirms them. */
  private record Sent(long ticket, List<Lease> leases) {}

  private static final class Holder {
    final BlockingQueue<Lease> unsent = new LinkedBlockingQueue<>(MAX_UNSENT);
    volatile Sent sent = new Sent(0, List.of());

    @Nullable Lease next() {
      try {
        return unsent.poll(ControlClient.REVOCATION_WAIT.toNanos(), TimeUnit.NANOSECONDS);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        return null;
      }
    }
  }

  private final EvidenceClock clock;
  private final MetadataCounters counters;

  @GuardedBy("this")
  private final Table<Folder, Long, Lease> byFolder = HashBasedTable.create();

  @GuardedBy("this")
  private int count;

  private final LoadingCache<Long, Holder> holders =
      Caches.builder(MAX_LEASES)
          .expireAfterAccess(ControlClient.REVOCATION_WAIT.multipliedBy(2))
          .build(_ -> new Holder());

  /** An earlier process of this node may have granted leases that last until then. */
  private final long unknownUntil;

  /**
   * @param hasPredecessor whether this node has run before
   */
  Leases(EvidenceClock clock, MetadataCounters counters, boolean hasPredecessor) {
    this.clock = clock;
    this.counters = counters;
    this.unknownUntil = hasPredecessor ? MAX_MICROS : 0;
  }

  /**
   * Records a lease. Call it before the pages and marks are read, so that a write is either in the
   * reply or revokes it.
   *
   * @param isForMarker whether only a write of the folder's marker has to revoke the lease
   * @return the length of the lease, which is 0 while the holder has yet to give one back
   */
  synchronized long grant(long holder, Folder folder, long micros, boolean isForMarker) {
    long now = clock.uptimeMicros();
    Lease lease = byFolder.get(folder, holder);
    if (lease == null ? count >= MAX_LEASES : lease.isRevoked && now < lease.until) {
      return 0;
    }
    if (lease == null || lease.isRevoked) {
      count += lease == null ? weight(folder) : 0;
      lease = new Lease(holder, folder);
      lease.isForMarker = isForMarker;
      byFolder.put(folder, holder, lease);
    }
    lease.until = Math.max(lease.until, now + micros);
    return micros;
  }

  /** Returns when all other leases on these folders have ended. That takes 2 s at most. */
  void revoke(Collection<Folder> folders, List<ObjectName> keys, OwnLease spared)
      throws InterruptedException {
    for (Lease lease : startRevoking(folders, keys, spared)) {
      if (!clock.await(lease.givenBack, lease.until)) {
        counters.leasesWaitedOut.increment();
      }
    }
    if (!folders.isEmpty()) {
      clock.sleepUntil(unknownUntil);
    }
  }

  private synchronized List<Lease> startRevoking(
      Collection<Folder> folders, List<ObjectName> keys, OwnLease spared) {
    long now = clock.uptimeMicros();
    List<Lease> held = new ArrayList<>();
    for (Folder folder : folders) {
      held.addAll(byFolder.row(folder).values());
    }
    held.removeIf(lease -> now >= lease.until);
    held.removeIf(lease ->
        lease.isForMarker
            && keys.stream().noneMatch(name -> name.key().equals(lease.folder.prefix())));
    held.removeIf(lease ->
        lease.holder == spared.getHolder()
            && lease.folder.equals(
                Folder.ofKey(
                    VolumeId.parse(spared.getKey().getVolumeId()), spared.getKey().getKey())));
    for (Lease lease : held) {
      if (!lease.isRevoked) {
        lease.isRevoked = true;
        boolean _ = holders.get(lease.holder).unsent.offer(lease);
      }
    }
    return held;
  }

  /** Takes a holder's confirmation, and waits up to 10 s for its next revocations. */
  public Revoked await(RevocationRequest request) {
    if (request.getHolder() == 0) {
      throw new IllegalArgumentException("the holder 0 has no leases");
    }
    Holder holder = holders.get(request.getHolder());
    Sent sent = holder.sent;
    if (request.getTicket() == sent.ticket()) {
      for (Lease lease : sent.leases()) {
        lease.until = 0;
        lease.givenBack.countDown();
      }
    }
    Lease first = holder.next();
    if (first == null) {
      return Revoked.getDefaultInstance();
    }
    List<Lease> leases = new ArrayList<>(List.of(first));
    holder.unsent.drainTo(leases);
    Revoked.Builder reply =
        Revoked.newBuilder().setTicket(ThreadLocalRandom.current().nextLong() | 1);
    holder.sent = new Sent(reply.getTicket(), leases);
    for (Lease lease : leases) {
      reply
          .addFoldersBuilder()
          .setVolumeId(lease.folder.volume().toString())
          .setFolder(lease.folder.prefix());
    }
    return reply.build();
  }

  /** Forgets the leases that have ended. */
  synchronized void expire() {
    long now = clock.uptimeMicros();
    byFolder.values().removeIf(lease -> lease.until <= now);
    count = byFolder.values().stream().mapToInt(lease -> weight(lease.folder)).sum();
  }

  /** A long name counts as several, so that a limit on leases also limits memory. */
  private static int weight(Folder folder) {
    return 1 + folder.prefix().length() / 200;
  }
}
