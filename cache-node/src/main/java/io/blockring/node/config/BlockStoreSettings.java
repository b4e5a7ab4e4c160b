package io.blockring.node.config;

import io.blockring.client.units.ByteSize;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.LongStream;

/** Section {@code store}: blocks on disks. */
public record BlockStoreSettings(List<Disk> disks, Amount localCopies) {
  private static final Amount DEFAULT_BUDGET = new Amount(Amount.Unit.BYTES, 10L << 30);

  public BlockStoreSettings {
    Settings.check(
        localCopies.unit() != Amount.Unit.AUTO,
        "localCopies",
        localCopies,
        "a size or between 0% and 100%");
  }

  /** One entry of {@code store.disks}. */
  public record Disk(Path path, Amount budget, ByteSize freeSpaceFloor) {

    public Disk {
      boolean isPath = path != null && !path.toString().isEmpty();
      if (!isPath || budget == null) {
        throw new IllegalArgumentException(
            (isPath ? "budget" : "path") + ": is not set, and every disk needs one");
      }
      Settings.check(
          budget.unit() != Amount.Unit.AUTO && budget.number() > 0,
          "budget",
          budget,
          "a size or between 1% and 100%");
    }

    /** Returns the bytes that blocks may take, or 0 if the file system's size is unknown. */
    long budgetBytes() {
      if (budget.unit() == Amount.Unit.BYTES) {
        return budget.number();
      }
      Path there = path.toAbsolutePath();
      while (there.getParent() != null && !Files.exists(there)) {
        there = there.getParent();
      }
      try {
        return budget.bytes(Files.getFileStore(there).getTotalSpace(), 0);
      } catch (IOException e) {
        return 0;
      }
    }
  }

  /** The disks to open; the default one when none is given. */
  public List<Disk> disksOr(NodeSettings.Member node) {
    return disks.isEmpty()
        ? List.of(
            new Disk(node.stateDir().resolve("blocks"), DEFAULT_BUDGET, new ByteSize(1L << 30)))
        : disks;
  }

  /** Returns the sum of the budgets in bytes. A percentage is of the file system's size now. */
  public long budgetBytes(NodeSettings.Member node) {
    return LongStream.of(budgets(node)).sum();
  }

  /** Returns the budget of each disk in bytes. */
  public long[] budgets(NodeSettings.Member node) {
    return disksOr(node).stream().mapToLong(Disk::budgetBytes).toArray();
  }
}
