package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class CronScheduleTest {

  /** 1 January 2026 is a Thursday. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 3 * * *          | 2026-01-01T02:59:59Z | 2026-01-01T03:00:00Z
          0 3 * * *          | 2026-01-01T03:00:00Z | 2026-01-02T03:00:00Z
          */15 * * * *       | 2026-01-01T10:15:01Z | 2026-01-01T10:30:00Z
          5/20 * * * *       | 2026-01-01T10:26:00Z | 2026-01-01T10:45:00Z
          0 8-10,20 * * *    | 2026-01-01T10:00:00Z | 2026-01-01T20:00:00Z
          0 0 * * mon-fri    | 2026-01-02T00:00:00Z | 2026-01-05T00:00:00Z
          0 0 * * 7          | 2026-01-01T00:00:00Z | 2026-01-04T00:00:00Z
          0 0 * * 5-7        | 2026-01-03T00:00:00Z | 2026-01-04T00:00:00Z
          0 0 15 * tue       | 2026-01-07T00:00:00Z | 2026-01-13T00:00:00Z
          0 0 15 * tue       | 2026-01-13T00:00:00Z | 2026-01-15T00:00:00Z
          59 23 31 DEC *     | 2026-01-01T00:00:00Z | 2026-12-31T23:59:00Z
          0 0 29 2 *         | 2026-01-01T00:00:00Z | 2028-02-29T00:00:00Z
          0 0 31 * *         | 2026-03-31T00:00:00Z | 2026-05-31T00:00:00Z
          """)
  void tells_the_next_time(String schedule, Instant after, Instant next) {
    assertThat(CronSchedule.parse(schedule).nextAfter(after)).isEqualTo(next);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          0 3 * *       | contains 4 parts but we expect one of [5]
          61 3 * * *    | '61 3 * * *' is not minute hour day month weekday, such as '0 3 * * *': Failed to parse cron expression. Value 61 not in range [0, 59]
          0 3 * * funday| FUNDAY
          0 3 0 * *     | Value 0 not in range [1, 31]
          0 9-8 * * *   | Invalid range! [9,8]
          */0 * * * *   | Period 0
          1,,2 * * * *  | schedule '1,,2 * * * *'
          -1 * * * *    | -1 does not describe a range
          0 0 30 2 *    | no year has such a day
          """)
  void says_what_is_wrong(String schedule, String message) {
    assertThatThrownBy(() -> CronSchedule.parse(schedule))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }

  @Test
  void reads_back_what_it_writes() {
    CronSchedule schedule = CronSchedule.parse("  0   3 * * 1 ");

    assertThat(schedule.text()).isEqualTo("0 3 * * 1");
    assertThat(CronSchedule.parse(schedule.text())).isEqualTo(schedule);
  }
}
