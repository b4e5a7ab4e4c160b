package io.blockring.node.admin.http;

import io.blockring.node.volumes.OperationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.LongAdder;

/** How many requests of one kind may be under way; one more is refused at once. */
public final class RequestLimit {

  /** The kinds, so that a slow reader of objects cannot keep a scrape of metrics out. */
  public enum Kind {
    REQUESTS("admin-requests", AdminLimits.MAX_REQUESTS),
    OBJECTS("admin-streams", AdminLimits.MAX_STREAMS),
    GATES("admin-gates", AdminLimits.MAX_GATES),
    PROBES("admin-probes", AdminLimits.MAX_PROBES);

    private final String label;
    private final int limit;

    Kind(String label, int limit) {
      this.label = label;
      this.limit = limit;
    }
  }

  /**
   * The requests of one kind.
   *
   * @param label of the kind in metrics
   * @param refused since the start
   */
  public record Statistics(String label, int underWay, int limit, long refused) {}

  private final Kind kind;
  private final Semaphore free;
  private final LongAdder refused = new LongAdder();

  RequestLimit(Kind kind) {
    this.kind = kind;
    this.free = new Semaphore(kind.limit);
  }

  /** Takes a place, which {@link #leave} gives back. */
  void enter() throws OperationException {
    if (!free.tryAcquire()) {
      refused.increment();
      throw new OperationException(
          OperationException.Kind.BUSY,
          "too many requests under way in " + kind.label + ": the limit is " + kind.limit);
    }
  }

  void leave() {
    free.release();
  }

  Statistics statistics() {
    return new Statistics(
        kind.label, kind.limit - free.availablePermits(), kind.limit, refused.sum());
  }
}
