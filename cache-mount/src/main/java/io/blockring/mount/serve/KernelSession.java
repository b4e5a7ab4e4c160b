package io.blockring.mount.serve;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockring.client.flow.HostShare;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.read.ReadScope;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.kernel.FuseRequest;
import io.blockring.mount.kernel.KernelChannel;
import io.blockring.mount.kernel.Replies;
import io.blockring.mount.staging.Patience;
import io.blockring.wire.v1.User;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes requests from the kernel until the directory is unmounted. Each channel has a platform
 * thread, which takes requests and answers those that cannot block. Half of these threads may also
 * wait in a request. Other requests get virtual threads. A bounded number of requests work at once.
 */
public final class KernelSession {
  private static final Logger log = LoggerFactory.getLogger(KernelSession.class);

  /** A lone user gets 7/8 of these, which is 512 on a small host. */
  private static final int MAX_CONCURRENT = HostShare.scale(586, HostShare.current().processors());

  private static final long LOOK_AGAIN_MILLIS = 100;
  private static final long LAST_CLOSE_MILLIS = 3_000;
  private static final long SIGKILL_BIT = 1L << 8;
  private static final long PF_SIGNALED = 0x400;

  private final FileSystem files;
  private final IntPredicate isDying;
  private final Permits permits = new Permits("mount-requests", MAX_CONCURRENT);
  private final Map<Long, PendingRequest> waiting = new ConcurrentHashMap<>();
  private final CompletableFuture<Boolean> ended = new CompletableFuture<>();
  private final MountWaits waits = new MountWaits(System::nanoTime);

  /**
   * So many channels may wait in a request themselves. A virtual thread costs up to three more
   * wake-ups, and hands each access to the staging disk to another thread.
   */
  private final Semaphore spareChannels = new Semaphore(0);

  private KernelSession(FileSystem files, IntPredicate isDying) {
    this.files = files;
    this.isDying = isDying;
  }

  /** Starts one thread for each channel. */
  public static KernelSession start(FileSystem files, List<? extends KernelChannel> channels) {
    return start(files, channels, KernelSession::isBeingKilled);
  }

  static KernelSession start(
      FileSystem files, List<? extends KernelChannel> channels, IntPredicate isDying) {
    KernelSession session = new KernelSession(files, isDying);
    session.spareChannels.release(channels.size() / 2);
    for (int i = 0; i < channels.size(); i++) {
      KernelChannel channel = channels.get(i);
      Thread.ofPlatform().name("kernel-" + i).daemon().start(() -> session.take(channel));
    }
    return session;
  }

  /**
   * Returns true when the file system is unmounted, and false when a channel has broken. A request
   * may then be lost, and only a new daemon gets it again.
   */
  public boolean awaitEnd() {
    return ended.join();
  }

  /** Returns the waits and the errors of this session's requests. */
  public MountWaits waits() {
    return waits;
  }

  private void take(KernelChannel channel) {
    try {
      FuseRequest request = channel.receive();
      while (request != null) {
        dispatch(new PendingRequest(files, channel, request));
        request = channel.receive();
      }
      ended.complete(true);
    } catch (IOException | RuntimeException | Error e) {
      log.error("a channel to the kernel broke; what waits on it gets no answer from here", e);
    } finally {
      ended.complete(false);
    }
  }

  private void dispatch(PendingRequest pending) {
    if (pending.request() instanceof FuseRequest.Interrupt interrupt) {
      interrupt(interrupt, pending);
    } else if (files.isQuick(pending.request())) {
      run(pending, true);
    } else {
      waits.began(pending.request());
      if (run(pending, false)) {
        waits.ended(pending.request());
        return;
      }
      long unique = pending.request().header().unique();
      waiting.put(unique, pending);
      if (pending.request() instanceof FuseRequest.Flush flush && files.isAboutStagedFile(flush)) {
        // A killed process closes its files as it exits, and the kernel sends no INTERRUPT then.
        Thread.startVirtualThread(() -> breakOff(pending, LAST_CLOSE_MILLIS));
      }
      if (files.suitsChannel(pending.request()) && spareChannels.tryAcquire()) {
        handleInTurn(pending);
        Thread.interrupted(); // An interrupt must not reach the next request.
        spareChannels.release();
      } else {
        pending.keepBytes();
        Thread.ofVirtual().name("request-" + unique).start(() -> handleInTurn(pending));
      }
    }
  }

  private void handleInTurn(PendingRequest pending) {
    Patience.beginCall(pending.call);
    // Some channels must go on, or a killed program could not leave. The kernel bounds the
    // waiting requests: one for each thread of a program, and its read-ahead.
    try (var _ = awaitTurn("user " + pending.request().header().userId())) {
      if (!pending.isAnswered()) {
        run(pending, true);
      }
    } catch (InterruptedException e) {
      pending.refuse(Errno.EINTR);
    } finally {
      waits.ended(pending.request());
      waiting.remove(pending.request().header().unique(), pending);
      Patience.endCall();
    }
  }

  /** A program cannot retry, so a full queue only delays its request. */
  private Permits.Permit awaitTurn(String user) throws InterruptedException {
    while (true) {
      try {
        return permits.acquire(new Permits.Holder(user, "this host"), 1, Duration.ofHours(1));
      } catch (TimeoutException e) {
        Thread.sleep(LOOK_AGAIN_MILLIS);
      }
    }
  }

