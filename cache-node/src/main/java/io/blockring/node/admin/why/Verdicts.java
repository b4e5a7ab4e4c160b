package io.blockring.node.admin.why;

import com.google.common.collect.Multimap;
import com.google.common.collect.MultimapBuilder;
import io.blockring.wire.v1.Problem;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.ReaderVerdict;
import io.blockring.wire.v1.SampledMount;
import io.blockring.wire.v1.SampledReader;
import io.blockring.wire.v1.SampledWait;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.TimeShare;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Decides where each reader's time went, from the samples of all nodes. A pure function: it has no
 * clock and asks nobody. docs/operate/diagnose.md states the thresholds.
 */
final class Verdicts {
  // A fast reader gets this rate, and needs this time for each read of a block on top.
  private static final long FAST_BYTES_PER_SECOND = 200 << 20;
  private static final long FAST_READ_MILLIS = 2;

  /** A smaller loss is too few samples to blame anything. */
  static final long MIN_LOST_MILLIS = 500;

  /** A bucket that takes this long for a block or an open is slow. A healthy one takes a fifth. */
  private static final long SLOW_BUCKET_MILLIS = 1_000;

  /** A reader that asks for nothing for longer has stopped reading. */
  private static final int MAX_PAUSE_TICKS = 50;

  /** A reader that asks for less in a window, and takes it at once, only polls. */
  private static final long IDLE_BYTES = 1 << 20;

  /** A reader that waits for its mount for this share of the time reads, whatever nodes see. */
  static final double BUSY_MOUNT = 0.5;

  /** A read causes a fill, and a fill a peek. */
  private static final int MAX_HOPS = 2;

  /**
   * A wait in one tick.
   *
   * @param readMillis 0 when unknown
   */
  private record Seen(Wait what, long readMillis) {}

  /** A wait and the part of a tick that it gets. */
  private record Charge(Seen seen, double ticks) {}

  private final Map<String, Stats> byNode;

  /** A node that gives no answer now may have been well when older reads ran. */
  private final boolean isRecent;

  // The outer key is the reader, and the inner key is the node that saw it.
  private final Map<String, Map<String, SampledReader>> clients = new TreeMap<>();
  private final Map<String, Map<String, SampledReader>> members = new HashMap<>();

  private final Map<String, List<SampledMount>> mounts = new HashMap<>();

  private Verdicts(Map<String, Stats> byNode, long ageMillis) {
    this.isRecent = ageMillis < Window.MILLIS;
    this.byNode = byNode;
    byNode.forEach((node, stats) -> {
      for (SampledReader reader : stats.getReads().getReadersList()) {
        var readers = reader.getIsMember() ? members : clients;
        readers.computeIfAbsent(reader.getClient(), _ -> new TreeMap<>()).put(node, reader);
      }
      for (SampledMount mount : stats.getReads().getMountsList()) {
        mounts.computeIfAbsent(mount.getClient(), _ -> new ArrayList<>()).add(mount);
        // A mount does not say which of its paths it waited for.
        if (mount.getIsCovered() && !busyTicks(List.of(mount)).isEmpty()) {
          clients.computeIfAbsent(mount.getClient(), _ -> new TreeMap<>());
        }
      }
    });
  }

  /**
   * Returns one verdict for each reader, ordered by the time that it lost. Readers that set their
   * own pace come after those that are held up.
   *
   * @param byNode the answers of the nodes that answered
   * @param ageMillis how long ago the reads ended
   */
  static List<ReaderVerdict> of(Map<String, Stats> byNode, long ageMillis) {
    Verdicts verdicts = new Verdicts(byNode, ageMillis);
    var order =
        Comparator.comparing(Verdicts::isHeldUp).thenComparingLong(ReaderVerdict::getLostMillis);
    return verdicts.clients.entrySet().stream()
        .map(client -> verdicts.judge(client.getKey(), client.getValue()))
        .sorted(order.reversed())
        .toList();
  }

