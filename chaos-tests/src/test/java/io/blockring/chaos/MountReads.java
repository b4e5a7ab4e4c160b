package io.blockring.chaos;

import com.sun.nio.file.ExtendedOpenOption;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists a file's directory in a mount, then reads the file. Reads bypass the page cache, which
 * would hide every fault.
 */
final class MountReads implements RangeReader {
  private final MountedDirectory mounted;
  private final long alignment;
  private final Findings findings = new Findings("mount");

  MountReads(MountedDirectory mounted) throws IOException {
    this.mounted = mounted;
    this.alignment = Files.getFileStore(mounted.path("")).getBlockSize();
  }

  @Override
  public @Nullable String read(SampleFile file, long offset, int length) {
    Path path = mounted.path(file.path());
    long from = offset - offset % alignment;
    long to = Math.ceilDiv(offset + length, alignment) * alignment;
    try (Stream<Path> siblings = Files.list(path.getParent());
        FileChannel channel =
            FileChannel.open(path, StandardOpenOption.READ, ExtendedOpenOption.DIRECT);
        Arena arena = Arena.ofConfined()) {
      if (siblings.noneMatch(path::equals)) {
        findings.wrong(file + " is missing in its directory");
      }
      ByteBuffer bytes = arena.allocate(to - from, alignment).asByteBuffer();
      if (channel.read(bytes, from) != Math.min(to, file.size()) - from) {
        throw new IOException("only " + bytes.position() + " bytes came");
      }
      findings.check(file, from, bytes.flip());
      findings.ended();
      return null;
    } catch (IOException | UncheckedIOException e) {
      findings.error(file.path() + " at " + offset + "+" + length + ": " + e);
      return "mount: " + e.getClass().getSimpleName();
    }
  }

  @Override
  public Findings findings() {
    return findings;
  }

  @Override
  public void close() {}
}