  /** Returns whether the request has its answer. */
  private boolean run(PendingRequest pending, boolean mayBlock) {
    pending.mayBlock = mayBlock;
    try {
      files.handle(pending);
    } catch (ErrnoException | RuntimeException | Error e) {
      ErrnoException error = ErrnoException.of(e);
      if (!(e instanceof ErrnoException)) {
        log.error("{} failed here", pending.request(), e);
      } else if (error.isTrouble()) {
        log.warn("{}: {}", pending.request(), e.getMessage());
      }
      waits.failed(pending.request(), error);
      pending.refuse(error.errno());
    }
    return pending.isAnswered();
  }

  /** Handles INTERRUPT, which gets a reply only when the kernel should send it again. */
  private void interrupt(FuseRequest.Interrupt interrupt, PendingRequest itself) {
    if (files.interruptLocking(interrupt.target())) {
      return;
    }
    PendingRequest target = waiting.get(interrupt.target());
    if (target == null) {
      itself.refuse(Errno.EAGAIN);
      return;
    }
    Thread.ofVirtual().name("interrupt-" + interrupt.target()).start(() -> breakOff(target, 0));
  }

  /**
   * The kernel reports only the first signal, so this keeps checking whether a fatal one follows.
   */
  private void breakOff(PendingRequest target, long delayMillis) {
    try {
      Thread.sleep(delayMillis);
      while (!target.isAnswered()) {
        if (isDying.test(target.request().header().processId())) {
          target.breakOff();
        }
        Thread.sleep(LOOK_AGAIN_MILLIS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Whether a process is being killed. Only then may its read be broken off: a process that merely
   * got a signal does not expect EINTR from a file, and would die of SIGBUS in a memory map.
   */
  private static boolean isBeingKilled(int processId) {
    // If we cannot see the process, the request's own deadline ends it.
    // The process's flags follow its name. They show that it is dying of a signal such as SIGTERM.
    String[] stat =
        FileWrites.text(processId, "stat", "").replaceFirst(".*\\) ", "").split(" ", -1);
    if (stat.length > 20 && (Long.parseLong(stat[6]) & PF_SIGNALED) != 0) {
      return true;
    }
    return Stream.of("SigPnd:", "ShdPnd:")
        .map(field -> "0" + FileWrites.text(processId, "status", field))
        .anyMatch(signals -> (Long.parseUnsignedLong(signals, 16) & SIGKILL_BIT) != 0);
  }

  /** A request that waits for its reply. Only the first reply counts. */
  static final class PendingRequest {
    private final FileSystem files;
    private final KernelChannel channel;
    private volatile FuseRequest request;
    private final AtomicBoolean isAnswered = new AtomicBoolean();

    final Patience.Call call = new Patience.Call(System.nanoTime());

    @GuardedBy("this")
    private boolean isHeld;

    private List<Integer> moreGroups = List.of();

    /** The owner of the request's top-level folder, as {@link Permissions} has found it. */
    @Nullable FolderOwner folder;

    /** While this is false, a handler leaves the request unanswered rather than wait. */
    boolean mayBlock;

    PendingRequest(FileSystem files, KernelChannel channel, FuseRequest request) {
      this.files = files;
      this.channel = channel;
      this.request = request;
      call.isAwaited = !(request instanceof FuseRequest.Release);
    }

    FuseRequest request() {
      return request;
    }

    /** Returns a scope with the mount's whole timeout, for one step. */
    ReadScope scope() {
      return files.scope();
    }

    /** Returns the encoder that shows this caller the right owner. */
    Replies replies() {
      return files.replies.to(request, folder);
    }

    /** Returns who asks. */
    User user() {
      FuseRequest.Header header = request.header();
      return User.newBuilder()
          .setUid(header.userId())
          .addGroups(header.groupId())
          .addAllGroups(moreGroups)
          .build();
    }

    void addGroup(int gid) {
      moreGroups = Stream.concat(moreGroups.stream(), Stream.of(gid)).distinct().toList();
    }

    /** Lets this request outlast the channel's next one. */
    void keepBytes() {
      if (request instanceof FuseRequest.Write write) {
        request = write.copy();
      }
    }

    boolean isAnswered() {
      return isAnswered.get();
    }

    /** Returns whether the program still waits. If so, it waits for the handler, even if killed. */
    synchronized boolean hold() {
      isHeld = true;
      return !isAnswered();
    }

    synchronized void breakOff() {
      call.isKilled = true;
      if (!isHeld) {
        refuse(Errno.EINTR);
      }
    }

    /**
     * Sends the reply, unless there is one already.
     *
     * @return false when the answer reached nobody
     */
    boolean answer(ByteBuffer... pieces) {
      return reply(0, pieces);
    }

    /** Answers with an error, unless there is an answer already. */
    void refuse(int errno) {
      reply(errno);
    }

    private boolean reply(int errno, ByteBuffer... pieces) {
      call.isAwaited = false;
      try {
        return isAnswered.compareAndSet(false, true)
            && channel.reply(request.header().unique(), errno, pieces);
      } catch (IOException e) {
        log.error("no answer could be given to {}", request, e);
        return false;
      }
    }
  }
}
