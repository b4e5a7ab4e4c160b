package io.blockring.warmup;

import com.cronutils.model.CronType;
import com.cronutils.model.definition.CronDefinitionBuilder;
import com.cronutils.model.time.ExecutionTime;
import com.cronutils.parser.CronParser;
import java.time.Instant;
import java.time.ZoneOffset;

/**
 * A schedule as in a crontab: minute, hour, day of the month, month, day of the week, always in
 * UTC. When both days are restricted, either of them will do. Immutable.
 *
 * @param text the five fields, separated by single spaces
 */
public record CronSchedule(String text) {
  private static final int MAX_LENGTH = 200;
  private static final CronParser PARSER =
      new CronParser(CronDefinitionBuilder.instanceDefinitionFor(CronType.UNIX));

  /**
   * Reads a schedule.
   *
   * @param text like {@code 0 3 * * *}: every day at three
   * @throws IllegalArgumentException naming the schedule and what is wrong with it
   */
  public static CronSchedule parse(String text) {
    if (text.length() > MAX_LENGTH) {
      throw new IllegalArgumentException(
          "a schedule has " + text.length() + " characters, must have at most " + MAX_LENGTH);
    }
    CronSchedule schedule = new CronSchedule(text.strip().replaceAll("\\s+", " "));
    try {
      schedule.nextAfter(Instant.EPOCH);
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException(
          "schedule '%s' is not minute hour day month weekday, such as '0 3 * * *': %s"
              .formatted(text, e.getMessage()),
          e);
    }
    return schedule;
  }

  /**
   * Returns the first scheduled minute after an instant.
   *
   * @throws IllegalArgumentException when there is none; {@link #parse} refuses such a schedule
   */
  public Instant nextAfter(Instant after) {
    return ExecutionTime.forCron(PARSER.parse(text))
        .nextExecution(after.atZone(ZoneOffset.UTC))
        .orElseThrow(() -> new IllegalArgumentException("no year has such a day"))
        .toInstant();
  }

  /** Whether a scheduled time has come since the last run began. */
  public boolean isDue(long lastEpochMillis, long nowEpochMillis) {
    return nextAfter(Instant.ofEpochMilli(lastEpochMillis)).toEpochMilli() <= nowEpochMillis;
  }
}
