package io.blockring.node.admin.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.node.cluster.state.ClusterState;
import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.UnsavedRecord;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class UnsavedFilesTest {
  @TempDir private Path folder;
  private long nanos;

  private UnsavedFiles start() {
    return new UnsavedFiles(ClusterState.open(folder.resolve("state"), "a"), () -> nanos);
  }

  private static MountReport journal(String id, int files) {
    return MountReport.newBuilder()
        .setPath("/runs/")
        .setJournalId(id)
        .setPendingCommits(files)
        .build();
  }

  @Test
  void files_outlast_a_restart_and_only_their_own_journal_ends_them() {
    start().add("10.0.0.7", journal("secret", 2));
    UnsavedFiles unsaved = start();
    unsaved.add("10.0.0.7", journal("guess", 0));
    unsaved.add("10.0.0.7", journal("", 0));
    assertThat(unsaved.sum(UnsavedRecord::getPending)).isEqualTo(2);

    unsaved.add("10.0.0.8", journal("secret", 0));
    assertThat(unsaved.problems()).isEmpty();
  }

  @Test
  void an_upgraded_mount_ends_what_its_predecessor_has_reported() {
    UnsavedFiles unsaved = start();
    unsaved.add("10.0.0.7", journal("", 1));
    unsaved.add("10.0.0.7", journal("", 0));
    assertThat(unsaved.problems()).hasSize(1);
    unsaved.add("10.0.0.7", journal("new", 0));
    assertThat(unsaved.problems()).isEmpty();
  }

  @Test
  void an_operator_forgets_one_host_until_it_reports_again() throws Exception {
    UnsavedFiles unsaved = start();
    unsaved.add("10.0.0.7", journal("a", 2));
    unsaved.add("10.0.0.8", journal("b", 1));

    assertThat(unsaved.forget("10.0.0.7")).isEqualTo(2);
    assertThat(unsaved.problems()).map(Problem::getSubject).containsExactly("10.0.0.8");
    assertThatThrownBy(() -> unsaved.forget("10.0.0.7")).hasMessageContaining("10.0.0.7");
    unsaved.add("10.0.0.7", journal("a", 2));
    assertThat(unsaved.problems()).hasSize(2);
  }

  @Test
  void a_flood_is_bounded_in_records_and_in_changes() {
    UnsavedFiles unsaved = start();
    for (int i = 0; i < 100; i++) {
      nanos += 1_000_000_000;
      unsaved.add("10.0.0.7", journal("" + i, 1));
    }
    assertThat(unsaved.problems()).hasSize(UnsavedFiles.MAX_OF_HOST);
    for (int i = 1; i < 100; i++) {
      unsaved.add("10.0.0.8", journal("other", i));
    }
    assertThat(unsaved.sum(UnsavedRecord::getPending)).isEqualTo(2 * UnsavedFiles.MAX_OF_HOST);
  }

  @Test
  void many_addresses_leave_a_bounded_number_of_tombstones() {
    ClusterState state = ClusterState.open(folder.resolve("state"), "a");
    state.close(); // It goes on in memory.
    UnsavedFiles unsaved = new UnsavedFiles(state, () -> nanos);
    for (int i = 0; i <= UnsavedFiles.MAX_KEYS; i++) {
      nanos += 1_000_000_000;
      unsaved.add("fd00::" + i, journal("a", 1));
      unsaved.add("fd00::" + i, journal("a", 0));
    }
    assertThat(state.size()).isBetween(1, UnsavedFiles.MAX_KEYS);
  }
}
