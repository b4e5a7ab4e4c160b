package io.blockring.store.disk;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.LongStream;

/**
 * The running calls to a disk, and a clock that advances only while they wait for the device. A
 * wall clock would blame the disk for a busy processor, a garbage collection or a stopped process.
 * Safe for many threads.
 */
public final class DeviceCalls {
  private static final ThreadLocal<Path> STAT_FILE = ThreadLocal.withInitial(DeviceCalls::statFile);

  private record Call(Path statFile, long beganNanos) {}

  private final ConcurrentMap<Thread, Call> calls = new ConcurrentHashMap<>();
  private final AtomicLong waitedNanos = new AtomicLong();

  /** Notes that the current thread starts a call, or got an answer and starts the next one. */
  public void begins() {
    calls.put(Thread.currentThread(), new Call(STAT_FILE.get(), waitedNanos()));
  }

  public void ends() {
    calls.remove(Thread.currentThread());
  }

  /** The device clock. */
  public long waitedNanos() {
    return waitedNanos.get();
  }

  public void advance(Duration waited) {
    waitedNanos.addAndGet(waited.toNanos());
  }

  /**
   * Whether a call is in disk sleep (state D) and no call is runnable (state R). Waiting for a lock
   * of the kernel is state D too, and a runnable call may hold that lock. Touches no disk.
   */
  public boolean isWaitingForDevice() {
    boolean isWaiting = false;
    for (Call call : calls.values()) {
      char state = state(call.statFile);
      if (state == 'R') {
        return false;
      }
      isWaiting |= state == 'D';
    }
    return isWaiting;
  }

  /** The wait of the newest call; zero without calls. A busy disk answers some, a hung one none. */
  public Duration standstill() {
    return calls.isEmpty() ? Duration.ZERO : Duration.ofNanos(waits().min().orElse(0));
  }

  /** The wait of the oldest call; zero without calls. */
  public Duration longest() {
    return calls.isEmpty() ? Duration.ZERO : Duration.ofNanos(waits().max().orElse(0));
  }

  private LongStream waits() {
    return calls.values().stream().mapToLong(call -> waitedNanos() - call.beganNanos);
  }

  /** The state follows the thread's number and its name, which together have at most 26 bytes. */
  private static char state(Path statFile) {
    try (var in = Files.newInputStream(statFile)) {
      String stat = new String(in.readNBytes(32), StandardCharsets.ISO_8859_1);
      return stat.charAt(stat.lastIndexOf(')') + 2);
    } catch (IOException e) {
      return 'D'; // Without /proc all of a call's time counts, so that a hung disk is still found.
    }
  }

  private static Path statFile() {
    Path link = Path.of("/proc/thread-self/stat");
    try {
      return link.toRealPath();
    } catch (IOException e) {
      return link;
    }
  }
}
