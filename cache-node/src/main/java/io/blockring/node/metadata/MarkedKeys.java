package io.blockring.node.metadata;

import io.blockring.client.names.ObjectName;
import io.blockring.origin.Origin;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/** The keys that are being written. Guarded by the lock of {@link KnownVersions}. */
final class MarkedKeys {
  static final int MAX_KEYS = 50_000;

  /** Longer than a node waits for the bucket's answer. */
  static final Duration LIFETIME = Origin.WRITE_TIMEOUT.plusMinutes(5);

  private record Mark(List<ObjectName> names, long sinceNanos) {}

  /** By the id of the write, oldest first. */
  private final LinkedHashMap<String, Mark> marks = new LinkedHashMap<>();

  private final Map<ObjectName, Integer> writes = new HashMap<>();
  private final LongSupplier nanoTime;
  private final Consumer<ObjectName> onExpiry;
  private int count;

  MarkedKeys(LongSupplier nanoTime, Consumer<ObjectName> onExpiry) {
    this.nanoTime = nanoTime;
    this.onExpiry = onExpiry;
  }

  void add(String id, List<ObjectName> names) {
    expire();
    remove(id);
    if (names.isEmpty() || count + weight(names) > MAX_KEYS) {
      throw new IllegalArgumentException(
          "cannot mark %d keys: %d are marked, the limit is %d"
              .formatted(weight(names), count, MAX_KEYS));
    }
    marks.put(id, new Mark(names, nanoTime.getAsLong()));
    names.forEach(name -> writes.merge(name, 1, Integer::sum));
    count += weight(names);
  }

  private static int weight(List<ObjectName> names) {
    return names.stream().mapToInt(KnownVersions::weight).sum();
  }

  void remove(String id) {
    Mark mark = marks.remove(id);
    if (mark != null) {
      mark.names.forEach(name -> writes.computeIfPresent(name, (_, n) -> n == 1 ? null : n - 1));
      count -= weight(mark.names);
    }
  }

  Set<ObjectName> current() {
    expire();
    return writes.keySet();
  }

  private void expire() {
    while (!marks.isEmpty()) {
      Map.Entry<String, Mark> oldest = marks.firstEntry();
      if (nanoTime.getAsLong() - oldest.getValue().sinceNanos < LIFETIME.toNanos()) {
        return;
      }
      remove(oldest.getKey());
      oldest.getValue().names.forEach(onExpiry);
    }
  }
}
