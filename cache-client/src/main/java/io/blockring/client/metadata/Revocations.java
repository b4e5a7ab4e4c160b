package io.blockring.client.metadata;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.FolderName;
import io.blockring.wire.v1.PageReply;
import io.blockring.wire.v1.RevocationRequest;
import io.blockring.wire.v1.Revoked;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.locks.LockSupport;

/**
 * Gives leases back when a write needs that. A mount has no port, so the holder of a lease keeps
 * one call open at the owner, and the owner answers it with the revoked folders. The next call
 * confirms them. Nothing depends on these calls: an owner that gets no confirmation waits for the
 * lease's end. Safe for many threads.
 */
public final class Revocations {
  /** Makes the call that waits at one owner. */
  @FunctionalInterface
  public interface Source {
    Revoked await(Routes.Member owner, RevocationRequest request) throws ControlException;
  }

  private static final Duration PAUSE_AFTER_FAILURE = Duration.ofMillis(200);

  /** Only this process and the owners know this number, so nobody else can confirm for it. */
  final long holder = new SecureRandom().nextLong() | 1;

  private final PageCopies copies;
  private final Source source;

  /** When the last lease of each owner ends. Each of these owners has a thread that listens. */
  private final ConcurrentMap<Routes.Member, Long> leasedUntilNanos = new ConcurrentHashMap<>();

  private final Set<String> volumesWithoutWrites = ConcurrentHashMap.newKeySet();

  Revocations(PageCopies copies, Source source) {
    this.copies = copies;
    this.source = source;
  }

  /** Listens to an owner if its reply has a lease that a write may revoke. */
  void note(Routes.Member owner, PageReply reply) {
    reply.getRenewalsList().forEach(renewal -> note(owner, renewal));
    if (!reply.getShowsWrites()) {
      volumesWithoutWrites.add(reply.getVolumeName());
      return;
    }
    volumesWithoutWrites.remove(reply.getVolumeName());
    long until = System.nanoTime() + Validity.REVOCABLE_LEASE.toNanos();
    if (reply.getLeaseMicros() > 0 && leasedUntilNanos.put(owner, until) == null) {
      Thread.ofVirtual().name("revocations").start(() -> listen(owner));
    }
  }

  /** Goes by the last reply. Before the first one, as after a takeover, true is the safe answer. */
  boolean showsWrites(VolumeInfo volume) {
    return !volumesWithoutWrites.contains(volume.name());
  }

  private void listen(Routes.Member owner) {
    RevocationRequest.Builder request = RevocationRequest.newBuilder().setHolder(holder);
    do {
      try {
        Revoked revoked = source.await(owner, request.build());
        for (FolderName folder : revoked.getFoldersList()) {
          copies.endLeases(new Folder(VolumeId.parse(folder.getVolumeId()), folder.getFolder()));
        }
        request.setTicket(revoked.getTicket());
      } catch (ControlException e) {
        request.clearTicket();
        LockSupport.parkNanos(PAUSE_AFTER_FAILURE.toNanos());
      }
    } while (request.getTicket() != 0 || isStillLeased(owner));
  }

  private boolean isStillLeased(Routes.Member owner) {
    return leasedUntilNanos.computeIfPresent(
            owner, (same, until) -> until - System.nanoTime() > 0 ? until : null)
        != null;
  }
}
