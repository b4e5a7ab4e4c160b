package io.blockring.node.admin.stats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.blockring.wire.v1.MountReport;
import io.blockring.wire.v1.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

class MountReportsTest {
  private long now = 10_000_000;
  private final MountReports mounts = new MountReports(() -> now);

  private static MountReport.Builder of(String path) {
    return MountReport.newBuilder().setPath(path).setSpanMicros(1_000_000);
  }

  @Test
  void an_error_affects_readers_until_it_is_a_minute_old() {
    mounts.add(
        "10.0.0.7",
        of("/models/")
            .setIoErrors(2)
            .setAccessErrors(1)
            .setLastError("no answer")
            .setLastErrorAgeMicros(20_000_000)
            .build());
    mounts.add("10.0.0.7", of("/models/").build());

    Problem problem = mounts.problems().getFirst();
    assertThat(problem.getSeverity()).isEqualTo(Problem.Health.READERS_AFFECTED);
    assertThat(problem.getSubject()).isEqualTo("10.0.0.7");
    assertThat(problem.getMessage()).contains("/models/").endsWith("20 s ago: no answer");
    now += 40_000;
    assertThat(mounts.problems()).isEmpty();
    assertThat(mounts.errors()).isEqualTo(3);
  }

  @Test
  void a_hostile_report_is_cut_or_refused() {
    mounts.add(
        "10.0.0.7",
        of("/\n/")
            .setNamesMicros(-1)
            .setBytesMicros(-1)
            .setIoErrors(-1)
            .setLastError("\033[2J\n".repeat(5_000))
            .build());

    assertThat(mounts.namesMicros.sum() + mounts.bytesMicros.sum()).isEqualTo(1_000_000);
    assertThat(mounts.errors()).isEqualTo(1_000_000);
    assertThat(mounts.problems().getFirst().getMessage())
        .hasSizeLessThan(600)
        .doesNotContain("\033", "\n");
    for (String path : List.of("", "/models", "/".repeat(2_000))) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> mounts.add("10.0.0.7", of(path).build()));
    }
  }

  @Test
  void a_flood_is_bounded_and_pushes_no_other_mount_out() {
    mounts.add("10.0.0.1", of("/models/").build());
    for (int i = 0; i < 1_000; i++) {
      mounts.add("10.0.0.7", of("/" + i + "/").setIoErrors(1).build());
      mounts.add("10.0.0.8", of("/").build());
    }

    assertThat(mounts.spans(_ -> true))
        .hasSize(MountReports.MAX_MOUNTS)
        .containsKey(new MountReports.Mount("10.0.0.1", "/models/"));
    assertThat(mounts.spans(_ -> true).get(new MountReports.Mount("10.0.0.8", "/")))
        .hasSize(MountReports.MAX_SPANS);
    assertThat(mounts.problems()).hasSize(MountReports.MAX_PROBLEMS);
  }
}
