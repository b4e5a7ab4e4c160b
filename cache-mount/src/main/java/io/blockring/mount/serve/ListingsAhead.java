package io.blockring.mount.serve;

import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Folders;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/**
 * Has the metadata cache list what programs will need soon. The answers are not kept here. Safe for
 * many threads.
 */
final class ListingsAhead {
  static final int MAX_RUNNING = 8;

  private final Folders folders;
  private final Duration deadline;
  private final Semaphore running = new Semaphore(MAX_RUNNING);

  ListingsAhead(Folders folders, Duration deadline) {
    this.folders = folders;
    this.deadline = deadline;
  }

  /** Starts a listing, unless many are running or its answer would be too old at once. */
  void start(VolumeInfo volume, String folder, String startAfter) {
    if (volume.freshness().isPositive() && running.tryAcquire()) {
      Thread.ofVirtual().name("list-ahead").start(() -> list(volume, folder, startAfter));
    }
  }

  private void list(VolumeInfo volume, String folder, String startAfter) {
    try {
      folders.listFolder(
          volume, folder, startAfter, ReadScope.of(TrafficClass.READ_AHEAD, deadline));
    } catch (ReadException e) {
      // A program that needs these names asks again, and gets the error.
    } finally {
      running.release();
    }
  }
}
