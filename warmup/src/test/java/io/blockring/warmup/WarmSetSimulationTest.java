package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Version;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadException.Kind;
import io.blockring.warmup.FakeCluster.Faults;
import io.blockring.wire.v1.FillResult;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetState;
import io.blockring.wire.v1.Warmup.State;
import java.util.random.RandomGenerator;
import java.util.random.RandomGeneratorFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Runners, owners and whoever asked die at random, by seed, and are replaced by empty ones: a set
 * is whole at the end, nobody helps, and hardly anything is fetched again that was not lost.
 */
@Timeout(120)
class WarmSetSimulationTest {
  private static final int BLOCK = FakeCluster.BLOCK;
  private static final int SEEDS = 100;
  private static final String NAME = "tree";

  /** One life of the cluster. */
  private static final class Life extends Faults {
    private final RandomGenerator random;
    private final FakeCluster cluster = new FakeCluster();
    private final FakeRecords records = new FakeRecords();
    private final FakeClock clock = new FakeClock();
    private final long uniqueBlocks;
    private int deathsLeft; // guarded by this, as all below
    private int runnersKilled;
    private int ownersKilled;
    private @Nullable WarmSetRunner runner;

    Life(long seed) {
      random = RandomGeneratorFactory.of("L64X128MixRandom").create(seed);
      long blocks = 0;
      for (int i = 0; i < 20; i++) {
        int size = 1 + random.nextInt(40);
        cluster.put("/t/" + i, size * (long) BLOCK);
        blocks += size;
      }
      uniqueBlocks = blocks;
      deathsLeft = 1 + random.nextInt(6);
      cluster.faults = this;
    }

    private synchronized boolean isDeath() {
      if (deathsLeft == 0 || random.nextInt(20) != 0) {
        return false;
      }
      deathsLeft--;
      return true;
    }

    @Override
    @Nullable FillResult onFill(String member, Version version, int block) throws ReadException {
      if (!isDeath()) {
        return null;
      }
      if (random.nextBoolean()) {
        synchronized (this) {
          runnersKilled++;
          records.killRunner();
          if (runner != null) {
            runner.close();
          }
        }
        return null;
      }
      synchronized (this) {
        ownersKilled++;
        records.ownersAre("after " + ownersKilled);
      }
      cluster.replaceByEmpty(member);
      throw new ReadException(Kind.UNAVAILABLE, member + " died");
    }

    /** Lets a node's loop come round, as often as it takes. */
    void live(WarmSet.Builder set) {
      records.put(set);
      for (int round = 0; round < 200 && !isSettled(); round++) {
        WarmSetRunner next = newRunner();
        next.tick();
        clock.advanceMillis(10_000);
        next.tick();
      }
    }

    private synchronized WarmSetRunner newRunner() {
      runner = new WarmSetRunner(records.view(), cluster, end -> {}, clock, Runnable::run);
      return runner;
    }

    private boolean isSettled() {
      WarmSetState state = records.state(NAME);
      return state.getRunsCount() > 0
          && state.getRuns(0).getState() == State.COMPLETE
          && state.getOwners().equals(records.view().owners());
    }
  }

  @Test
  void kept_sets_are_whole_whoever_dies() {
    long unique = 0;
    long refetched = 0;
    int runnersKilled = 0;
    int ownersKilled = 0;
    for (long seed = 1; seed <= SEEDS; seed++) {
      Life life = new Life(seed);

      life.live(WarmSet.newBuilder().setName(NAME).addPaths("/t").setKeep(true));

      assertThat(life.isSettled()).as("seed %d is complete", seed).isTrue();
      assertThat(life.cluster.paths()).as("seed %d", seed).allMatch(life.cluster::isWhole);
      unique += life.uniqueBlocks;
      refetched += life.cluster.fetched() - life.uniqueBlocks - life.cluster.lost();
      runnersKilled += life.runnersKilled;
      ownersKilled += life.ownersKilled;
    }
    assertThat(runnersKilled).as("runners that died").isGreaterThan(SEEDS / 2);
    assertThat(ownersKilled).as("owners that died").isGreaterThan(SEEDS / 2);
    assertThat(refetched).as("blocks of %d fetched again", unique).isBetween(0L, unique / 50);
  }
}
