package io.blockring.node.admin.doctor;

import com.google.common.util.concurrent.Futures;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.wire.v1.Examination;
import io.blockring.wire.v1.Finding;
import io.blockring.wire.v1.Problem;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Runs this node's checks side by side. Callers share a check that still runs, so a hung disk holds
 * one thread. Safe for many threads.
 */
public final class LocalChecks {
  /** The time for all checks together. */
  static final Duration DEADLINE = Duration.ofSeconds(15);

  /** Checks that use the network begin nothing after this time, and report what they have. */
  static final Duration NETWORK_TIME = Duration.ofSeconds(10);

  private final Map<String, Callable<List<Finding>>> checks;

  @GuardedBy("this")
  private final Map<String, Future<List<Finding>>> latest = new HashMap<>();

  /**
   * @param checks the checks, by what they look at, such as {@code disks}
   */
  public LocalChecks(Map<String, Callable<List<Finding>>> checks) {
    this.checks = checks;
  }

  /** Returns within 15 s. A check that breaks or takes longer is a finding. */
  public Examination examine() {
    return examine(DEADLINE);
  }

  Examination examine(Duration deadline) {
    Examination.Builder answer =
        Examination.newBuilder().setBeginEpochMillis(System.currentTimeMillis());
    long deadlineNanos = System.nanoTime() + deadline.toNanos();
    start().forEach((name, run) -> answer.addAllFindings(await(name, run, deadlineNanos)));
    return answer.setEndEpochMillis(System.currentTimeMillis()).build();
  }

  private synchronized Map<String, Future<List<Finding>>> start() {
    latest.values().removeIf(Future::isDone);
    checks.forEach((name, check) -> latest.computeIfAbsent(name, _ -> start(name, check)));
    return Map.copyOf(latest);
  }

  /** A virtual thread that waits for a disk would take its carrier from the readers. */
  private static Future<List<Finding>> start(String name, Callable<List<Finding>> check) {
    return Futures.submit(check, Thread.ofPlatform().name("doctor-" + name).daemon()::start);
  }

  private static List<Finding> await(String name, Future<List<Finding>> run, long deadlineNanos) {
    String outcome;
    try {
      return run.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException e) {
      outcome = "did not end in time";
    } catch (ExecutionException e) {
      outcome = "failed: " + e.getCause();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      outcome = "was interrupted";
    }
    return List.of(Diagnosis.CHECK_INCOMPLETE.of(name, "the check of " + name + " " + outcome));
  }

  /**
   * Turns the problems of disks and volumes into findings. {@code cachectl status} shows the rest.
   */
  public static List<Finding> known(List<Problem> problems) {
    List<Finding> findings = new ArrayList<>();
    for (Problem problem : problems) {
      String message = problem.getMessage();
      switch (problem.getCode()) {
        case "disk_full" -> findings.add(Diagnosis.DISK_FULL.of("store.disks", message));
        case "disk_down", "disk_suspect", "disk_read_only" ->
            findings.add(Diagnosis.DISK_FAILING.of(problem.getCode(), message));
        case "volume_not_open" ->
            findings.add(
                Diagnosis.VOLUME_NOT_OPEN.of(
                    problem.getSubject(), "/" + problem.getSubject() + ": " + message));
        default -> {}
      }
    }
    return findings;
  }
}
