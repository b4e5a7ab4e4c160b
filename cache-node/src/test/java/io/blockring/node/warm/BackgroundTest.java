package io.blockring.node.warm;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.Test;

class BackgroundTest {
  private final ThreadFactory background = Background.threads(1);

  /** The nice value of the thread that carries this one. */
  private static int nice() throws Exception {
    return niceOf(Files.readString(Path.of("/proc/thread-self/stat")));
  }

  private static int niceOf(String stat) {
    return Integer.parseInt(stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1)[16]);
  }

  private static <T> T on(ThreadFactory threads, Callable<T> call) throws Exception {
    FutureTask<T> task = new FutureTask<>(call);
    threads.newThread(task).start();
    return task.get();
  }

  @Test
  void its_threads_and_those_they_start_give_way_to_all_others() throws Exception {
    ThreadFactory ordinary = Thread.ofVirtual().factory();

    assertThat(on(ordinary, BackgroundTest::nice)).isZero();
    assertThat(on(background, BackgroundTest::nice)).isEqualTo(10);
    assertThat(on(background, () -> on(Thread.ofVirtual().factory(), BackgroundTest::nice)))
        .isEqualTo(10);
  }

  /** Prints the states of the threads of a JVM that has both compilers. */
  static final class Helpers {
    public static void main(String[] arguments) throws Exception {
      Background.includeHelpers();
      String states = "cat /proc/$PPID/task/*/stat";
      new ProcessBuilder("sh", "-c", states).inheritIO().start().waitFor();
      System.exit(0);
    }
  }

  @Test
  void only_the_second_compiler_gives_way() throws Exception {
    Process jvm =
        new ProcessBuilder(
                System.getProperty("java.home") + "/bin/java",
                "-XX:-UseDynamicNumberOfCompilerThreads",
                "--class-path=" + System.getProperty("java.class.path"),
                Helpers.class.getName())
            .redirectErrorStream(true)
            .start();
    List<String> threads = jvm.inputReader().lines().toList();

    assertThat(niceValues(threads, "(C1 Compiler")).as("%s", threads).containsOnly(0);
    assertThat(niceValues(threads, "(C2 Compiler")).containsOnly(10);
  }

  private static List<Integer> niceValues(List<String> threads, String name) {
    return threads.stream().filter(stat -> stat.contains(name)).map(stat -> niceOf(stat)).toList();
  }

  @Test
  void one_that_waits_leaves_its_carrier_to_others() throws Exception {
    assertThat(on(background, () -> on(background, () -> "done"))).isEqualTo("done");
  }
}