  private ReaderVerdict judge(String client, Map<String, SampledReader> atNodes) {
    List<SampledMount> own = mounts.getOrDefault(client, List.of());
    Collection<SampledReader> parts = atNodes.values();
    long bytes = parts.stream().mapToLong(SampledReader::getBytes).sum();
    long bucketBytes = parts.stream().mapToLong(SampledReader::getBucketBytes).sum();
    long reads = parts.stream().mapToLong(SampledReader::getBlockReads).sum();
    BitSet ticks = readingTicks(atNodes);
    ticks.or(busyTicks(own));
    List<TimeShare> shares = shares(atNodes, own, ticks, bucketBytes > bytes / 2);
    // The waits for a mount have several causes, and each may be smaller than the reader's own
    // time.
    boolean mostlyWaits = !own.isEmpty() && percentOf(ReadCause.SLOW_READER, shares) < 50;
    ReadCause cause =
        largestCause(
            shares.stream()
                .filter(share -> !mostlyWaits || share.getCause() != ReadCause.SLOW_READER)
                .toList());

    long millis = ticks.cardinality() * Window.TICK_MILLIS;
    long lost = millis - bytes * 1_000 / FAST_BYTES_PER_SECOND - reads * FAST_READ_MILLIS;
    if (cause == ReadCause.NOT_WARM) { // A warm-up saves this time, however fast the bucket is.
      lost = Math.max(lost, Math.round(millis * percentOf(cause, shares) / 100));
    }
    if (cause == ReadCause.SLOW_READER && bytes < IDLE_BYTES && !leftBytesInSocket(parts)) {
      lost = 0;
    }

    return ReaderVerdict.newBuilder()
        .setClient(client)
        .setPath(parts.isEmpty() ? own.getFirst().getPath() : parts.iterator().next().getPath())
        .setCause(lost < MIN_LOST_MILLIS ? ReadCause.NOT_SLOW : cause)
        .setBytes(bytes)
        .setBucketBytes(bucketBytes)
        .setMillis(millis)
        .setLostMillis(Math.max(0, lost))
        .addAllShares(shares)
        .build();
  }

  private static boolean leftBytesInSocket(Collection<SampledReader> parts) {
    return parts.stream()
        .flatMap(part -> part.getWaitsList().stream())
        .anyMatch(wait -> wait.getCause() == ReadCause.SLOW_READER);
  }

  static boolean isHeldUp(ReaderVerdict reader) {
    return reader.getCause() != ReadCause.SLOW_READER && reader.getCause() != ReadCause.NOT_SLOW;
  }

  /** Returns the ticks in which a reader had requests, and the short pauses between them. */
  private BitSet readingTicks(Map<String, SampledReader> atNodes) {
    BitSet active = new BitSet();
    atNodes.values().forEach(part -> active.or(Window.bits(part.getActiveTicks())));
    BitSet reading = new BitSet();
    for (int tick = Math.max(0, active.nextSetBit(0)); tick < active.length(); tick++) {
      int pause = active.nextSetBit(tick) - active.previousSetBit(tick);
      reading.set(tick, pause <= MAX_PAUSE_TICKS || !stalls(atNodes, tick).isEmpty());
    }
    return reading;
  }

  private static BitSet busyTicks(List<SampledMount> mounts) {
    BitSet busy = new BitSet();
    for (SampledMount mount : mounts) {
      for (int tick = 0; tick < mount.getNamesCount(); tick++) {
        if (mount.getNames(tick) + mount.getBytes(tick) >= BUSY_MOUNT) {
          busy.set(tick);
        }
      }
    }
    return busy;
  }

