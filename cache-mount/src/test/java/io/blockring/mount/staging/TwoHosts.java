package io.blockring.mount.staging;

import static io.blockring.mount.staging.FakeBucket.VOLUME;
import static io.blockring.mount.staging.Host.assertFails;
import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.read.OpenObject;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.mount.staging.Commits.Move;
import io.blockring.mount.staging.FakeBucket.Fault;
import io.blockring.mount.staging.Host.Handle;
import io.blockring.mount.staging.Host.Mode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Two mounts of one bucket. After each test, the staging disk must have what its daemon knows. */
@Timeout(300)
abstract class TwoHosts {
  static final String KEY = "run/file";

  final FakeBucket bucket = new FakeBucket();
  @TempDir Path folder;
  Host here;
  Host there;

  @BeforeEach
  void mount() throws IOException {
    here = new Host(folder.resolve("here"), bucket);
    there = new Host(folder.resolve("there"), bucket);
  }

  @AfterEach
  void unmount() throws IOException {
    try (Host _ = here;
        Host _ = there) {
      here.assertStatesAreKept();
    }
  }

  /** Gives a key an object of another writer. */
  void put(String key, String text) {
    bucket.objects.put(
        key, new FakeBucket.Stored(text, "\"" + bucket.puts.incrementAndGet() + "\"", "", ""));
  }

  Handle open(Mode mode) throws ErrnoException {
    return here.open(1, KEY, mode);
  }

  StagedFile failedSave(Fault fault, String key) throws ErrnoException {
    bucket.fault = fault;
    Handle handle = here.open(1, key, Mode.TRUNCATE).write("failed");
    assertThat(handle.close()).isNotZero();
    bucket.fault = Fault.NONE;
    return handle.file();
  }

  /** Lets a write of user 1 meet a full disk. */
  void failWrite(Handle handle) {
    here.directory.shares.count(1, 1, 1L << 60);
    assertFails(Errno.ENOSPC, () -> handle.write("x"));
    here.directory.shares.count(1, -1, 1L << 60);
  }

  /** Returns the move of an object that is not staged. */
  Move move(String from, String to) throws ErrnoException {
    OpenObject object = Objects.requireNonNull(here.files.current(VOLUME, from));
    return new Move(here.files.unnamed(VOLUME, from, object.etag(), object.size()), to, "", false);
  }

  static long secondsAgo(int seconds) {
    return System.nanoTime() - TimeUnit.SECONDS.toNanos(seconds);
  }

  static void awaitParts(StagedFile file) {
    while (file.runningParts.get() != 0 && !Thread.currentThread().isInterrupted()) {
      Thread.yield();
    }
  }
}
