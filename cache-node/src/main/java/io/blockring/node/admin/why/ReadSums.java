package io.blockring.node.admin.why;

import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.TierName;
import io.blockring.node.admin.stats.MountReports.Mount;
import io.blockring.node.admin.stats.MountReports.Span;
import io.blockring.node.admin.why.ReadHistory.Began;
import io.blockring.node.admin.why.ReadHistory.Event;
import io.blockring.node.admin.why.ReadHistory.Waited;
import io.blockring.node.serve.http.ReadTrace.Reader;
import io.blockring.node.serve.http.ReadTrace.Step;
import io.blockring.node.volumes.VolumePath;
import io.blockring.wire.v1.BlockRead;
import io.blockring.wire.v1.PathTraffic;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.ReadsQuery;
import io.blockring.wire.v1.SampledMount;
import io.blockring.wire.v1.SampledReader;
import io.blockring.wire.v1.SampledReads;
import io.blockring.wire.v1.SampledSave;
import io.blockring.wire.v1.SampledWait;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;

/** Adds up the events of one node that match one query. */
final class ReadSums {
  static final int MAX_BLOCKS = 200;

  /** A path with less than one part in so many of all bytes is added to its folder. */
  private static final int HOT_PARTS = 10;

  /** A smaller difference between two clocks may be the time that the query travelled. */
  private static final long MIN_SKEW_MILLIS = ReadsHandler.TIMEOUT.toMillis();

  /** A mount's next report is due within this time. Until then, its last one goes on counting. */
  private static final long REPORT_DUE_MILLIS = 1_500;

  private record Listed(Reader reader, Began read) {}

  private record WaitSum(BitSet ticks, LongSummaryStatistics readMillis) {}

  private final String self;
  private final ReadsQuery query;
  private final Map<VolumeId, VolumePath> wanted = new HashMap<>();

  /** The path of the query, with a slash at both ends. */
  private final String folder;

  private final long nowMillis;
  private final long skewMillis;
  private final Window window;
  private final SampledReads.Builder report = SampledReads.newBuilder();
  private final BitSet stalled = new BitSet();
  private final Map<List<Object>, SampledSave.Builder> saves = new HashMap<>();
  private final List<Listed> blocks = new ArrayList<>();
  private final Map<String, Long> bytesByPath = new HashMap<>();
  private final Map<String, Long> bytesByTier = new HashMap<>();

  ReadSums(String self, ReadsQuery query, List<VolumeInfo> volumes, long nowMillis) {
    this.self = self;
    this.query = query;
    for (VolumeInfo volume : volumes) {
      if (query.getVolume().isEmpty() || query.getVolume().equals(volume.name())) {
        wanted.put(volume.id(), new VolumePath(volume, query.getKey()));
      }
    }
    String path =
        query.getVolume().isEmpty() ? "/" : "/" + query.getVolume() + "/" + query.getKey();
    this.folder = path.endsWith("/") ? path : path + "/";
    this.nowMillis = nowMillis;
    long ahead = nowMillis - query.getNowEpochMillis();
    this.skewMillis = Math.abs(ahead) > MIN_SKEW_MILLIS ? ahead : 0;
    this.window = new Window(query.getUntilEpochMillis() + skewMillis);
  }

  void addStall(long fromMillis, long toMillis) {
    window.mark(stalled, fromMillis, toMillis);
  }