  /** Divides each tick equally among its waits. */
  private List<TimeShare> shares(
      Map<String, SampledReader> atNodes, List<SampledMount> own, BitSet ticks, boolean isCold) {
    Multimap<Wait, Charge> charges = MultimapBuilder.linkedHashKeys().arrayListValues().build();
    for (int tick : ticks.stream().toArray()) {
      List<Seen> waits = waitsAt(atNodes, tick);
      for (Seen seen : waits) {
        // The open of a cold object fetches its first block.
        boolean isFetch =
            seen.what.cause() == ReadCause.SLOW_OPENS
                && (isCold || seen.readMillis >= SLOW_BUCKET_MILLIS);
        charges.put(isFetch ? Wait.BUCKET : seen.what, new Charge(seen, 1.0 / waits.size()));
      }
    }
    chargeMounts(own, ticks, isCold, charges);
    return charges.asMap().entrySet().stream()
        .map(one -> share(one.getKey(), one.getValue(), ticks.cardinality()))
        .sorted(Comparator.comparingDouble(TimeShare::getPercent).reversed())
        .toList();
  }

  /**
   * Takes from the reader's own time what it waited for its mounts, as far as the waits that nodes
   * saw do not explain that.
   */
  private static void chargeMounts(
      List<SampledMount> own, BitSet ticks, boolean isCold, Multimap<Wait, Charge> charges) {
    double names = 0;
    double bytes = 0;
    double waited = 0;
    for (int tick : ticks.stream().toArray()) {
      double all = 0;
      for (SampledMount mount : own) {
        names += mount.getNames(tick);
        bytes += mount.getBytes(tick);
        all += mount.getNames(tick) + mount.getBytes(tick);
      }
      waited += Math.min(1, all);
    }
    double unexplained = charges.get(Wait.READER).stream().mapToDouble(Charge::ticks).sum();
    double idle = ticks.cardinality() - waited;
    if (waited > 0 && unexplained > idle) {
      double scale = (unexplained - idle) / (names + bytes);
      charges.removeAll(Wait.READER);
      charge(Wait.READER, idle, charges);
      charge(isCold ? Wait.BUCKET : Wait.MOUNT_NAMES, names * scale, charges);
      charge(Wait.MOUNT_BYTES, bytes * scale, charges);
    }
  }

  private static void charge(Wait wait, double ticks, Multimap<Wait, Charge> charges) {
    if (ticks > 0) {
      charges.put(wait, new Charge(new Seen(wait, 0), ticks));
    }
  }

  private static TimeShare share(Wait wait, Collection<Charge> charges, int allTicks) {
    double ticks = charges.stream().mapToDouble(Charge::ticks).sum();
    double readMillis =
        charges.stream()
            .mapToLong(charge -> charge.seen.readMillis)
            .filter(millis -> millis > 0)
            .average()
            .orElse(0);
    boolean isSlowBucket = wait.equals(Wait.BUCKET) && readMillis >= SLOW_BUCKET_MILLIS;
    return TimeShare.newBuilder()
        .setCause(isSlowBucket ? ReadCause.SLOW_BUCKET : wait.cause())
        .setNode(wait.node())
        .setDetail(wait.detail())
        .setPercent(Math.round(1_000 * ticks / allTicks) / 10.0)
        .setReadMillis(Math.round(readMillis))
        .build();
  }

  /**
   * A reader that waits for no node is busy itself, unless a node stood still and could not look.
   */
  private List<Seen> waitsAt(Map<String, SampledReader> atNodes, int tick) {
    List<Seen> waits = new ArrayList<>();
    atNodes.forEach((node, reader) -> waits.addAll(follow(node, reader, tick, 0)));
    if (waits.isEmpty()) {
      waits.addAll(stalls(atNodes, tick));
    }
    return waits.isEmpty() ? List.of(new Seen(Wait.READER, 0)) : waits;
  }

