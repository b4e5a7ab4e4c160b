package io.blockring.chaos;

import java.util.concurrent.atomic.AtomicLong;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Counts the classes of this run that still need the {@link SharedStage}. JUnit loads it as a
 * service.
 */
public final class PendingScenarios implements TestExecutionListener {
  private static final AtomicLong COUNT = new AtomicLong();

  @Override
  public void testPlanExecutionStarted(TestPlan plan) {
    COUNT.set(plan.countTestIdentifiers(PendingScenarios::isScenario));
  }

  /** Notes that one class has ended, and returns how many are left. */
  static long countDown() {
    return COUNT.decrementAndGet();
  }

  private static boolean isScenario(TestIdentifier test) {
    return test.getSource().orElse(null) instanceof ClassSource source
        && source.getJavaClass().isAnnotationPresent(OnSharedStage.class);
  }
}
