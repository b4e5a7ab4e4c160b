package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.Version;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadException.Kind;
import io.blockring.warmup.FakeCluster.Faults;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.FillResult.Outcome;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.Warmup;
import io.blockring.wire.v1.Warmup.State;
import io.blockring.wire.v1.WarmupAmount;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Random trees and random trouble, by seed: a run that says COMPLETE is right, whatever happened,
 * and one that nothing troubles says COMPLETE.
 */
@Timeout(120)
class WarmupSimulationTest {
  private static final int BLOCK = FakeCluster.BLOCK;

  private static final WarmSet TREE =
      WarmSets.checked(WarmSet.newBuilder().setName("tree").addPaths("/t/").build());

  /** Trouble of every kind, until it has been drawn a given number of times. */
  private static final class Trouble extends Faults {
    private final FakeCluster cluster;
    private final RandomGenerator random;
    private final boolean hasNoSpace;
    private int left;
    private boolean isPassDisturbed;

    Trouble(FakeCluster cluster, RandomGenerator random, int count, boolean hasNoSpace) {
      this.cluster = cluster;
      this.random = random;
      this.left = count;
      this.hasNoSpace = hasNoSpace;
    }

    /** Something changed during the last pass, which may have looked before. */
    synchronized boolean isPassDisturbed() {
      return isPassDisturbed;
    }

    synchronized boolean isOver() {
      return left == 0;
    }

    private synchronized int draw(int kinds) {
      if (left == 0 || random.nextInt(4) != 0) {
        return -1;
      }
      left--;
      return random.nextInt(kinds);
    }

    private synchronized void change(int kind) {
      isPassDisturbed = true;
      List<String> paths = cluster.paths();
      if (paths.isEmpty()) {
        return;
      }
      String path = paths.get(random.nextInt(paths.size()));
      switch (kind) {
        case 0 -> cluster.put(path, random.nextInt(12) * (long) BLOCK / 2);
        case 1 -> cluster.delete(path);
        case 2 -> cluster.evict(cluster.current(path), 0);
        default -> {
          synchronized (cluster) {
            cluster.members = 1 + random.nextInt(4);
          }
        }
      }
    }

    @Override
    void onListKnown(String prefix, String startAfter) throws ReadException {
      if (startAfter.isEmpty()) {
        synchronized (this) {
          isPassDisturbed = false;
        }
      }
      onList(prefix, startAfter);
    }

    @Override
    void onList(String prefix, String startAfter) throws ReadException {
      if (draw(2) >= 0) {
        throw new ReadException(Kind.UNAVAILABLE, "listing");
      }
    }

    @Override
    void onStat(String path) throws ReadException {
      int kind = draw(5);
      if (kind == 4) {
        throw new ReadException(Kind.BUSY, "stat", Duration.ofSeconds(1), new Exception("cause"));
      }
      if (kind >= 0) {
        change(kind);
      }
    }

    @Override
    @Nullable FillResult onFill(String member, Version version, int block) throws ReadException {
      int kind = draw(hasNoSpace ? 8 : 7);
      return switch (kind) {
        case 0, 1, 2, 3 -> {
          change(kind);
          yield null;
        }
        case 4 -> ControlWire.filled(block, Outcome.FAILED, "bucket");
        case 5 -> throw new ReadException(Kind.UNAVAILABLE, "owner");
        case 6 -> ControlWire.filled(block + 1000, Outcome.FETCHED, "not what was asked");
        case 7 -> ControlWire.filled(block, Outcome.NO_SPACE, "full");
        default -> null;
      };
    }

    @Override
    void onResidency(Version version) throws ReadException {
      if (draw(2) == 0) {
        throw new ReadException(Kind.UNAVAILABLE, "residency");
      }
    }
  }

  private static FakeCluster tree(RandomGenerator random) {
    FakeCluster cluster = new FakeCluster();
    cluster.pageSize = 1 + random.nextInt(5);
    cluster.isListingVersions = random.nextBoolean();
    for (int i = random.nextInt(20); i >= 0; i--) {
      cluster.put("/t/" + random.nextInt(30), random.nextInt(12) * (long) BLOCK / 2);
    }
    return cluster;
  }

  private static Warmup run(FakeCluster cluster) {
    return new WarmupRun(cluster, TREE, new PinnedVersions(List::of), List.of(), new FakeClock())
        .run();
  }

  @Test
  void complete_is_never_said_of_what_is_not_there() {
    Map<State, Integer> ends = new EnumMap<>(State.class);
    for (long seed = 1; seed <= 300; seed++) {
      RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
      FakeCluster cluster = tree(random);
      // Trouble that ends, or a full disk, seldom leaves a run incomplete.
      Trouble trouble =
          seed % 5 == 0
              ? new Trouble(cluster, random, Integer.MAX_VALUE, false)
              : new Trouble(cluster, random, random.nextInt(60), true);
      cluster.faults = trouble;

      Warmup end = run(cluster);

      ends.merge(end.getState(), 1, Integer::sum);
      assertRight(end, cluster, trouble, seed);
    }
    // The order of threads decides whether any run ends incomplete. WarmupRunTest covers that end.
    assertThat(ends).as("runs succeed and fail").containsKeys(State.COMPLETE, State.DOES_NOT_FIT);
  }

  @Test
  void when_trouble_ends_every_current_object_is_there() {
    for (long seed = 1; seed <= 300; seed++) {
      RandomGenerator random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
      FakeCluster cluster = tree(random);
      Trouble trouble = new Trouble(cluster, random, 30, false);
      cluster.faults = trouble;

      Warmup end = run(cluster);
      while (!trouble.isOver()) {
        end = run(cluster);
      }
      end = run(cluster);

      boolean isEmpty = cluster.paths().stream().allMatch(one -> cluster.current(one).size() == 0);
      assertThat(end.getState())
          .as("seed %d: %s", seed, end)
          .isEqualTo(isEmpty ? State.NOT_FOUND : State.COMPLETE);
      assertRight(end, cluster, trouble, seed);
    }
  }

  private static void assertRight(Warmup end, FakeCluster cluster, Trouble trouble, long seed) {
    for (WarmupAmount amount : List.of(end.getObjects(), end.getBytes())) {
      assertThat(amount.getResident() + amount.getFailed())
          .as("seed %d: %s", seed, end)
          .isBetween(0L, amount.getTotal());
    }
    if (end.getState() == State.COMPLETE) {
      assertThat(end.getBytes().getResident())
          .as("seed %d", seed)
          .isEqualTo(end.getBytes().getTotal());
      if (!trouble.isPassDisturbed()) {
        assertThat(cluster.paths()).as("seed %d", seed).allMatch(cluster::isWhole);
        assertThat(end.getObjects().getResident())
            .as("seed %d", seed)
            .isEqualTo(cluster.paths().size());
      }
    }
  }
}
