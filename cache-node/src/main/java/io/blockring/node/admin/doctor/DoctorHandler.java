package io.blockring.node.admin.doctor;

import com.google.common.collect.Comparators;
import io.blockring.client.cluster.ControlException;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Route;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.DoctorReport;
import io.blockring.wire.v1.Examination;
import io.blockring.wire.v1.Finding;
import io.blockring.wire.v1.Unanswered;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;

/** Has every node examine itself, compares their clocks, and merges their findings. */
public final class DoctorHandler {
  private static final int MAX_FINDINGS = 200;

  /** 1,000 nodes take four turns, so at most 80 s. */
  private static final Duration NODE_DEADLINE = LocalChecks.DEADLINE.plusSeconds(5);

  private final Gatherer gatherer;
  private final Gatherer.Query<Examination> examine;
  private final Semaphore runs = new Semaphore(1);

  public DoctorHandler(Gatherer gatherer, Gatherer.Query<Examination> examine) {
    this.gatherer = gatherer;
    this.examine = examine;
  }

  /** The route is a POST, so that only operators can cause the work and see the hosts' details. */
  public Route route() {
    return Route.of("POST", "doctor", this::answer);
  }

  private DoctorReport answer(Call call) throws OperationException, InterruptedException {
    call.fields();
    if (!runs.tryAcquire()) {
      throw new OperationException(
          OperationException.Kind.BUSY, "this node runs the doctor for another caller");
    }
    try {
      // The last tenth of the caller's time is for the report.
      return report(Duration.ofNanos((call.deadlineNanos() - System.nanoTime()) / 10 * 9));
    } finally {
      runs.release();
    }
  }

  DoctorReport report(Duration timeout) throws InterruptedException {
    MergedFindings merged = new MergedFindings();
    Gatherer.Answers<ClockOffset> answers =
        gatherer.ask(timeout, (node, left) -> examine(node, left, merged));
    for (Unanswered node : answers.unanswered()) {
      String message = "the node does not answer: " + node.getReason();
      merged.add(node.getNode(), Diagnosis.NODE_SILENT.of("", message));
    }
    compareClocks(answers.byNode(), merged);
    List<Finding> all = merged.worstFirst();
    int shown = Math.min(MAX_FINDINGS, all.size());
    return DoctorReport.newBuilder()
        .setNodes(answers.byNode().size() + answers.unanswered().size())
        .setExaminedNodes(answers.byNode().size())
        .addAllFindings(all.subList(0, shown))
        .setOmittedFindings(all.size() - shown)
        .build();
  }

  /**
   * Examines one node. Its findings are merged right away, because each of 1,000 answers can name
   * 1,000 nodes.
   */
  private ClockOffset examine(Member node, Duration left, MergedFindings merged)
      throws ControlException {
    long askedMillis = System.currentTimeMillis();
    Examination answer = examine.ask(node, Comparators.min(left, NODE_DEADLINE));
    long answeredMillis = System.currentTimeMillis();
    answer.getFindingsList().forEach(finding -> merged.add(node.id(), finding));
    return new ClockOffset(
        answer.getEndEpochMillis() - answeredMillis, answer.getBeginEpochMillis() - askedMillis);
  }

  /** The median is the reference, because this node's own clock may be the wrong one. */
  private static void compareClocks(Map<String, ClockOffset> clocks, MergedFindings merged) {
    if (clocks.isEmpty()) {
      return;
    }
    ClockOffset median = ClockOffset.median(clocks.values());
    clocks.forEach((node, clock) ->
        clock
            .minus(median)
            .finding(Diagnosis.CLOCK_DIFFERS, "the nodes' median")
            .ifPresent(finding -> merged.add(node, finding)));
  }
}
