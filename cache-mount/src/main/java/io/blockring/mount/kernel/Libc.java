package io.blockring.mount.kernel;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/** Calls the C library. A call throws an exception when the kernel returns an error. */
final class Libc {
  static final int O_RDONLY = 0;
  static final int O_WRONLY = 1;
  static final int O_RDWR = 2;
  static final int O_ACCMODE = 3;
  static final int O_EXCL = 0x80;
  static final int O_TRUNC = 0x200;
  static final int O_APPEND = 0x400;
  static final int O_DSYNC = 0x1000; // O_SYNC has this bit too.
  static final int O_DIRECT = System.getProperty("os.arch").equals("aarch64") ? 0x10000 : 0x4000;
  static final int O_CLOEXEC = 0x80000;
  static final int O_PATH = 0x200000;
  static final int MS_RDONLY = 1;
  static final int MS_NOSUID = 2;
  static final int MS_NODEV = 4;
  static final int MS_BIND = 4096;
  static final int MNT_DETACH = 2;
  static final int MADV_DONTNEED = 4;
  static final int MADV_HUGEPAGE = 14;

  // The numbers are the same on all processors. glibc has these functions only from version 2.36.
  static final long PIDFD_OPEN = 434;
  static final long PIDFD_GETFD = 438;

  static final int STATFS_BYTES = 256;
  private static final int IOVEC_BYTES = 16;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final MemoryLayout STATE = Linker.Option.captureStateLayout();

  /**
   * Calls any function. On x86-64 and ARM64, Linux passes each number and address in a register of
   * its own, and a function ignores the registers that it does not need.
   */
  private static final MethodHandle FUNCTION =
      LINKER.downcallHandle(
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG),
          Linker.Option.captureCallState("errno"),
          Linker.Option.firstVariadicArg(1));

  private static final MemorySegment READ = function("read");
  private static final MemorySegment WRITEV = function("writev");

  private Libc() {}

  /**
   * Calls a function whose result is negative after an error.
   *
   * @param what the function's name. A space and its subject may follow, for the message of an
   *     error
   * @param arguments at most five. Strings, lists of strings and arrays of int go as pointers to
   *     copies
   */
  static int call(String what, Object... arguments) throws SystemCallException {
    try (Arena arena = Arena.ofConfined()) {
      long[] words = Stream.of(arguments).mapToLong(one -> word(arena, one)).toArray();
      return run(arena, what, function(what.split(" ", 2)[0]), Arrays.copyOf(words, 5));
    }
  }

  private static long word(Arena arena, Object argument) {
    return switch (argument) {
      case String text -> arena.allocateFrom(text).address();
      case int[] structure -> arena.allocateFrom(JAVA_INT, structure).address();
      case List<?> list -> {
        long[] words = list.stream().mapToLong(one -> word(arena, one)).toArray();
        yield arena.allocateFrom(JAVA_LONG, Arrays.copyOf(words, words.length + 1)).address();
      }
      default -> ((Number) argument).longValue();
    };
  }

  /** Reads into a direct buffer, from its start, and sets its limit to the number of bytes read. */
  static void read(int fd, ByteBuffer direct) throws SystemCallException {
    long address = MemorySegment.ofBuffer(direct.clear()).address();
    try (Arena arena = Arena.ofConfined()) {
      direct.limit(run(arena, "read", READ, fd, address, direct.limit(), 0, 0));
    }
  }

  /** Writes what remains of all buffers in one call; heap buffers cost a copy. */
  static void writev(int fd, ByteBuffer... buffers) throws SystemCallException {
    try (Arena arena = Arena.ofConfined()) {
      run(arena, "writev", WRITEV, fd, vector(arena, buffers).address(), buffers.length, 0, 0);
    } finally {
      // The kernel has read them by address only.
      Reference.reachabilityFence(buffers);
    }
  }

  /** Builds an array of {@code struct iovec}: the address and the length of each buffer. */
  private static MemorySegment vector(Arena arena, ByteBuffer[] buffers) {
    MemorySegment vector = arena.allocate((long) IOVEC_BYTES * buffers.length, 8);
    for (int i = 0; i < buffers.length; i++) {
      MemorySegment bytes = MemorySegment.ofBuffer(buffers[i]);
      if (!bytes.isNative()) {
        bytes = arena.allocate(bytes.byteSize()).copyFrom(bytes);
      }
      vector.set(ADDRESS, (long) IOVEC_BYTES * i, bytes);
      vector.set(JAVA_LONG, (long) IOVEC_BYTES * i + 8, bytes.byteSize());
    }
    return vector;
  }

  private static int run(Arena arena, String what, MemorySegment function, long... words)
      throws SystemCallException {
    MemorySegment state = arena.allocate(STATE);
    int result = (int) invoke(function, state, words);
    if (result < 0) {
      int errno = state.get(JAVA_INT, 0);
      var meaning = MemorySegment.ofAddress(invoke(function("strerror"), state, errno, 0, 0, 0, 0));
      throw new SystemCallException(what, errno, meaning.reinterpret(256).getString(0));
    }
    return result;
  }

  /** Leaves errno in the state. */
  private static long invoke(MemorySegment function, MemorySegment state, long... words) {
    try {
      return (long)
          FUNCTION.invokeExact(function, state, words[0], words[1], words[2], words[3], words[4]);
    } catch (Throwable e) {
      // Method handles declare any Throwable; only unchecked ones come.
      throw new IllegalStateException(e);
    }
  }

  static MemorySegment function(String name) {
    return LINKER.defaultLookup().findOrThrow(name);
  }
}
