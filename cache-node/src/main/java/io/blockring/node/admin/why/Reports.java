package io.blockring.node.admin.why;

import io.blockring.client.read.TierName;
import io.blockring.client.units.Human;
import io.blockring.node.admin.stats.ClusterSeries;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.admin.stats.OverBudget;
import io.blockring.wire.v1.BlockRead;
import io.blockring.wire.v1.NodeTraffic;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.ReadReport;
import io.blockring.wire.v1.ReaderVerdict;
import io.blockring.wire.v1.SampledReads;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.TimeShare;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;

/**
 * Joins the answers of all nodes, and puts the slowest reader's verdict into words. A pure
 * function.
 */
final class Reports {
  private static final int MAX_READERS = 50;
  private static final int MAX_PROBLEMS = 3;

  /**
   * @param meanwhile what went on during the cause's share of the time
   */
  private record Words(String verdict, String meanwhile, String nextStep) {}

  private Reports() {}

  /**
   * @param path as the user gave it; empty for all paths
   * @param ageMillis how long ago the reads ended; 0 while they run
   */
  static ReadReport of(String path, Gatherer.Gathered gathered, long ageMillis) {
    List<ReaderVerdict> readers = Verdicts.of(gathered.byNode(), ageMillis);
    ReadReport.Builder report =
        ReadReport.newBuilder()
            .setWindowMillis(Window.MILLIS)
            .setAgeMillis(ageMillis)
            .addAllReaders(readers.stream().limit(MAX_READERS).toList())
            .addAllWriters(
                SaveHistory.verdicts(gathered.byNode()).stream().limit(MAX_READERS).toList())
            .setRecent(ClusterSeries.recent(gathered, Window.MILLIS))
            .addAllUnanswered(gathered.unanswered());
    addTraffic(gathered.byNode(), report);
    ReaderVerdict slowest =
        readers.isEmpty() ? ReaderVerdict.getDefaultInstance() : readers.getFirst();
    if (report.getWritersCount() > 0
        && (readers.isEmpty() || heldUpMillis(report.getWriters(0)) > heldUpMillis(slowest))) {
      slowest = report.getWriters(0);
    }
    explain(path.isEmpty() ? slowest.getPath() : path, slowest, gathered.byNode(), report);
    return report.build();
  }

  /** A writer looks names up, so it is a reader too. The longer wait gets the verdict. */
  private static double heldUpMillis(ReaderVerdict one) {
    return Verdicts.isHeldUp(one)
        ? one.getMillis() * Verdicts.percentOf(one.getCause(), one.getSharesList()) / 100
        : 0;
  }

  private static void addTraffic(Map<String, Stats> byNode, ReadReport.Builder report) {
    List<NodeTraffic> nodes = new ArrayList<>();
    List<BlockRead> blocks = new ArrayList<>();
    Map<String, Long> bytesByPath = new HashMap<>();
    byNode.forEach((node, stats) -> {
      SampledReads reads = stats.getReads();
      nodes.add(traffic(node, reads));
      blocks.addAll(reads.getBlocksList());
      reads
          .getPathsList()
          .forEach(path -> bytesByPath.merge(path.getPath(), path.getBytes(), Long::sum));
    });
    nodes.sort(Comparator.comparingLong(NodeTraffic::getBytes).reversed());
    blocks.sort(Comparator.comparingLong(BlockRead::getBegunEpochMillis).reversed());
    report
        .addAllNodes(nodes)
        .addAllBlocks(blocks.stream().limit(ReadSums.MAX_BLOCKS).toList())
        .addAllPaths(ReadSums.hottest(bytesByPath));
  }

  private static NodeTraffic traffic(String node, SampledReads reads) {
    ToLongFunction<TierName> bytes = tier -> reads.getBytesByTierOrDefault(tier.label(), 0);
    return NodeTraffic.newBuilder()
        .setNode(node)
        .setReaders(
            (int) reads.getReadersList().stream().filter(reader -> !reader.getIsMember()).count())
        .setBytes(Arrays.stream(TierName.values()).mapToLong(bytes).sum())
        .setMemoryBytes(bytes.applyAsLong(TierName.MEMORY))
        .setSsdBytes(bytes.applyAsLong(TierName.SSD))
        .setPeerBytes(bytes.applyAsLong(TierName.PEER))
        .setBucketBytes(
            bytes.applyAsLong(TierName.ORIGIN) + bytes.applyAsLong(TierName.SOURCE_REGION))
        .build();
  }

