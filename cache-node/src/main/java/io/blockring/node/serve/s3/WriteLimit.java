package io.blockring.node.serve.s3;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;

/**
 * Bounds what running writes hold, and keeps slow writers from taking all of it. One access key at
 * one address gets 80 %. One key, or one address, gets 90 %: a fleet may share its key, and a load
 * balancer its address. Safe for many threads.
 */
final class WriteLimit {
  private final int total;
  private final String unit;

  @GuardedBy("this")
  private final List<Permit> held = new ArrayList<>();

  /** What one write holds until the permit is closed. */
  record Permit(WriteLimit limit, String key, String address, int amount) implements AutoCloseable {
    @Override
    public void close() {
      limit.release(this);
    }
  }

  /**
   * @param unit what messages call the things that are counted
   */
  WriteLimit(int total, String unit) {
    this.total = total;
    this.unit = unit;
  }

  /**
   * Does not wait.
   *
   * @param key the name of the writer's access key
   * @throws S3Exception SlowDown, with the limit that is reached
   */
  synchronized Permit take(String key, String address, int amount) throws S3Exception {
    Predicate<Permit> hasKey = permit -> permit.key().equals(key);
    Predicate<Permit> hasAddress = permit -> permit.address().equals(address);
    requireRoom(amount, 80, hasKey.and(hasAddress), "key " + key + " at " + address);
    requireRoom(amount, 90, hasKey, "key " + key);
    requireRoom(amount, 90, hasAddress, address);
    requireRoom(amount, 100, _ -> true, "all writers");
    held.add(new Permit(this, key, address, amount));
    return held.getLast();
  }

  private synchronized void release(Permit permit) {
    held.remove(permit);
  }

  @GuardedBy("this")
  private void requireRoom(int amount, int percent, Predicate<Permit> counts, String writers)
      throws S3Exception {
    long most = (long) total * percent / 100;
    if (held.stream().filter(counts).mapToLong(Permit::amount).sum() + amount > most) {
      throw S3Exception.slowDown(
          "a node takes %d %s at once from %s".formatted(most, unit, writers));
    }
  }
}
