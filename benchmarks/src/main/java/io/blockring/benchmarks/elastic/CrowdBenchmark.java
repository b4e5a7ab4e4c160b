package io.blockring.benchmarks.elastic;

import io.blockring.benchmarks.Fleet;
import io.blockring.benchmarks.Goal;
import io.blockring.client.CacheClient;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.demo.LocalNode;
import io.blockring.demo.Programs;
import io.blockring.demo.SampleFile;
import java.io.IOException;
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
      double most = 0;
      for (LocalNode node : fleet.up()) {
        most = Math.max(most, fleet.metric(node, "blockring_store_blocks"));
      }
      System.out.printf(
          "the busiest node owns %.0f of 64 blocks, so its link needs %.1f s%n",
          most, 16 * most * Fleet.BLOCK * 8 / 400e6);
      for (boolean isStream : List.of(true, false)) {
        List<Callable<Void>> readers = new ArrayList<>();
        while (readers.size() < 16) {
          CacheClient client = fleet.connect();
          readers.add(() -> read(client, isStream));
        }
        long start = System.nanoTime();
        for (Future<?> reader : threads.invokeAll(readers)) {
          reader.get();
        }
        String name = isStream ? "one stream" : "reads of 32 MiB";
        Goal.atMost("crowd, " + name + ": seconds", (System.nanoTime() - start) / 1e9, 26);
      }
    }
  }

  private static Void read(CacheClient client, boolean isStream) throws ReadException, IOException {
    try (client) {
      ReadScope scope = ReadScope.forReader(120_000);
      OpenObject object = client.open("/" + Fleet.VOLUME + "/" + FILE.path(), scope);
      Check check = new Check(isStream ? 1 << 18 : 32 << 20);
      if (isStream) {
        client.read(object, 0, FILE.size(), check, scope);
      }
      while (check.at < FILE.size()) {
        check.commit(client.read(object, check.at, check.room.clear(), scope), TierName.PEER);
      }
      return null;
    }
  }

  /** Ends the run at the first wrong byte. */
  private static final class Check implements ByteSink {
    private final ByteBuffer room;
    private long at;

    Check(int bytes) {
      room = ByteBuffer.allocateDirect(bytes);
    }

    @Override
    public ByteBuffer claim(int maxBytes) {
      return room.slice(0, Math.min(maxBytes, room.capacity()));
    }

    @Override
    public void commit(int bytes, TierName tier) {
      if (FILE.firstDifference(at, room.slice(0, bytes)) >= 0) {
        throw new AssertionError("wrong bytes after " + at);
      }
      at += bytes;
    }
  }
}
