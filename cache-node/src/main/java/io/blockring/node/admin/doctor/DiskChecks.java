package io.blockring.node.admin.doctor;

import io.blockring.client.units.Human;
import io.blockring.store.StoreStatistics;
import io.blockring.wire.v1.Finding;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Looks at the file systems of the block store and of the state directory. Writes nothing. */
public final class DiskChecks {
  private static final Pattern NOT_LOCAL =
      Pattern.compile("tmpfs|ramfs|overlay|nfs4?|cifs|ceph|lustre|9p|fuse.*");

  private DiskChecks() {}

  /** Leaves out disks that are not healthy: they may hang, and the node reports them already. */
  public static List<Finding> run(StoreStatistics store, Path stateDirectory) throws IOException {
    List<Finding> findings = new ArrayList<>();
    Map<FileStore, List<StoreStatistics.Disk>> byFileSystem = new LinkedHashMap<>();
    for (StoreStatistics.Disk disk : store.disks()) {
      if (disk.isHealthy()) {
        byFileSystem
            .computeIfAbsent(Files.getFileStore(Path.of(disk.path())), _ -> new ArrayList<>())
            .add(disk);
      }
      if (disk.isIndexFull()) {
        String message =
            "the block index, not the budget, makes %s evict: it holds %s of a budget of %s"
                .formatted(disk.path(), Human.bytes(disk.bytes()), Human.bytes(disk.budgetBytes()));
        findings.add(Diagnosis.INDEX_FULL.of("store.disks", message));
      }
    }
    double fill = (double) store.usedBytes() / Math.max(1, store.capacityBytes());
    for (var shared : byFileSystem.entrySet()) {
      checkType("store.disks", shared.getValue().getFirst().path(), shared.getKey(), findings);
      checkRoom(shared.getValue(), fill, shared.getKey().getUsableSpace(), findings);
    }
    if (Files.isWritable(stateDirectory) && stateDirectory.toFile().getUsableSpace() > 0) {
      checkType(
          "node.stateDir", stateDirectory.toString(), Files.getFileStore(stateDirectory), findings);
    } else {
      String message = stateDirectory + " is full, missing or read-only";
      findings.add(Diagnosis.STATE_UNWRITABLE.of("node.stateDir", message));
    }
    return findings;
  }

  private static void checkType(
      String setting, String path, FileStore fileSystem, List<Finding> findings) {
    if (NOT_LOCAL.matcher(fileSystem.type()).matches()) {
      String message =
          "%s (%s) is on %s, not on a local disk".formatted(path, setting, fileSystem.type());
      findings.add(Diagnosis.DISK_NOT_LOCAL.of(setting, message));
    }
  }

  /** The disks share one file system. {@code fill} is the used part of the store, 0 to 1. */
  private static void checkRoom(
      List<StoreStatistics.Disk> disks, double fill, long freeBytes, List<Finding> findings) {
    StoreStatistics.Disk first = disks.getFirst();
    long budget = disks.stream().mapToLong(StoreStatistics.Disk::budgetBytes).sum();
    long stored = Math.round(budget * fill);
    long room = Math.max(0, stored + freeBytes - first.freeFloorBytes());
    // Disks fill only about evenly, so a tenth may be missing.
    if (!first.isFull() && room < budget / 10 * 9) {
      String message =
          "the file system of %s has room for %s of blocks, but budgets of %s"
              .formatted(first.path(), Human.bytes(room), Human.bytes(budget));
      findings.add(Diagnosis.DISK_OVERCOMMITTED.of("store.disks", message));
    }
  }
}
