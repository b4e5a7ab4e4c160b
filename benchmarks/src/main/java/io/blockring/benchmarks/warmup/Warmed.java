package io.blockring.benchmarks.warmup;

import io.blockring.benchmarks.Fleet;
import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Json;
import java.io.IOException;

/**
 * How a warm-up ended, in its own words.
 *
 * @param commandSeconds from the start of cachectl to its end
 * @param seconds from its start to its end on the node
 * @param bytes that it was about
 * @param verifiedBytes of these, at its end
 */
record Warmed(
    String state,
    double commandSeconds,
    double seconds,
    long objects,
    long verifiedObjects,
    long bytes,
    long verifiedBytes) {

  /** Runs {@code cachectl warmup --wait} of a folder, however it ends. */
  static Warmed up(Fleet fleet, String path)
      throws IOException, InterruptedException, CommandFailure {
    return up(fleet, path, 0);
  }

  /**
   * The same.
   *
   * @param nice of cachectl, as {@link Fleet#cachectl(int, String...)} has it
   */
  static Warmed up(Fleet fleet, String path, int nice)
      throws IOException, InterruptedException, CommandFailure {
    Fleet.Said said =
        fleet.cachectl(nice, "warmup", "/" + Fleet.VOLUME + "/" + path, "--wait", "--output=json");
    if (said.out().isBlank()) {
      said.orFail();
    }
    if (said.exit() != 0) {
      System.out.println(path + ": " + said.out() + said.err());
    }
    Json end = Json.parse(said.out().strip().lines().reduce((_, last) -> last).orElseThrow());
    Json objects = end.object("objects");
    Json bytes = end.object("bytes");
    return new Warmed(
        end.text("state"),
        said.seconds(),
        end.number("elapsedMillis") / 1e3,
        objects.number("total"),
        objects.number("resident"),
        bytes.number("total"),
        bytes.number("resident"));
  }
}
