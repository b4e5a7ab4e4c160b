package io.blockring.origin.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.Identity;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A disk that hangs, and ignores interrupts. */
@Timeout(20)
class FileSystemOriginTest {
  private record Found(Identity identity, long size, long modifiedMillis)
      implements FileSystemOrigin.File {}

  @SuppressWarnings("unchecked") // These tests do not let the origin find a file.
  private final FileSystemOrigin<Found> threads =
      (FileSystemOrigin<Found>)
          Origins.open(
              OriginSettings.at("file:///disk", "", Map.of())
                  .withLimits(OriginLimits.DEFAULT.withMaxConcurrentRequests(1)),
              new OriginCounters());

  private final Semaphore disk = new Semaphore(0);
  private final CountDownLatch reading = new CountDownLatch(1);
  private final CountDownLatch closed = new CountDownLatch(1);

  @AfterEach
  void close() {
    disk.release();
    threads.close();
  }

  @Test
  void a_file_that_opens_after_its_caller_has_left_is_closed() throws Exception {
    Thread caller = Thread.currentThread();
    Callable<Download<?>> late =
        () -> {
          caller.interrupt();
          disk.acquireUninterruptibly();
          return open();
        };
    assertThatThrownBy(() -> threads.run(late)).isInstanceOf(InterruptedException.class);

    disk.release();
    closed.await();
  }

  @Test
  void a_late_read_leaves_the_callers_buffer_alone() throws Exception {
    ByteBuffer target = ByteBuffer.allocate(1);
    abandonRead(target);

    disk.release();
    assertThat(threads.run(() -> target.get(0))).isZero();
    closed.await();
  }

  @Test
  void a_disk_that_hangs_gets_no_further_thread() throws Exception {
    for (int i = 0; i < 3; i++) {
      abandonRead(ByteBuffer.allocate(1));
    }

    assertThatThrownBy(() -> threads.run(() -> 1)).hasMessageContaining("threads hang");
  }

  @Test
  void pieces_grow_with_the_callers_room_up_to_a_mebibyte() throws Exception {
    List<Integer> kibibytes = new CopyOnWriteArrayList<>();
    FileSystemOrigin.ChunkReader reader =
        (_, count) -> {
          disk.acquire();
          kibibytes.add(count >> 10);
          return ByteBuffer.allocate(count);
        };
    Found file = new Found(new Identity(Identity.Kind.FILE, "1"), 9 << 20, 0);
    ByteBuffer block = ByteBuffer.allocate(4 << 20);
    try (Download<?> download =
        threads.download(file, new Range("file", 4 << 20, 4 << 20), () -> {}, reader)) {
      assertThat(download.source().read(block.limit(1), true, 0)).isZero();
      disk.release(5);
      block.clear(); // The late piece meets a larger room than it was made for.
      while (block.hasRemaining()) {
        download.source().read(block, true, Long.MAX_VALUE);
      }
    }
    assertThat(kibibytes).containsExactly(256, 1024, 1024, 1024, 768);
  }

  private void abandonRead(ByteBuffer target) throws Exception {
    try (Download<?> file = open()) {
      assertThat(file.source().read(target, true, 0)).isZero();
      reading.await();
    }
  }

  private Download<?> open() {
    FileSystemOrigin.ChunkReader reader =
        (_, _) -> {
          reading.countDown();
          disk.acquireUninterruptibly();
          return ByteBuffer.wrap(new byte[] {1});
        };
    Found file = new Found(new Identity(Identity.Kind.FILE, "1"), 1, 0);
    return threads.download(file, new Range("file", 0, 1), closed::countDown, reader);
  }
}
