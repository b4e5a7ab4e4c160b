package io.blockring.node.admin.audit;

import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.AuditEntry;
import io.blockring.wire.v1.AuditQuery;
import io.blockring.wire.v1.AuditReport;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** The endpoint behind {@code cachectl audit}. It searches the records of all members. */
public record AuditHandler(
    Gatherer gatherer, Function<AuditQuery, Gatherer.Query<AuditReport>> search) {
  private static final String ACTIONS = "write|append|mkdir|rename|delete|owner|tag|abort|admin";
  private static final String OUTCOMES = "done|refused|failed";
  private static final String TIME = "\\d{4}-\\d\\d-\\d\\d(T\\d\\d(:\\d\\d){0,2}(\\.\\d{1,6})?Z?)?";

  public Route route() {
    return Route.of("GET", "audit", this::answer, "path", "action", "outcome", "before", "lines");
  }

  private AuditReport answer(Call call) throws OperationException, InterruptedException {
    AuditQuery query =
        AuditQuery.newBuilder()
            .setPath(parameter(call, "path", "(?s)/.*", "/ or /VOLUME/KEY"))
            .setAction(parameter(call, "action", ACTIONS, "one of " + ACTIONS))
            .setOutcome(parameter(call, "outcome", OUTCOMES, "one of " + OUTCOMES))
            .setBefore(
                parameter(call, "before", TIME, "a time in UTC, such as 2026-03-01T14:30")
                    .replace("Z", ""))
            .setLimit(call.parameter("lines", 100, 1, 1_000))
            .build();
    List<AuditEntry> newest = new ArrayList<>();
    Gatherer.Answers<Long> lost =
        gatherer.ask(
            Duration.ofNanos((call.deadlineNanos() - System.nanoTime()) / 10 * 8),
            (node, left) -> {
              AuditReport found = search.apply(query).ask(node, left);
              synchronized (
                  newest) { // The answers of 1,000 nodes would not fit into memory together.
                newest.addAll(found.getEntriesList());
                newest.sort(Comparator.comparing(AuditEntry::getTime));
                newest.subList(0, Math.max(0, newest.size() - query.getLimit())).clear();
              }
              return found.getLostLines();
            });
    return AuditReport.newBuilder()
        .addAllEntries(newest)
        .setLostLines(lost.byNode().values().stream().reduce(0L, Long::sum))
        .addAllUnanswered(lost.unanswered())
        .build();
  }

  private static String parameter(Call call, String name, String pattern, String limit)
      throws OperationException {
    String value = call.parameter(name, "");
    if (!value.isEmpty() && !value.matches(pattern)) {
      throw OperationException.badInput(name, value, limit);
    }
    return value;
  }
}
