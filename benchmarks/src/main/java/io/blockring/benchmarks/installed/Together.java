package io.blockring.benchmarks.installed;

import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** The same work on several threads at once. */
@FunctionalInterface
interface Together {
  void work(int thread) throws Exception;

  /** Returns when all have ended, and fails if one has failed. */
  static void run(Thread.Builder kind, int threads, Together each)
      throws IOException, InterruptedException {
    try (ExecutorService pool = Executors.newThreadPerTaskExecutor(kind.factory())) {
      List<Future<Integer>> all =
          IntStream.range(0, threads)
              .mapToObj(thread ->
                  pool.submit(() -> {
                    each.work(thread);
                    return thread;
                  }))
              .toList();
      for (Future<Integer> one : all) {
        one.get();
      }
    } catch (ExecutionException e) {
      throw new IOException("one of " + threads + " threads failed", e);
    }
  }
}
