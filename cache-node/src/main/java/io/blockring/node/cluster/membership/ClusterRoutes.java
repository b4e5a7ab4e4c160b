package io.blockring.node.cluster.membership;

import io.blockring.client.read.Routes;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Presents the cluster's view to the read path.
 *
 * <p>While a member is away the next candidate fills its blocks. So for a while after its start, a
 * member treats the next two candidates as previous owners. What they fetched in its absence is
 * then not fetched again.
 *
 * @param afterStart how long this member peeks at those that filled in its absence
 * @param nanoTime {@link System#nanoTime} outside of tests
 */
public record ClusterRoutes(
    Supplier<ClusterView> view,
    Supplier<Duration> afterStart,
    LongSupplier nanoTime,
    long startNanos)
    implements Routes {
  /** The next candidate may have been away at the same time. */
  private static final int NEXT_CANDIDATES = 2;

  public ClusterRoutes(
      Supplier<ClusterView> view, Supplier<Duration> afterStart, LongSupplier nanoTime) {
    this(view, afterStart, nanoTime, nanoTime.getAsLong());
  }

  @Override
  public List<Routes.Member> candidates(long placementHash, int replicas) {
    ClusterView now = view.get();
    return now.candidates(placementHash, replicas).stream()
        .map(member -> member.route(now.isNear(member)))
        .toList();
  }

  /** Each fill asks this several times, and one owner needs no walk of the ring. */
  @Override
  public boolean isFirst(long placementHash, int replicas) {
    return replicas == 1
        ? view.get().isOwner(placementHash)
        : Routes.super.isFirst(placementHash, replicas);
  }

  @Override
  public List<Routes.Member> previousOwners(long placementHash) {
    List<Routes.Member> previousOwners = new ArrayList<>();
    view.get().previousOwners(placementHash).forEach(member -> previousOwners.add(member.route()));
    if (nanoTime.getAsLong() - startNanos < afterStart.get().toNanos()) {
      candidates(placementHash).stream()
          .filter(member -> !member.isSelf())
          .limit(NEXT_CANDIDATES)
          .filter(member -> !previousOwners.contains(member))
          .forEach(previousOwners::add);
    }
    return previousOwners;
  }

  @Override
  public String fingerprint() {
    return view.get().ring().fingerprint();
  }

  @Override
  public Optional<Routes.Member> member(String id) {
    ClusterView now = view.get();
    return now.member(id)
        .filter(member -> member.isAsked())
        .map(member -> member.route(now.isNear(member)));
  }
}
