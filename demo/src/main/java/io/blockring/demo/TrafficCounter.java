package io.blockring.demo;

import io.blockring.demo.OriginRequest.Operation;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLongArray;

/** Counts what a bucket is asked for. Safe for many threads. */
final class TrafficCounter {
  private final AtomicLongArray requests = new AtomicLongArray(Operation.values().length);
  private final AtomicLongArray bodyBytes = new AtomicLongArray(Operation.values().length);

  void request(Operation operation) {
    requests.incrementAndGet(operation.ordinal());
  }

  void bytes(Operation operation, int count) {
    bodyBytes.addAndGet(operation.ordinal(), count);
  }

  OriginTraffic now() {
    return new OriginTraffic(sums(requests), sums(bodyBytes));
  }

  private static Map<Operation, Long> sums(AtomicLongArray counters) {
    Map<Operation, Long> sums = new EnumMap<>(Operation.class);
    for (Operation operation : Operation.values()) {
      // Probes come with time, not with reads.
      sums.put(operation, operation == Operation.PROBE ? 0 : counters.get(operation.ordinal()));
    }
    return sums;
  }
}
