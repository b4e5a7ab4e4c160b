package io.blockring.node.admin.http;

/**
 * The kinds of admin requests. Each has a pool of its own, so that slow readers of objects cannot
 * keep out a scrape of metrics. A request beyond the limit waits until its deadline.
 */
public enum RequestKind {
  REQUESTS("admin-requests", AdminLimits.MAX_REQUESTS),
  OBJECTS("admin-streams", AdminLimits.MAX_STREAMS),
  GATES("admin-gates", AdminLimits.MAX_GATES),
  PROBES("admin-probes", AdminLimits.MAX_PROBES);

  /** The name in metrics and messages. */
  final String label;

  final int limit;

  RequestKind(String label, int limit) {
    this.label = label;
    this.limit = limit;
  }
}
