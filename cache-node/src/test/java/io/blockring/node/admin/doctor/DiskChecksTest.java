package io.blockring.node.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.store.StoreStatistics;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DiskChecksTest {
  @TempDir Path directory;

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void names_a_disk_that_evicts_because_of_its_index(boolean isIndexFull) throws IOException {
    StoreStatistics.Disk disk =
        new StoreStatistics.Disk(
            directory.toString(),
            StoreStatistics.DiskState.HEALTHY,
            "",
            1 << 20,
            8 << 20,
            0,
            0,
            false,
            isIndexFull,
            0,
            0);
    StoreStatistics store = new StoreStatistics(0, 0, 0, 0, 0, 0, 0, 0, List.of(disk));

    assertThat(DiskChecks.run(store, directory))
        .filteredOn(finding -> finding.getCode().equals("index_full"))
        .hasSize(isIndexFull ? 1 : 0)
        .allMatch(finding -> finding.getMessage().contains(directory + " evict"));
  }
}
