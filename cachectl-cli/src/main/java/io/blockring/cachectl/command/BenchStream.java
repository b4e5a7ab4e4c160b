package io.blockring.cachectl.command;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/** One thread of {@code bench}. The kernel moves its bytes, so the compiler does not matter. */
final class BenchStream implements Runnable {
  private static final int MIB = 1 << 20;

  enum Work {
    SAVE,
    COLD,
    WARM
  }

  record Piece(Path file, long offset, long bytes) {}

  private final ByteBuffer buffer = ByteBuffer.allocateDirect(2 * MIB - 1).alignedSlice(MIB);
  private final Work work;
  private final List<Piece> pieces;
  private final Duration time;
  private final CompletableFuture<String> stop;
  private final Set<OpenOption> options;

  // These results may be read when the thread has ended.
  final List<Piece> warmed = new ArrayList<>();
  long bytes;
  int done;

  BenchStream(Work work, List<Piece> pieces, Duration time, CompletableFuture<String> stop)
      throws ReflectiveOperationException {
    this.work = work;
    this.pieces = new ArrayList<>(pieces);
    this.time = time;
    this.stop = stop;
    // Direct reads pass the page cache by. The compiler would warn of this option's class.
    var direct = Class.forName("com.sun.nio.file.ExtendedOpenOption").getField("DIRECT");
    options = work == Work.SAVE ? Set.of(CREATE, WRITE) : Set.of((OpenOption) direct.get(null));
    new Random().longs(work == Work.SAVE ? MIB / Long.BYTES : 0).forEach(buffer::putLong);
  }

  @Override
  public void run() {
    long endNanos = System.nanoTime() + time.toNanos();
    while (!isOver(endNanos)) {
      Path path = next().file;
      try (FileChannel file = FileChannel.open(path, options)) {
        // A large file stays open, because each open of a partly cached one asks the bucket.
        do {
          move(file, next(), endNanos);
        } while (!isOver(endNanos) && next().file.equals(path) && next().bytes >= MIB);
      } catch (IOException | UnsupportedOperationException e) {
        if (work != Work.SAVE && Files.notExists(path)) {
          pieces.remove(next()); // A job has deleted it.
        } else {
          stop.complete(path + ": " + e);
        }
      }
    }
  }

  private Piece next() {
    return pieces.get(done % pieces.size());
  }

  private void move(FileChannel file, Piece piece, long endNanos) throws IOException {
    long moved = 0;
    do {
      buffer.clear();
      int count = work == Work.SAVE ? file.write(buffer) : file.read(buffer, piece.offset + moved);
      if (count < 0) {
        throw new IOException("the file has become shorter");
      }
      moved += count;
    } while (moved < piece.bytes && !isOver(endNanos));
    bytes += moved;
    if (work == Work.COLD) {
      warmed.add(new Piece(piece.file, piece.offset, moved));
    }
    done += moved < piece.bytes ? 0 : 1;
  }

  private boolean isOver(long endNanos) {
    boolean hasWork = work == Work.WARM ? !pieces.isEmpty() : done < pieces.size();
    return !hasWork || stop.isDone() || System.nanoTime() > endNanos;
  }
}
