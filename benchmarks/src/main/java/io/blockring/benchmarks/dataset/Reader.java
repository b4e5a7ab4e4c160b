package io.blockring.benchmarks.dataset;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import io.blockring.benchmarks.Fleet;
import io.blockring.demo.KeptConnection;
import io.blockring.demo.SampleFile;
import java.io.Closeable;
import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** Reads whole small files and checks their bytes, with little processor time. One thread. */
sealed interface Reader extends Closeable {

  /**
   * Reads one file.
   *
   * @throws IOException if the read fails, or a byte is wrong; the reader stays usable
   */
  void read(SampleFile file) throws IOException;

  private static void check(SampleFile file, ByteBuffer bytes) throws IOException {
    if (bytes.remaining() != file.size()) {
      throw new IOException(bytes.remaining() + " bytes came of " + file);
    }
    Fleet.check(file, 0, bytes);
  }

  /**
   * Reads from S3 endpoints. A file always goes to the same endpoint, so that the nodes have made
   * their local copies after one pass, and a later run finds no more of them than an earlier one.
   */
  final class OfS3 implements Reader {
    private final List<KeptConnection> connections;
    private final String bucket;
    private final ByteBuffer bytes = ByteBuffer.allocate(ImageNames.BYTES);

    OfS3(List<URI> endpoints, String bucket) {
      this.connections = endpoints.stream().map(KeptConnection::new).toList();
      this.bucket = bucket;
    }

    @Override
    public void read(SampleFile file) throws IOException {
      connections
          .get(Math.floorMod(file.path().hashCode(), connections.size()))
          .get("/" + bucket + "/" + file.path(), bytes.clear());
      check(file, bytes.flip());
    }

    @Override
    public void close() throws IOException {
      for (KeptConnection connection : connections) {
        connection.close();
      }
    }
  }

  /**
   * Reads from a mounted folder. It drops each file's pages before it closes the file, because the
   * kernel's page cache would otherwise answer in place of the mount.
   */
  final class OfMount implements Reader {
    private static final int O_RDONLY = 0;
    private static final int POSIX_FADV_DONTNEED = 4;
    private static final int PATH_MAX = 4096;
    private static final MethodHandle OPEN = libc("open", JAVA_INT, ADDRESS, JAVA_INT);
    private static final MethodHandle READ = libc("read", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
    private static final MethodHandle ADVISE =
        libc("posix_fadvise", JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT);
    private static final MethodHandle CLOSE = libc("close", JAVA_INT, JAVA_INT);

    private final Path folder;
    private final Arena arena = Arena.ofConfined();
    private final MemorySegment path = arena.allocate(PATH_MAX);

    /** It has room for one byte more, so that a file that is too long shows. */
    private final MemorySegment bytes = arena.allocate(ImageNames.BYTES + 1);

    OfMount(Path folder) {
      this.folder = folder;
    }

    @SuppressWarnings("restricted")
    private static MethodHandle libc(String name, MemoryLayout result, MemoryLayout... arguments) {
      Linker linker = Linker.nativeLinker();
      return linker.downcallHandle(
          linker.defaultLookup().findOrThrow(name), FunctionDescriptor.of(result, arguments));
    }

    @Override
    public void read(SampleFile file) throws IOException {
      path.setString(0, folder + "/" + file.path());
      long length = readAndDrop();
      if (length < 0) {
        throw new IOException(path.getString(0) + " cannot be read");
      }
      check(file, bytes.asSlice(0, length).asByteBuffer());
    }

    /** Returns the number of bytes, or -1 if a call failed. */
    private long readAndDrop() {
      try {
        int descriptor = (int) OPEN.invokeExact(path, O_RDONLY);
        if (descriptor < 0) {
          return -1;
        }
        long length = (long) READ.invokeExact(descriptor, bytes, bytes.byteSize());
        int advised = (int) ADVISE.invokeExact(descriptor, 0L, 0L, POSIX_FADV_DONTNEED);
        int closed = (int) CLOSE.invokeExact(descriptor);
        return advised == 0 && closed == 0 ? length : -1;
      } catch (Throwable e) {
        throw new IllegalStateException("a call of the C library could not be made", e);
      }
    }

    @Override
    public void close() {
      arena.close();
    }
  }
}
