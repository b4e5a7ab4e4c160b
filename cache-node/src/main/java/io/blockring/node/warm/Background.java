package io.blockring.node.warm;

import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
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

  private Background() {}

  /**
   * Returns a factory with carriers of its own. It is safe for many threads.
   *
   * @param carriers the most threads that run at the same time
   */
  public static ThreadFactory threads(int carriers) {
    return builder(carriers).name("background-", 0).factory();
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

  /**
   * Lets the JVM's compilers give way too. They take half of the processor time of a young node's
   * first reads. Compiler threads that start later inherit the nice value.
   */
  public static void includeCompilers() {
    try (DirectoryStream<Path> threads = Files.newDirectoryStream(Path.of("/proc/self/task"))) {
      for (Path thread : threads) {
        if (isCompiler(thread)) {
          giveWay(Integer.parseInt(thread.getFileName().toString()));
        }
      }
    } catch (IOException e) {
      LOG.info("the compilers have the same priority as reads: {}", e.toString());
    }
  }

  private static boolean isCompiler(Path thread) {
    try {
      return Files.readString(thread.resolve("comm")).contains(" CompilerThre");
    } catch (IOException e) {
      return false; // The thread has ended.
    }
  }

  private static void runNicely(Runnable run) {
    giveWay(0);
    run.run();
  }

  /** On Linux each thread has its own nice value, and the id 0 means the calling thread. */
  private static void giveWay(int threadId) {
    try {
      Linker linker = Linker.nativeLinker();
      MethodHandle setPriority =
          linker.downcallHandle(
              linker.defaultLookup().findOrThrow("setpriority"),
              FunctionDescriptor.of(JAVA_INT, JAVA_INT, JAVA_INT, JAVA_INT));
      if ((int) setPriority.invokeExact(0, threadId, NICE) != 0) {
        LOG.info("background work has the same priority as reads: setpriority was refused");
      }
    } catch (Throwable e) {
      LOG.info("background work has the same priority as reads: {}", e.toString());
    }
  }
}