  private static void explain(
      String path, ReaderVerdict reader, Map<String, Stats> byNode, ReadReport.Builder report) {
    List<TimeShare> shares =
        reader.getSharesList().stream()
            .filter(share -> share.getCause() == reader.getCause())
            .toList();
    TimeShare worst = shares.isEmpty() ? TimeShare.getDefaultInstance() : shares.getFirst();
    String node = worst.getNode();
    Words words = words(path, reader, worst, !Set.of(node).containsAll(byNode.keySet()));
    boolean hasSamples = byNode.getOrDefault(node, Stats.getDefaultInstance()).hasReads();
    if (reader.getCause() == ReadCause.SLOW_NODE && !hasSamples) {
      words =
          new Words(
              words.verdict,
              "the reader waited for " + node + ", which did not say what it waited for",
              "Check with `cachectl status` that "
                  + node
                  + " runs. If so, check its CPU, disks and link, and that the path is warm.");
    }
    report.setCause(reader.getCause()).setVerdict(words.verdict).setNextStep(words.nextStep);
    if (!shares.isEmpty()) {
      report.addEvidence(
          "For %.0f %% of the time, %s.".formatted(worst.getPercent(), words.meanwhile));
    }
    if (shares.size() > 1) {
      report.addEvidence(
          "This cause took %.0f %% of the time, in %d places together."
              .formatted(Verdicts.percentOf(reader.getCause(), shares), shares.size()));
    }
    if (worst.getReadMillis() > 0) {
      report.addEvidence(
          "Such a read of a block took %d ms on average.".formatted(worst.getReadMillis()));
    }
    if (reader.getBucketBytes() > reader.getBytes() / 100) {
      report.addEvidence(
          "%d %% of the bytes came from the bucket."
              .formatted(100 * reader.getBucketBytes() / reader.getBytes()));
    }
    addOverBudget(byNode, report);
    addHealth(node, byNode, report);
  }

  /** Adds what is known of the blamed node, and the problems that readers notice. */
  private static void addHealth(String node, Map<String, Stats> byNode, ReadReport.Builder report) {
    SampledReads reads = byNode.getOrDefault(node, Stats.getDefaultInstance()).getReads();
    int stalled = Window.bits(reads.getStalledTicks()).cardinality();
    if (stalled > 0 && report.getCause() == ReadCause.SLOW_NODE) {
      report.addEvidence(
          "The process of %s stood still for %d ms.".formatted(node, stalled * Window.TICK_MILLIS));
    }
    byNode.values().stream()
        .flatMap(stats -> stats.getProblemsList().stream())
        .filter(problem -> !problem.getCode().equals(OverBudget.CODE))
        .filter(problem ->
            problem.getSubject().equals(node)
                || problem.getSeverity() == Problem.Health.READERS_AFFECTED)
        .map(problem ->
            "%s: %s (%s)".formatted(problem.getSubject(), problem.getMessage(), problem.getCode()))
        .distinct()
        .limit(MAX_PROBLEMS)
        .forEach(report::addEvidence);
    if (report.getUnansweredCount() > 0) {
      report.addEvidence(
          "This verdict may be wrong: a reader may wait for a node that did not answer.");
    }
  }

  /** Names a folder whose names are not checked in time, and says what helps. */
  private static void addOverBudget(Map<String, Stats> byNode, ReadReport.Builder report) {
    byNode.values().stream()
        .flatMap(stats -> stats.getReads().getFoldersOverBudgetList().stream())
        .min(Comparator.naturalOrder())
        .map(OverBudget::new)
        .ifPresent(folder -> {
          String other = report.getCause() == ReadCause.SLOW_OPENS ? "" : report.getNextStep();
          report
              .addEvidence("Some " + folder.finding() + ".")
              .setNextStep((other + " " + folder.advice() + ".").strip());
        });
  }

