package io.blockring.node.volumes;

import com.google.common.collect.Comparators;
import io.blockring.client.flow.Breaker;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.TierName;
import io.blockring.mirror.LocalBucket;
import io.blockring.node.config.AllowedOrigins;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.config.VolumeOrigin;
import io.blockring.node.config.VolumeSettings;
import io.blockring.origin.BudgetedOrigin;
import io.blockring.origin.Copies;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginContext;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import io.blockring.origin.Registry;
import java.time.Duration;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Opens volumes: it connects their settings to the origins that they name.
 *
 * @param largestBlock the size of this node's buffers, in bytes
 * @param members gives the way to the other members' origins of a volume
 */
public record VolumeFactory(
    NodeSettings settings,
    Budgets budgets,
    int largestBlock,
    Function<VolumeId, OriginContext.Members> members,
    Supplier<String> clusterMark) {
  private static final Duration FIRST_PAUSE = Duration.ofSeconds(2);
  private static final Duration LONGEST_PAUSE = Duration.ofSeconds(30);

  /** The number of concurrent requests of a replicator. */
  private static final int WRITES = 8;

  /**
   * Opens a volume, and sends no request to its origins.
   *
   * @throws IllegalArgumentException when this node lacks something; the message names it
   */
  Volume open(String name, VolumeSettings set) {
    OriginCounters counted = budgets.counters(name, Volume.tierOf(set));
    OriginSettings place = settingsOf(set.authoritativeOrigin(), set);
    OriginContext context = new OriginContext(members.apply(set.id()), () -> copies(set));
    Origin origin = place.location().provider().open(place, counted, context);
    try {
      BucketHealth health =
          new BucketHealth(
              name,
              deadlineNanos -> BucketHealth.probe(origin, deadlineNanos),
              counted::progress,
              set.isMirror() ? set.sourceTimeout() : BucketHealth.PROBE_TIMEOUT,
              set.staleIfError(),
              System::nanoTime);
      OriginBudget budget = budget(name, set);
      Registry registry = origin.unwrap(Registry.class);
      return new Volume(
          set.info(name),
          set,
          new BudgetedOrigin(origin, budget),
          registry == null ? null : new BudgetedOrigin(registry.restricted(), budget),
          set.isMirror() && set.origin().isGiven() ? localBucket(name, set) : null,
          health);
    } catch (RuntimeException e) {
      origin.close();
      throw e;
    }
  }

  /** Gives a volume new settings. It keeps its connections where the settings allow that. */
  Volume change(Volume before, VolumeSettings set) {
    VolumeSettings old = before.settings();
    boolean keepsConnections =
        old.origin().equals(set.origin())
            && old.source().equals(set.source())
            && old.mirror().equals(set.mirror())
            && old.staleIfError().equals(set.staleIfError())
            && old.writable() == set.writable()
            && old.id().equals(set.id());
    if (!keepsConnections) {
      return open(before.name(), set);
    }
    budget(before.name(), set);
    return before.with(set);
  }

  private OriginSettings settingsOf(VolumeOrigin place, VolumeSettings set) {
    return place.settings(settings, set).withClusterMark(clusterMark);
  }

  private OriginBudget budget(String name, VolumeSettings set) {
    OriginCounters counted = budgets.counters(name, Volume.tierOf(set));
    return budgets.open(name, set.id(), (int) set.blockBytes().bytes(), set.budget(), counted);
  }

  /** A read asks this bucket once and gives up soon, because it can still ask the source. */
  private LocalBucket localBucket(String name, VolumeSettings set) {
    Duration timeout = set.localTimeout();
    OriginSettings usual = settingsOf(set.origin(), set);
    Duration connect = Comparators.min(usual.limits().connectTimeout(), timeout);
    OriginLimits limits = usual.limits().withMaxAttempts(1).withTimeouts(connect, timeout, timeout);
    var copies =
        Origins.openCopies(
            usual.withLimits(limits),
            settingsOf(set.source(), set),
            budgets.counters(name, TierName.ORIGIN));
    return new LocalBucket(
        copies,
        new Breaker(/* failuresToOpen= */ 1, FIRST_PAUSE, LONGEST_PAUSE, System::nanoTime),
        timeout,
        limits.maxConcurrentRequests(),
        System::nanoTime);
  }

  /**
   * Opens a mirror's bucket for its replicator, whose uploads need longer timeouts than reads.
   *
   * @return null when nothing is to be copied there; the caller closes it
   */
  public @Nullable Copies writer(VolumeSettings set) {
    return set.mirror().replicate() ? copies(set) : null;
  }

  private @Nullable Copies copies(VolumeSettings set) {
    if (!set.isMirror() || !set.origin().isGiven()) {
      return null;
    }
    OriginSettings usual = settingsOf(set.origin(), set);
    OriginLimits limits = usual.limits().withMaxConcurrentRequests(WRITES);
    return Origins.openCopies(
        usual.withLimits(limits), settingsOf(set.source(), set), new OriginCounters());
  }

  /**
   * Refuses a declared volume that this node must not or cannot open.
   *
   * @throws IllegalArgumentException which says what is missing
   */
  void requireFit(VolumeSettings set) {
    if (set.blockBytes().bytes() > largestBlock) {
      throw new IllegalArgumentException(
          "blockBytes is %d, and this node was started with buffers for %d: restart it"
              .formatted(set.blockBytes().bytes(), largestBlock));
    }
    for (VolumeOrigin place : set.places()) {
      String refusal = new AllowedOrigins(settings).refusal(place);
      if (refusal != null) {
        throw new IllegalArgumentException(refusal);
      }
      place.location().provider().requirePresent(place.location());
      place.credentials().requirePresent(settings);
    }
  }
}
