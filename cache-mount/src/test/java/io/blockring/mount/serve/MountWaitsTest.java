package io.blockring.mount.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.wire.v1.MountReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MountWaitsTest {
  private static final FuseRequest.Header HEADER = new FuseRequest.Header(0, 0, 1, 0, 0, 0);
  private static final FuseRequest LOOKUP = new FuseRequest.Lookup(HEADER, "a");
  private static final FuseRequest READ = new FuseRequest.Read(HEADER, 0, 0, 1, false);

  private long micros;
  private final MountWaits waits = new MountWaits(() -> micros * 1_000);
  private final List<MountReport> reports = new ArrayList<>();

  private void report() {
    waits.report((report, _) -> reports.add(report), "/models/", _ -> {});
  }

  private void waitFor(FuseRequest request, long gapMicros, long waitMicros) {
    micros += gapMicros;
    waits.began(request);
    micros += waitMicros;
    waits.ended(request);
  }

  @Test
  void an_idle_mount_says_nothing_and_its_idle_time_is_in_no_report() {
    micros += 1_000_000;
    report();
    waitFor(READ, 5_000, 2_000);
    report();
    report();

    assertThat(reports)
        .containsExactly(
            MountReport.newBuilder()
                .setPath("/models/")
                .setSpanMicros(7_000)
                .setBytesMicros(2_000)
                .build());
  }

  @Test
  void time_counts_once_and_shows_while_requests_still_wait() {
    micros += 1_000;
    List.of(LOOKUP, LOOKUP, LOOKUP, READ).forEach(waits::began);
    micros += 4_000;
    report();

    assertThat(reports.getFirst().getNamesMicros()).isEqualTo(3_000);
    assertThat(reports.getFirst().getBytesMicros()).isEqualTo(1_000);
  }

  @Test
  void the_way_through_the_kernel_is_a_wait_and_a_programs_work_is_none() {
    waitFor(LOOKUP, 1_000, 10);
    waitFor(LOOKUP, 100, 10);
    waitFor(LOOKUP, 1_000, 10);
    report();

    assertThat(reports.getFirst().getNamesMicros()).isEqualTo(130);
  }

  @Test
  void a_report_that_is_not_delivered_is_added_to_the_next_one() {
    waitFor(LOOKUP, 1_000, 2_000);
    waits.failed(LOOKUP, new ErrnoException(Errno.EIO, "first"));
    waits.report(
        (_, _) -> {
          throw new IOException("away");
        },
        "/models/",
        _ -> {});
    waits.failed(LOOKUP, new ErrnoException(Errno.EACCES, "second"));
    waitFor(LOOKUP, 1_000, 3_000);
    report();
    report();

    assertThat(reports)
        .containsExactly(
            MountReport.newBuilder()
                .setPath("/models/")
                .setSpanMicros(7_000)
                .setNamesMicros(5_000)
                .setIoErrors(1)
                .setAccessErrors(1)
                .setLastError("second")
                .setLastErrorAgeMicros(4_000)
                .build());
  }

  @Test
  void a_failed_save_is_no_failed_read_and_a_refused_one_is_no_problem() {
    FuseRequest sync = new FuseRequest.Sync(HEADER, 0);
    waitFor(sync, 1_000, 2_000);
    waits.failed(sync, new ErrnoException(Errno.EACCES, "refused"));
    waits.failed(sync, new ErrnoException(Errno.ESTALE, "outdone"));
    waits.failed(sync, new ErrnoException(Errno.ENOSYS, "read-only"));
    waits.failed(LOOKUP, new ErrnoException(Errno.ENOENT, "absent"));
    report();

    assertThat(reports)
        .containsExactly(
            MountReport.newBuilder()
                .setPath("/models/")
                .setSpanMicros(3_000)
                .setSavesMicros(2_000)
                .setWriteErrors(2)
                .build());
  }

  @Test
  void an_empty_journal_is_reported_after_the_start_and_after_its_last_entry() {
    for (int i = 0; i < 100; i++) {
      int pending = i == 50 ? 1 : 0;
      waits.report(
          (report, _) -> reports.add(report),
          "/",
          report -> report.setJournalId("j").setPendingCommits(pending));
    }
    assertThat(reports).hasSize(2 * MountWaits.EMPTY_REPORTS + 1);
  }
}
