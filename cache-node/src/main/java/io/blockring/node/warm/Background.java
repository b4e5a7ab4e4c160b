package io.blockring.node.warm;

import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.blockring.origin.Origins;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.invoke.MethodHandle;
import java.lang.reflect.Constructor;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes virtual threads for work that nobody waits for. They run on a few carriers with a raised
 * nice value, so the kernel prefers readers and other processes when processors are scarce. Threads
 * that they start run on the same carriers, calls to the bucket included.
 *
 * <p>The JDK has no public way to choose a scheduler. Ours needs {@code --add-opens
 * java.base/java.lang=ALL-UNNAMED}, or that entry in the manifest of the node's jar. Without it,
 * these are ordinary virtual threads.
 */
public final class Background {
  private static final Logger LOG = LoggerFactory.getLogger(Background.class);

  /** This gives a thread a tenth of the usual weight. Tests that share a host set it to 0. */
  private static final int NICE = Integer.getInteger("blockring.backgroundNice", 10);

  private static final int SCHED_BATCH = 3;

  private Background() {}

  /**
   * Returns a factory with carriers of its own. It is safe for many threads.
   *
   * @param carriers the most threads that run at the same time
   */
  public static ThreadFactory threads(int carriers) {
    try {
      Constructor<?> builder =
          Class.forName("java.lang.ThreadBuilders$VirtualThreadBuilder")
              .getDeclaredConstructor(Executor.class);
      builder.setAccessible(true);
      ThreadFactory nice = Thread.ofPlatform().daemon().name("background-carrier-", 0).factory();
      Executor scheduler =
          Executors.newFixedThreadPool(carriers, run -> nice.newThread(() -> runNicely(run)));
      return ((Thread.Builder) builder.newInstance(scheduler)).name("background-", 0).factory();
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.info("background work has the same priority as reads: {}", e.toString());
      return Thread.ofVirtual().name("background-", 0).factory();
    }
  }

  /**
   * Sets the priorities of a node's helper threads.
   *
   * <p>The JVM's second compiler gives way, because its work pays back late. The first does not: a
   * busy node would stay in the interpreter. A later thread has the nice value of its starter.
   *
   * <p>The origins' loops and the disks' writers keep their share, but they interrupt no running
   * thread when they wake. On a busy host they then handle several files in each turn.
   */
  public static void includeHelpers() {
    Origins.PROVIDERS.forEach(kind -> kind.startThreads(() -> runInBatches(0)));
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path thread : threads) {
        int id = Integer.parseInt(thread.getFileName().toString());
        String name = name(thread);
        if (name.startsWith("C2 CompilerThre")) {
          giveWay(id);
        } else if (name.contains("-write-")) {
          runInBatches(id);
        }
      }
    } catch (IOException e) {
      LOG.info("the compilers have the same priority as reads: {}", e.toString());
    }
  }

  private static String name(Path thread) {
    try {
      return Files.readString(thread.resolve("comm"));
    } catch (IOException e) {
      return ""; // The thread has ended.
    }
  }

  private static void runNicely(Runnable run) {
    giveWay(0);
    run.run();
  }

  /** On Linux each thread has its own nice value, and the id 0 means the calling thread. */
  private static void giveWay(int threadId) {
    call("setpriority", 0, threadId, NICE);
  }

  private static void runInBatches(int threadId) {
    try (Arena arena = Arena.ofConfined()) {
      call("sched_setscheduler", threadId, SCHED_BATCH, arena.allocate(JAVA_INT).address());
    }
  }

  private static void call(String function, int first, int second, long third) {
    try {
      Linker linker = Linker.nativeLinker();
      MethodHandle handle =
          linker.downcallHandle(
              linker.defaultLookup().findOrThrow(function),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG));
      if ((int) handle.invokeExact(first, second, third) != 0) {
        LOG.info("background work has the same priority as reads: {} was refused", function);
      }
    } catch (Throwable e) {
      LOG.info("background work has the same priority as reads: {}", e.toString());
    }
  }
}
