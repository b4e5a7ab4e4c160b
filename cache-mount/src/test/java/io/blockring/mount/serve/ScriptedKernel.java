package io.blockring.mount.serve;

import io.blockring.client.read.ReadAhead;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.KernelChannel;
import io.blockring.mount.kernel.Ownership;
import io.blockring.mount.tree.InodeTable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/** A kernel that asks what a test makes it ask, of a file system over a {@link FakeCluster}. */
final class ScriptedKernel implements KernelChannel {
  static final int PROCESS = 4_711;

  private static final FuseRequest END =
      new FuseRequest.StatFs(new FuseRequest.Header(0, 0, 0, 0, 0, 0));
  private static final long TIMEOUT_SECONDS = 20;

  /**
   * @param errno 0 when there are bytes
   */
  record Answer(int errno, ByteBuffer bytes, Thread by) {
    long inode() {
      return bytes.getLong(0);
    }

    long handle() {
      return bytes.getLong(0);
    }
  }

  private final BlockingQueue<FuseRequest> requests = new ArrayBlockingQueue<>(1_000);
  private final ConcurrentHashMap<Long, BlockingQueue<Answer>> replies = new ConcurrentHashMap<>();
  private final AtomicLong unique = new AtomicLong(1);
  private final KernelSession session;

  ScriptedKernel(FakeCluster cluster, Duration deadline, IntPredicate isDying) {
    this(cluster, deadline, isDying, null, null, 1, null);
  }

  /** Several threads take its requests, so these have no order. */
  static ScriptedKernel withChannels(FakeCluster cluster, int channels) {
    return new ScriptedKernel(
        cluster,
        Duration.ofSeconds(3 * TIMEOUT_SECONDS),
        process -> false,
        null,
        null,
        channels,
        null);
  }

  static ScriptedKernel withFileCache(FakeCluster cluster, BackingFiles backing) {
    return new ScriptedKernel(
        cluster, Duration.ofSeconds(TIMEOUT_SECONDS), _ -> false, null, null, 1, backing);
  }

  static ScriptedKernel with(
      FakeCluster cluster, @Nullable Duration freshness, @Nullable Path state) {
    return new ScriptedKernel(
        cluster,
        Duration.ofSeconds(3 * TIMEOUT_SECONDS),
        process -> false,
        freshness,
        state,
        1,
        null);
  }

  private ScriptedKernel(
      FakeCluster cluster,
      Duration deadline,
      IntPredicate isDying,
      @Nullable Duration freshness,
      @Nullable Path state,
      int channels,
      @Nullable BackingFiles backing) {
    FileSystem.Options settings =
        new FileSystem.Options(
            "models", "", deadline, freshness, 64L << 20, new Ownership(0, 0, 0444), "0:1", state);
    FileSystem files =
        new FileSystem(
            cluster,
            cluster,
            new ReadAhead(cluster, 32),
            settings,
            backing,
            null,
            cluster.nanos::get);
    this.session = KernelSession.start(files, Collections.nCopies(channels, this), isDying);
  }

  ScriptedKernel(FakeCluster cluster) {
    this(cluster, Duration.ofSeconds(TIMEOUT_SECONDS), process -> false);
  }

  FuseRequest.Header header(long inode) {
    return header(inode, 0);
  }

  FuseRequest.Header header(long inode, int uid) {
    return new FuseRequest.Header(0, unique.addAndGet(2), inode, PROCESS, uid, 0);
  }

  /** Asks without waiting. */
  void send(FuseRequest request) {
    replies.put(request.header().unique(), new ArrayBlockingQueue<>(1));
    requests.add(request);
  }

  Answer await(FuseRequest request) throws InterruptedException {
    Answer answer =
        Objects.requireNonNull(replies.get(request.header().unique()))
            .poll(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    if (answer == null) {
      throw new IllegalStateException("no answer to " + request);
    }
    return answer;
  }

  Answer ask(FuseRequest request) throws InterruptedException {
    send(request);
    return await(request);
  }

  Answer lookUp(long parent, String name) throws InterruptedException {
    return ask(new FuseRequest.Lookup(header(parent), name));
  }

  /** Returns the inode of a path; 0 when its last name is missing. */
  long find(String path) throws InterruptedException {
    long inode = InodeTable.ROOT;
    for (String name : path.split("/", -1)) {
      inode = lookUp(inode, name).inode();
    }
    return inode;
  }

  /** Reads a directory to its end, and returns the first error; 0 when there is none. */
  int list(long inode) throws InterruptedException {
    long handle = ask(new FuseRequest.OpenDirectory(header(inode))).handle();
    return ask(new FuseRequest.ReadDirectory(header(inode), handle, 1_000_000, 4_096, false))
        .errno();
  }

  /** Returns the names of an open directory from a cookie on. */
  List<String> names(long inode, long handle, long cookie, boolean isWithEntries)
      throws InterruptedException {
    List<String> names = new ArrayList<>();
    while (true) {
      ByteBuffer bytes =
          ask(new FuseRequest.ReadDirectory(header(inode), handle, cookie, 4_096, isWithEntries))
              .bytes();
      if (!bytes.hasRemaining()) {
        return names;
      }
      int at = 0;
      while (at < bytes.limit()) {
        int entry = at + (isWithEntries ? 128 : 0);
        byte[] name = new byte[bytes.getInt(entry + 16)];
        bytes.get(entry + 24, name);
        names.add(new String(name, StandardCharsets.UTF_8));
        cookie = bytes.getLong(entry + 8);
        at = entry + (24 + name.length + 7) / 8 * 8;
      }
    }
  }

  Answer open(long inode) throws InterruptedException {
    return ask(new FuseRequest.Open(header(inode), 0, false));
  }

  Answer read(long handle, long offset, int size) throws InterruptedException {
    return ask(new FuseRequest.Read(header(0), handle, offset, size, false));
  }

  @Override
  public @Nullable FuseRequest receive() throws IOException {
    try {
      FuseRequest request = requests.take();
      if (request.equals(END)) {
        requests.add(END); // The other channels end too.
        return null;
      }
      return request;
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  @Override
  public boolean reply(long to, int errno, ByteBuffer... pieces) {
    int length = 0;
    for (ByteBuffer piece : pieces) {
      length += piece.remaining();
    }
    ByteBuffer all = ByteBuffer.allocate(length).order(ByteOrder.nativeOrder());
    for (ByteBuffer piece : pieces) {
      all.put(piece.duplicate());
    }
    return give(to, new Answer(errno, all.flip(), Thread.currentThread()));
  }

  private boolean give(long to, Answer answer) {
    BlockingQueue<Answer> waiting = replies.get(to);
    return waiting != null && waiting.offer(answer);
  }

  void end() throws InterruptedException {
    requests.add(END);
    session.awaitEnd();
  }

  static boolean isNothing(Answer lookup) {
    return lookup.errno() == Errno.ENOENT || lookup.inode() == 0;
  }
}
