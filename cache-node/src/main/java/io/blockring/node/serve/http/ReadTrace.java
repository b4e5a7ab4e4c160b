package io.blockring.node.serve.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.TierName;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What one connection reads now, and what it has read since the last {@link #sample}. See ADR 0045.
 *
 * <p>A hit costs one small object and two looks at the clock. The lock belongs to one connection;
 * only the sampler shares it, ten times a second.
 */
public final class ReadTrace {
  /** The number of reads that are kept between two samples. Further reads are only counted. */
  static final int MAX_READS = 32;

  /**
   * Who reads.
   *
   * @param id an IP address, or the id of a member
   */
  public record Reader(String id, boolean isMember) {
    /** Writes an IPv6 address in its short form, and without the interface. */
    public static Reader at(InetAddress address) {
      return new Reader(NetUtil.toAddressString(address), false);
    }

    /** Spells an IP address as {@link #at} does. Any other text stays as it is. */
    public static String idOf(String address) {
      byte[] bytes = NetUtil.createByteArrayFromIpAddressString(address);
      return bytes == null ? address : NetUtil.bytesToIpAddress(bytes);
    }
  }

  /**
   * A look at a connection.
   *
   * @param begun reads of blocks that began since the last sample
   * @param weight how many reads each of those stands for, at least 1
   * @param last the step that runs now, or ran last
   * @param isWaiting whether that step ran at the moment of the look
   */
  public record Sample(
      Reader reader,
      List<Step> begun,
      double weight,
      Step last,
      boolean isWaiting,
      SendState socket) {}

  /** An open, or the part of a request that lies in one block. Any thread may look at a step. */
  public static final class Step {
    private static final int OPEN = -1;

    public final ObjectName name;

    /** Null for an open, and for an object without identity. */
    public final @Nullable Version version;

    public final int block;
    public final long begunMillis;

    /** The member that was last asked for the block, or empty. The sampler sets it. */
    public volatile String peer = "";

    private volatile long endedMillis;
    private volatile long bytes;
    private volatile @Nullable TierName tier;
    private volatile boolean wasQueued;

    private Step(ObjectName name, @Nullable Version version, int block, long begunMillis) {
      this.name = name;
      this.version = version;
      this.block = block;
      this.begunMillis = begunMillis;
    }

    public boolean isOpen() {
      return block == OPEN;
    }

    public boolean isRunning() {
      return endedMillis == 0;
    }

    /** Whether the block waits behind other blocks that the node sends. */
    public boolean isQueued() {
      return wasQueued && bytes == 0;
    }

    /** When the step ended, or the given time while it runs. */
    public long endMillis(long nowMillis) {
      return Math.max(begunMillis, isRunning() ? nowMillis : endedMillis);
    }

    public long bytes() {
      return bytes;
    }

    /** Null before the first byte. */
    public @Nullable TierName tier() {
      return tier;
    }
  }

  private final Supplier<SendState> socket;
  private final LongSupplier epochMillis;

  /** Only the sampler uses this field. */
  private SendState lastState = SendState.CLEAR;

  @GuardedBy("this")
  private final List<Step> begun = new ArrayList<>();

  @GuardedBy("this")
  private int begunCount;

  @GuardedBy("this")
  private Reader reader;

  @GuardedBy("this")
  private @Nullable Step step;

  @GuardedBy("this")
  private boolean hasSent;

  @GuardedBy("this")
  private long position;

  @GuardedBy("this")
  private long end;

  public ReadTrace(InetAddress client, Supplier<SendState> socket, LongSupplier epochMillis) {
    this.reader = Reader.at(client);
    this.socket = socket;
    this.epochMillis = epochMillis;
  }

  /** The connection belongs to another node. */
  public synchronized void belongsTo(String member) {
    if (!reader.isMember()) {
      reader = new Reader(member, true);
    }
  }

  /** The request waits for the current version of an object. */
  public synchronized void opens(ObjectName name) {
    if (step == null || !step.isRunning()) {
      step = new Step(name, null, Step.OPEN, epochMillis.getAsLong());
    }
  }

  /**
   * The request waits for these bytes of an object. A second attempt continues the first one.
   *
   * @param version null for an object without identity
   */
  public synchronized void reads(
      ObjectName name, @Nullable Version version, long offset, long length) {
    if (step == null
        || !step.isRunning()
        || step.isOpen()
        || !Objects.equals(step.version, version)) {
      position = offset;
      end = offset + length;
      begin(name, version);
    }
  }

  @GuardedBy("this")
  private void begin(ObjectName name, @Nullable Version version) {
    ended();
    step = new Step(name, version, blockOf(version), epochMillis.getAsLong());
    if (begun.size() < MAX_READS) {
      begun.add(step);
    }
    begunCount++;
  }

  @GuardedBy("this")
  private int blockOf(@Nullable Version version) {
    return version == null ? 0 : (int) (position / version.blockBytes());
  }

  /** See {@link Step#isQueued}. */
  public synchronized void queued() {
    if (step != null) {
      step.wasQueued = true;
    }
  }

  /** The next bytes are on their way to the reader. They lie in one block. */
  public synchronized void sent(long bytes, TierName tier) {
    if (step == null || !step.isRunning()) {
      return;
    }
    long total = step.bytes + bytes;
    step.tier = tier;
    step.bytes = total;
    hasSent = true;
    position += bytes;
    if (position < end && blockOf(step.version) != step.block) {
      begin(step.name, step.version);
    }
  }

  /** The request is over, however it ended. */
  public synchronized void ended() {
    if (step != null && step.isRunning()) {
      step.endedMillis = epochMillis.getAsLong();
    }
  }

  /**
   * Only one thread may call this. Returns null, without a system call, while the connection is
   * idle.
   */
  public @Nullable Sample sample() {
    Reader who;
    List<Step> reads;
    double weight;
    Step last;
    boolean isWaiting;
    synchronized (this) {
      boolean isQuiet = !hasSent && begun.isEmpty() && lastState == SendState.CLEAR;
      if (step == null || (isQuiet && !step.isRunning())) {
        return null;
      }
      who = reader;
      reads = List.copyOf(begun);
      weight = Math.max(1, (double) begunCount / MAX_READS);
      last = step;
      isWaiting = step.isRunning();
      begun.clear();
      begunCount = 0;
      hasSent = false;
    }
    lastState = socket.get();
    return new Sample(who, reads, weight, last, isWaiting, lastState);
  }
}