  void add(Reader reader, ReadHistory.Log log) {
    if (!reader.isMember()
        && !query.getClient().isEmpty()
        && !query.getClient().equals(reader.id())) {
      return;
    }
    SampledReader.Builder sum =
        SampledReader.newBuilder().setClient(reader.id()).setIsMember(reader.isMember());
    BitSet active = new BitSet();
    Map<Wait, WaitSum> waits = new HashMap<>();
    // The totals of a reader whose history begins within the window are projected to all of it.
    long known =
        Math.clamp(window.untilMillis() - log.sinceMillis(), Window.TICK_MILLIS, Window.MILLIS);
    double scale = (double) Window.MILLIS / known;
    for (Event event : log.events()) {
      Step step = event.step();
      if (!isWanted(step.name)) {
        continue;
      }
      long end = event instanceof Began ? step.endMillis(nowMillis) : event.atMillis();
      if (!reader.isMember()) {
        report.setLastReadEpochMillis(Math.max(report.getLastReadEpochMillis(), end - skewMillis));
      }
      if (window.mark(active, event instanceof Began ? step.begunMillis : end, end)) {
        sum.setPath(pathOf(step.name));
        switch (event) {
          case Began read -> addRead(reader, read, scale, sum);
          case Waited wait -> addWait(wait, waits);
        }
      }
    }
    if (!active.isEmpty()) {
      waits.forEach((wait, waitSum) -> sum.addWaits(wire(wait, waitSum)));
      report.addReaders(sum.setActiveTicks(Window.wire(active)));
    }
  }

  private void addRead(Reader reader, Began read, double scale, SampledReader.Builder sum) {
    blocks.add(new Listed(reader, read));
    TierName tier = read.step().tier();
    if (tier == null) {
      return;
    }
    long bytes = Math.round(read.step().bytes() * read.weight());
    sum.setBytes(sum.getBytes() + bytes);
    sum.setBlockReads(sum.getBlockReads() + Math.round(read.weight()));
    if (tier.compareTo(TierName.ORIGIN) >= 0) {
      sum.setBucketBytes(sum.getBucketBytes() + bytes);
    }
    bytesByTier.merge(tier.label(), Math.round(bytes * scale), Long::sum);
    bytesByPath.merge(sum.getPath(), Math.round(bytes * scale), Long::sum);
  }

  private void addWait(Waited wait, Map<Wait, WaitSum> waits) {
    WaitSum sum =
        waits.computeIfAbsent(
            wait.what(), _ -> new WaitSum(new BitSet(), new LongSummaryStatistics()));
    window.mark(sum.ticks, wait.atMillis(), wait.atMillis());
    sum.readMillis.accept(millisOf(wait.step()));
  }

  /** Spreads the waits of each report evenly over the ticks that the report covers. */
  void addMount(Mount mount, List<Span> spans) {
    boolean isCovered = mount.path().startsWith(folder);
    float[] names = new float[Window.TICKS];
    float[] bytes = new float[Window.TICKS];
    boolean isInWindow = false;
    for (int i = 0; i < spans.size(); i++) {
      Span span = spans.get(i);
      boolean goesOn = i == spans.size() - 1 && nowMillis - span.toMillis() < REPORT_DUE_MILLIS;
      long toMillis = goesOn ? nowMillis : span.toMillis();
      if (isCovered && span.names() + span.bytes() >= Verdicts.BUSY_MOUNT) {
        report.setLastReadEpochMillis(
            Math.max(report.getLastReadEpochMillis(), toMillis - skewMillis));
      }
      int end = window.ticksBefore(toMillis);
      for (int tick = window.ticksBefore(span.fromMillis()); tick < end; tick++) {
        names[tick] += span.names();
        bytes[tick] += span.bytes();
        isInWindow = true;
      }
    }
    if (isInWindow) {
      SampledMount.Builder sum =
          report
              .addMountsBuilder()
              .setClient(mount.client())
              .setPath(mount.path())
              .setIsCovered(isCovered);
      for (int tick = 0; tick < Window.TICKS; tick++) {
        sum.addNames(names[tick]).addBytes(bytes[tick]);
      }
    }
  }

  void addSave(String client, String path, ReadCause cause, long fromMillis, long toMillis) {
    if (!(path + "/").startsWith(folder)
        || !(query.getClient().isEmpty() || query.getClient().equals(client))
        || nowMillis - toMillis > ReadHistory.KEPT.toMillis()) {
      return;
    }
    report.setLastReadEpochMillis(Math.max(report.getLastReadEpochMillis(), toMillis - skewMillis));
    BitSet ticks = new BitSet();
    if (window.mark(ticks, fromMillis, toMillis)) {
      SampledSave.Builder sum =
          saves.computeIfAbsent(List.of(client, cause), _ -> report.addSavesBuilder());
      ticks.or(Window.bits(sum.getTicks()));
      sum.setClient(client).setPath(path).setCause(cause).setTicks(Window.wire(ticks));
    }
  }

