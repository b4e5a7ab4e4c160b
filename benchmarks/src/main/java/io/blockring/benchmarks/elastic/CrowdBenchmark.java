package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.client.OpenObject;
import io.blockring.client.ReadException;
import io.blockring.client.object.CacheClient;
import io.blockring.client.read.ReadScope;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/** Whether a crowd of readers uses the links of all nodes; see {@code benchmarks/crowd.sh}. */
public final class CrowdBenchmark {
  private static final SampleFile FILE = SampleFile.ofBytes("model.bin", 256 << 20, 1);
  private static final String LIMIT =
      """
      tc class add dev lo parent 1: classid 1:$0 htb rate 400mbit burst 1m cburst 1m quantum 65536
      tc filter add dev lo parent 1: protocol ip u32 match ip sport $1 0xffff flowid 1:$0
      """;

  private CrowdBenchmark() {}

  public static void main(String[] folder) throws Exception {
    try (Fleet fleet = Fleet.open(Path.of(folder[0]), List.of(FILE), Fleet.nodes(5));
        ExecutorService threads = Executors.newCachedThreadPool()) {
      fleet.warmUp();
      for (int node = 1; node <= 5; node++) {
        Programs.run("sh", "-ec", LIMIT, "" + node, "" + fleet.node(node).ports().blocks());
      }
      List<Callable<Integer>> readers = new ArrayList<>();
      while (readers.size() < 16) {
        CacheClient client = fleet.connect();
        readers.add(() -> wrongReads(client));
      }
      long start = System.nanoTime();
      int wrong = 0;
      for (Future<Integer> reader : threads.invokeAll(readers)) {
        wrong += reader.get();
      }
      Goal.atMost("crowd: seconds", (System.nanoTime() - start) / 1e9, 26);
      Goal.atMost("crowd: reads with wrong bytes", wrong, 0);
    }
  }

  private static int wrongReads(CacheClient client) throws ReadException {
    try (client) {
      ReadScope scope = ReadScope.forReader(120_000);
      OpenObject object = client.open("/" + Fleet.MOUNT + "/" + FILE.path(), scope);
      ByteBuffer bytes = ByteBuffer.allocateDirect(8 * Fleet.BLOCK);
      int wrong = 0;
      for (long at = 0; at < FILE.size(); at += bytes.limit()) {
        client.read(object, at, bytes.clear(), scope);
        wrong += FILE.firstDifference(at, bytes.flip()) < 0 ? 0 : 1;
      }
      return wrong;
    }
  }
}
