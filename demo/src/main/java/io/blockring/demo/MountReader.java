package io.blockring.demo;

import io.blockring.client.read.TierName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads files in a directory that a {@code cachectl mount} process serves. For one thread. */
final class MountReader implements CheckedReads.Reader, AutoCloseable {
  private final ByteBuffer bytes = ByteBuffer.allocateDirect(CheckedReads.READ_BYTES);
  private final ProcessGuard guard = ProcessGuard.start();
  private final Path directory;
  private final Path log;
  private final Process process;
  private @Nullable FileChannel file;

  /** Starts the process and returns at once. */
  MountReader(Path work, LocalNode node, List<String> jvmFlags) throws IOException {
    directory = Files.createDirectory(work.resolve(Demo.VOLUME));
    log = work.resolve("mount.log");
    ProcessBuilder builder = new ProcessBuilder(Programs.ofJdk("java")).redirectErrorStream(true);
    List<String> command = builder.command();
    command.addAll(jvmFlags);
    command.addAll(List.of("-cp", LocalNode.classPath(), "io.blockring.mount.Mount", "mount"));
    command.addAll(List.of("/" + Demo.VOLUME, directory.toString(), "--no-restart"));
    command.add("--node=127.0.0.1:" + node.ports().control());
    process = builder.redirectOutput(log.toFile()).start();
    guard.guards(process);
  }

  /** Returns false when the process has ended instead, as it does without root. */
  boolean awaitMounted(String key) throws InterruptedException {
    Await.until(
        directory + " is mounted",
        Demo.TIMEOUT,
        () -> !process.isAlive() || Files.exists(directory.resolve(key)) ? null : lastMessage());
    return process.isAlive();
  }

  String lastMessage() throws IOException {
    return Files.readString(log).lines().reduce("", (_, last) -> last);
  }

  /** Offset 0 opens the file. The tier is always "peer", because a file system names none. */
  @Override
  public S3Reader.Read read(String key, long offset, int length) throws IOException {
    long start = System.nanoTime();
    if (file == null || offset == 0) {
      closeFile();
      file = FileChannel.open(directory.resolve(key));
    }
    bytes.clear().limit(length);
    while (bytes.hasRemaining() && file.read(bytes, offset + bytes.position()) >= 0) {}
    long end = System.nanoTime();
    return new S3Reader.Read(TierName.PEER, bytes.flip(), end - start, end);
  }

  private void closeFile() throws IOException {
    if (file != null) {
      file.close();
    }
  }

  @Override
  public void close() throws IOException, InterruptedException {
    closeFile();
    process.destroy(); // SIGTERM unmounts.
    if (process.waitFor(Demo.TIMEOUT)) {
      guard.close();
    }
  }
}
