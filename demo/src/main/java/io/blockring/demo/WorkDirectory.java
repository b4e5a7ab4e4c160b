package io.blockring.demo;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;

/** The directory of one run and what runs in it. Both go at the run's end, or at Ctrl-C. */
final class WorkDirectory implements AutoCloseable {
  final Path path;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  /**
   * @param bytes that will be written there, so that a full disk is reported now and not halfway
   */
  WorkDirectory(Path parent, long bytes) throws IOException {
    Files.createDirectories(parent);
    long free = Files.getFileStore(parent).getUsableSpace();
    if (free < bytes) {
      throw new IOException(
          "%s has %d MiB free, the demo needs %d MiB; name another place with --work"
              .formatted(parent.toAbsolutePath(), free >> 20, bytes >> 20));
    }
    path = Files.createTempDirectory(parent.toAbsolutePath(), "demo-");
    resources.push(() -> Programs.run("rm", "-rf", path.toString()));
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "demo-cleanup"));
  }

  /** Takes charge of a resource. Closes it at once and throws if the run has been stopped. */
  synchronized <T extends AutoCloseable> T add(T resource) {
    boolean isClosed = isClosed();
    resources.push(resource);
    if (isClosed) {
      close();
      throw new IllegalStateException("the demo was stopped");
    }
    return resource;
  }

  synchronized boolean isClosed() {
    return resources.isEmpty();
  }

  @Override
  public synchronized void close() {
    while (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } catch (Exception e) {
        System.err.println("cachectl demo: could not clean up: " + e.getMessage());
      }
    }
  }
}
