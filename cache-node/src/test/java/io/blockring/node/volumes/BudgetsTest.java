package io.blockring.node.volumes;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.client.units.ByteSize;
import io.blockring.node.read.fill.FakeOrigin;
import io.blockring.origin.BudgetedOrigin;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginBudget;
import io.blockring.origin.OriginCounters;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class BudgetsTest {
  private static final int BLOCK = 1_000;
  private static final VolumeId ID = VolumeId.of("s3://b/", "", 1 << 20, "auto");
  @TempDir Path directory;
  private volatile double share = 1;

  @Test
  void a_days_bytes_are_counted_on_after_a_restart() throws Exception {
    Path file = directory.resolve("budgets");
    try (Budgets budgets = new Budgets(file, () -> share)) {
      Origin origin = budgeted(budgets);
      read(origin, 1_000);
      assertThat(budgets.spent()).isEmpty();
    }
    try (Budgets budgets = new Budgets(file, () -> share)) {
      Origin origin = budgeted(budgets);
      assertThat(budgets.all().getFirst().budget().spent().bytes()).isEqualTo(1_000);
      read(origin, 600);
      assertThat(budgets.spent()).singleElement().asString().contains("1600 bytes came");
      share = 2;
      assertThat(budgets.spent()).isEmpty();
    }
  }

  @Test
  void a_damaged_file_counts_from_0() throws Exception {
    Path file = Files.writeString(directory.resolve("budgets"), "nonsense\n");
    try (Budgets budgets = new Budgets(file, () -> share)) {
      Origin origin = budgeted(budgets);
      read(origin, 7);
    }
    assertThat(file).content().startsWith(ID + " ").endsWith(" 7\n");
  }

  private static Origin budgeted(Budgets budgets) {
    FakeOrigin bucket = new FakeOrigin();
    bucket.put("k", "\"1\"", FakeOrigin.content(1, 10_000));
    OriginBudget budget =
        budgets.open(
            "models",
            ID,
            BLOCK,
            new OriginBudget.Limits(new ByteSize(0), new ByteSize(2_500)),
            new OriginCounters());
    return new BudgetedOrigin(bucket, budget);
  }

  private static void read(Origin origin, int bytes) throws OriginException {
    FakeOrigin same = new FakeOrigin();
    same.put("k", "\"1\"", FakeOrigin.content(1, 10_000));
    Version version = same.version(new ObjectName(ID, "k"), 1 << 20);
    try (Origin.Body body =
        origin
            .askedFor(ReadScope.of(TrafficClass.WARM_UP, Duration.ZERO))
            .getRange(
                "k",
                version.identity(),
                version.size(),
                0,
                bytes,
                System.nanoTime() + 5_000_000_000L)) {
      ByteBuffer target = ByteBuffer.allocate(bytes);
      while (target.hasRemaining()) {
        body.read(target);
      }
    }
  }
}