  /** Returns a wait for each stalled node that the reader has used, or has probably used. */
  private List<Seen> stalls(Map<String, SampledReader> atNodes, int tick) {
    Set<String> nodes = new TreeSet<>(atNodes.keySet());
    if (atNodes.size() > 1) { // Such a reader probably asks the nodes that it waited for, too.
      atNodes
          .values()
          .forEach(part -> part.getWaitsList().forEach(wait -> nodes.add(wait.getNode())));
      nodes.remove("");
    }
    return nodes.stream()
        .filter(node -> isStalled(node, tick))
        .map(node -> new Seen(Wait.forNode(node), 0))
        .toList();
  }

  /** Returns a reader's waits at a node. A wait for a peer becomes what that peer waited for. */
  private List<Seen> follow(String node, SampledReader reader, int tick, int hops) {
    List<Seen> waits = new ArrayList<>();
    for (SampledWait wait : reader.getWaitsList()) {
      // A member that takes no bytes is held up by one of its readers, which may be another one.
      boolean isOfAnother = reader.getIsMember() && wait.getCause() == ReadCause.SLOW_READER;
      if (!Window.has(wait.getTicks(), tick) || isOfAnother) {
        continue;
      }
      SampledReader atPeer = members.getOrDefault(node, Map.of()).get(wait.getNode());
      List<Seen> deeper =
          wait.getCause() == ReadCause.SLOW_NODE && atPeer != null && hops < MAX_HOPS
              ? follow(wait.getNode(), atPeer, tick, hops + 1)
              : List.of();
      waits.addAll(
          deeper.isEmpty()
              ? List.of(new Seen(blamed(wait, atPeer, tick), wait.getReadMillis()))
              : deeper);
    }
    return waits;
  }

  /** Corrects a wait by the state of the node that it names. */
  private Wait blamed(SampledWait wait, @Nullable SampledReader atPeer, int tick) {
    String node = wait.getNode();
    if (wait.getCause() == ReadCause.SLOW_NODE && wait.getDetail().equals(Wait.DETOUR)) {
      // The owner was bypassed, so the cause is whatever held it up before.
      List<SampledWait> before = atPeer == null ? List.of() : atPeer.getWaitsList();
      SampledWait longest =
          before.stream()
              .max(Comparator.comparingInt(one -> Window.bits(one.getTicks()).cardinality()))
              .orElse(wait);
      boolean isExplained =
          longest.getCause() == ReadCause.SLOW_DISK || longest.getCause() == ReadCause.SLOW_LINK;
      return blamed(isExplained ? longest : wait.toBuilder().clearDetail().build(), null, tick);
    }
    if (wait.getCause() == ReadCause.SLOW_OPENS && isStalled(node, tick)) {
      return Wait.forNode(node);
    }
    if (wait.getCause() == ReadCause.SLOW_NODE && hasUnreadableDisk(node)) {
      return new Wait(ReadCause.SLOW_DISK, node, "");
    }
    return new Wait(wait.getCause(), node, wait.getDetail());
  }

  private boolean isStalled(String node, int tick) {
    Stats stats = byNode.get(node);
    return stats == null ? isRecent : Window.has(stats.getReads().getStalledTicks(), tick);
  }

  private boolean hasUnreadableDisk(String node) {
    return byNode.getOrDefault(node, Stats.getDefaultInstance()).getProblemsList().stream()
        .map(Problem::getCode)
        .anyMatch(code -> code.equals("disk_suspect") || code.equals("disk_down"));
  }

  private static ReadCause largestCause(List<TimeShare> shares) {
    return shares.stream()
        .map(TimeShare::getCause)
        .distinct()
        .max(Comparator.comparingDouble(cause -> percentOf(cause, shares)))
        .orElse(ReadCause.NOT_SLOW);
  }

  /** Returns the part of a reader's time that one cause took, at all nodes together. */
  static double percentOf(ReadCause cause, List<TimeShare> shares) {
    return shares.stream()
        .filter(share -> share.getCause() == cause)
        .mapToDouble(TimeShare::getPercent)
        .sum();
  }
}
