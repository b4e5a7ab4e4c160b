package io.blockring.node.admin.http;

/**
 * The kinds of admin requests. Each has a pool of its own, so that slow readers of objects cannot
 * keep out a scrape of metrics. A request beyond the limit waits until its deadline.
 */
public enum RequestKind {
  REQUESTS("admin-requests", 64),
  OBJECTS("admin-streams", 16),
  GATES("admin-gates", 32),
  PROBES("admin-probes", 8);

  /** The name in metrics and messages. */
  final String label;

  /** The number of concurrent requests. */
  final int limit;

  RequestKind(String label, int limit) {
    this.label = label;
    this.limit = limit;
  }
}