  void addOverBudget(String other) {
    if (overlaps(other)) {
      report.addFoldersOverBudget(other);
    }
  }

  SampledReads build() {
    blocks.sort(Comparator.comparingLong(listed -> listed.read.step().begunMillis));
    blocks.reversed().stream().limit(MAX_BLOCKS).map(this::wire).forEach(report::addBlocks);
    return report
        .setStalledTicks(Window.wire(stalled))
        .putAllBytesByTier(bytesByTier)
        .addAllPaths(hottest(bytesByPath))
        .build();
  }

  /**
   * Returns the hot files and folders, the hottest first. Each byte is in one of them: a folder has
   * those below it that no other entry has. So the lists of several nodes can be added up.
   */
  static List<PathTraffic> hottest(Map<String, Long> bytesByPath) {
    long all = bytesByPath.values().stream().mapToLong(Long::longValue).sum();
    // The last path in this order has nothing below it.
    TreeMap<String, PathTraffic> open = new TreeMap<>();
    bytesByPath.forEach((path, bytes) -> open.put(path, traffic(path, bytes)));
    List<PathTraffic> hot = new ArrayList<>();
    while (!open.isEmpty()) {
      Map.Entry<String, PathTraffic> last = open.pollLastEntry();
      String path = last.getKey();
      String above = path.substring(0, path.lastIndexOf('/', path.length() - 2) + 1);
      if (above.length() <= 1 || last.getValue().getBytes() * HOT_PARTS >= all) {
        hot.add(last.getValue());
      } else {
        // What is alone in its folder keeps its name.
        open.merge(above, last.getValue(), (a, b) -> traffic(above, a.getBytes() + b.getBytes()));
      }
    }
    hot.sort(Comparator.comparingLong(PathTraffic::getBytes).reversed());
    return hot;
  }

  private static PathTraffic traffic(String path, long bytes) {
    return PathTraffic.newBuilder().setPath(path).setBytes(bytes).build();
  }

  private boolean overlaps(String other) {
    return other.startsWith(folder) || folder.startsWith(other);
  }

  boolean isWanted(Mount mount) {
    return overlaps(mount.path())
        && (query.getClient().isEmpty() || query.getClient().equals(mount.client()));
  }

  private boolean isWanted(ObjectName name) {
    VolumePath path = wanted.get(name.volume());
    return path != null && path.holds(name.key());
  }

  private String pathOf(ObjectName name) {
    return Objects.requireNonNull(wanted.get(name.volume())).pathOf(name.key());
  }

  private long millisOf(Step step) {
    return step.endMillis(nowMillis) - step.begunMillis;
  }

  private static SampledWait wire(Wait wait, WaitSum sum) {
    return SampledWait.newBuilder()
        .setCause(wait.cause())
        .setNode(wait.node())
        .setDetail(wait.detail())
        .setTicks(Window.wire(sum.ticks))
        .setReadMillis(Math.round(sum.readMillis.getAverage()))
        .build();
  }

  private BlockRead wire(Listed listed) {
    Step step = listed.read.step();
    TierName tier = step.tier();
    return BlockRead.newBuilder()
        .setClient(listed.reader.id())
        .setPath(pathOf(step.name))
        .setBlock(step.block)
        .setNode(self)
        .setTier(tier == null ? "" : tier.label())
        .setPeer(tier == TierName.MEMORY || tier == TierName.SSD ? "" : step.peer)
        .setBytes(step.bytes())
        .setBegunEpochMillis(step.begunMillis - skewMillis)
        .setMillis(millisOf(step))
        .setRunning(step.isRunning())
        .build();
  }
}
