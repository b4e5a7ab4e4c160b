package io.blockring.chaos;

import io.blockring.demo.CountingProxy;
import io.blockring.demo.OriginFault;
import io.blockring.demo.OriginRequest;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;

/**
 * Which requests a bucket got more than once, and when: this helps to find the cause. Takes the
 * place of the proxy's faults until that heals.
 */
final class RepeatedRequests {
  private final long start = System.nanoTime();
  private final Function<OriginRequest, String> same;
  private final Map<String, Queue<String>> requests = new ConcurrentHashMap<>();

  private RepeatedRequests(Function<OriginRequest, String> same) {
    this.same = same;
  }

  /**
   * Watches the requests from now on.
   *
   * @param same equal for requests that repeat one another
   */
  static RepeatedRequests at(CountingProxy proxy, Function<OriginRequest, String> same) {
    RepeatedRequests repeated = new RepeatedRequests(same);
    proxy.breakWith(repeated::noted);
    return repeated;
  }

  private OriginFault noted(OriginRequest request) {
    if (request.operation() == OriginRequest.Operation.PROBE) {
      return OriginFault.NONE;
    }
    long millis = (System.nanoTime() - start) / 1_000_000;
    requests
        .computeIfAbsent(same.apply(request), _ -> new ConcurrentLinkedQueue<>())
        .add(request.method() + " " + request.range() + " after " + millis + " ms");
    return OriginFault.NONE;
  }

  /** One line for each that was repeated. */
  List<String> lines() {
    return requests.entrySet().stream()
        .filter(one -> one.getValue().size() > 1)
        .map(one -> one.getKey() + ": " + one.getValue())
        .toList();
  }
}
