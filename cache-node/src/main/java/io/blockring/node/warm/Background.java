package io.blockring.node.warm;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Constructor;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Virtual threads for what nobody waits for, on few carriers of their own that are nice: where
 * processors are scarce the kernel lets the threads of readers go first, and other processes of the
 * host. Threads that one of them starts run there too, calls to the bucket included.
 *
 * <p>The JDK has no public way to choose a scheduler. Where it refuses ours, for want of {@code
 * --add-opens java.base/java.lang=ALL-UNNAMED} or of that entry in the manifest of the node's jar,
 * these are virtual threads like all others.
 */
public final class Background {
  private static final Logger LOG = LoggerFactory.getLogger(Background.class);

  /** A tenth of the weight of a thread that is not nice. */
  private static final int NICE = 10;

  private final ThreadFactory threads;

  /**
   * @param carriers how many run at once, at most
   */
  public Background(int carriers) {
    this.threads = builder(carriers).name("background-", 0).factory();
  }

  /** Safe for many threads. */
  public ThreadFactory threads() {
    return threads;
  }

  private static Thread.Builder.OfVirtual builder(int carriers) {
    try {
      Constructor<?> builder =
          Class.forName("java.lang.ThreadBuilders$VirtualThreadBuilder")
              .getDeclaredConstructor(Executor.class);
      builder.setAccessible(true);
      ThreadFactory nice = Thread.ofPlatform().daemon().name("background-carrier-", 0).factory();
      Executor scheduler =
          Executors.newFixedThreadPool(carriers, run -> nice.newThread(() -> runNicely(run)));
      return (Thread.Builder.OfVirtual) builder.newInstance(scheduler);
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.info("background work has the same priority as reads: {}", e.toString());
      return Thread.ofVirtual();
    }
  }

  /** On Linux a nice value is a thread's, and 0 is the thread that asks. */
  private static void runNicely(Runnable run) {
    try {
      Linker linker = Linker.nativeLinker();
      MethodHandle setPriority =
          linker.downcallHandle(
              linker.defaultLookup().findOrThrow("setpriority"),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
      if ((int) setPriority.invokeExact(0, 0, NICE) != 0) {
        LOG.info("background work has the same priority as reads: setpriority was refused");
      }
    } catch (Throwable e) {
      LOG.info("background work has the same priority as reads: {}", e.toString());
    }
    run.run();
  }
}