  private static Words words(
      String path, ReaderVerdict reader, TimeShare worst, boolean hasOthers) {
    String node = worst.getNode();
    String detail = worst.getDetail();
    String isolate =
        hasOthers ? " `cachectl node isolate " + node + "` sends readers to other nodes." : "";
    String warmup = "`cachectl warmup " + Human.shellWord(path) + " --wait`";
    return switch (reader.getCause()) {
      case NO_READS, UNRECOGNIZED ->
          new Words(
              "No reads seen.",
              "",
              "Check the path and the address, and ask while the job reads. Nodes do not see what a mount serves from its page cache or its file cache. For a job that only lists or looks up names, ask for the path that is mounted.");
      case NOT_SLOW -> new Words("Nothing is slow.", "", "");
      case SLOW_READER ->
          new Words(
              "The reader " + reader.getClient() + " is slow itself.",
              "the reader left bytes in its socket or asked for none of this path",
              "The cache keeps up. If the job should read faster, check its CPU use and CPU limit (`pidstat 1`). Let the job read in more threads, apart from its computing.");
      case SLOW_LINK ->
          new Words(
              "The network from " + node + " to " + detail + " is slow.",
              "bytes were ready at " + node + " and waited for the network",
              "Check speed, load and losses of the link at both ends (`ss -ti`, `ethtool`, `iperf3`).");
      case SLOW_DISK ->
          new Words(
              (detail.isEmpty() ? "A disk" : "The disk " + detail) + " of " + node + " is slow.",
              "the reader waited for blocks of this disk",
              "Run `iostat -x 1` on " + node + "." + isolate);
      case SLOW_NODE ->
          new Words(
              "The node " + node + " is slow.",
              "the reader waited for " + node + ", and no disk, link or bucket explains it",
              "Check CPU, CPU limit and swap on " + node + "." + isolate);
      case SLOW_BUCKET ->
          new Words(
              "The bucket is slow.",
              "the reader waited for the bucket",
              "Check the bucket with `cachectl doctor`, and the volume's budget. "
                  + warmup
                  + " before the job hides the wait.");
      case NOT_WARM ->
          new Words(
              path + " was not warm.",
              "the reader waited for the bucket",
              "Run " + warmup + " before the job starts.");
      case SLOW_OPENS ->
          new Words(
              "The time goes into names and opens.",
              node.isEmpty()
                  ? "the reader waited for its mount to look up, open or list files"
                  : "the reader waited for " + node + " to name the current version of a file",
              "Let the job open more files at once, or pack small files into large ones. If the waits for the origin grow in `cachectl status`, run `cachectl warmup "
                  + Human.shellWord(path)
                  + " --freshness 1h`, or raise the volume's `freshness`.");
      case SAVE_BUCKET ->
          ofSave(
              reader,
              "the bucket",
              "Check the bucket with `cachectl doctor`, and the nodes' links to it. Each file costs a request, so save small files concurrently or pack them.");
      case SAVE_NODES ->
          ofSave(
              reader,
              "other nodes",
              "A save tells the nodes and mounts that know its name, and sends its blocks to their owners. Look for a slow or absent one with `cachectl status`.");
      case SAVE_DISK ->
          ofSave(
              reader,
              "the staging disk",
              "Run `iostat -x 1` on that host, or give its mount a faster `--staging-dir`.");
      case SAVE_PERMIT ->
          ofSave(
              reader,
              "a permit",
              "A node runs as many writes as it may, and `cachectl status` names who holds them. Spread the writers over more nodes, or let them send less at once.");
      case SAVE_SENDER ->
          ofSave(
              reader,
              "the writer's bytes",
              "Check the CPU and the disk of that host, and its link to the nodes (`ss -ti`, `iperf3`).");
      case SAVE_RETRY ->
          new Words(
              "A save of " + reader.getClient() + " has failed.",
              "its mount tried it again",
              "Run `cachectl journal` on the mount of that host. It names each file that is still unsaved, and its error.");
      case SLOW_MOUNT ->
          new Words(
              "The reader " + reader.getClient() + " waits for its mount.",
              "the reader waited for bytes from its mount, and no node held them up",
              "Check the CPU use and the CPU limit of the mount's daemon (`pidstat 1`). Let the job read larger pieces, or more of them at once.");
    };
  }

  private static Words ofSave(ReaderVerdict writer, String awaited, String nextStep) {
    return new Words(
        "The saves of " + writer.getClient() + " wait mostly for " + awaited + ".",
        "they waited for " + awaited,
        nextStep);
  }
}
