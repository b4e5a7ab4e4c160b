package io.blockring.mount.kernel;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import java.lang.foreign.AddressLayout;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandle;
import java.lang.ref.Reference;
import java.nio.ByteBuffer;
import java.util.List;

/** The system calls of this module. Each throws an exception when the kernel returns an error. */
final class Libc {
  static final int O_RDONLY = 0;
  static final int O_WRONLY = 1;
  static final int O_RDWR = 2;
  static final int O_ACCMODE = 3;
  static final int O_EXCL = 0x80;
  static final int O_TRUNC = 0x200;
  static final int O_APPEND = 0x400;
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
  private static final long PIDFD_OPEN = 434;
  private static final long PIDFD_GETFD = 438;

  private static final int STATFS_BYTES = 256;
  private static final int IOVEC_BYTES = 16;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final MemoryLayout STATE = Linker.Option.captureStateLayout();
  private static final AddressLayout TEXT =
      ADDRESS.withTargetLayout(MemoryLayout.sequenceLayout(256, JAVA_BYTE));

  private static final MethodHandle OPEN =
      variadic("open", 2, JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT);
  private static final MethodHandle IOCTL =
      variadic("ioctl", 2, JAVA_INT, JAVA_INT, JAVA_LONG, ADDRESS);
  private static final MethodHandle SYSCALL =
      variadic("syscall", 1, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle DUP = call("dup", JAVA_INT, JAVA_INT);
  private static final MethodHandle CLOSE = call("close", JAVA_INT, JAVA_INT);
  private static final MethodHandle READ = call("read", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG);
  private static final MethodHandle WRITEV = call("writev", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle MOUNT =
      call("mount", JAVA_INT, ADDRESS, ADDRESS, ADDRESS, JAVA_LONG, ADDRESS);
  private static final MethodHandle UMOUNT2 = call("umount2", JAVA_INT, ADDRESS, JAVA_INT);
  private static final MethodHandle STATFS = call("statfs", JAVA_INT, ADDRESS, ADDRESS);
  private static final MethodHandle MADVISE =
      call("madvise", JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
  private static final MethodHandle EXECV = call("execv", JAVA_INT, ADDRESS, ADDRESS);
  private static final MethodHandle STRERROR =
      LINKER.downcallHandle(
          LINKER.defaultLookup().findOrThrow("strerror"), FunctionDescriptor.of(TEXT, JAVA_INT));

  private Libc() {}

  static int open(String path, int flags) throws SystemCallException {
    return (int)
        run(
            "open " + path,
            (arena, state) -> (int) OPEN.invokeExact(state, arena.allocateFrom(path), flags, 0));
  }

  static void close(int fd) throws SystemCallException {
    run("close", (_, state) -> (int) CLOSE.invokeExact(state, fd));
  }

  static int copyDescriptor(long process, int fd) throws SystemCallException {
    long handle = syscall("pidfd_open", PIDFD_OPEN, process, 0);
    int copy = (int) syscall("pidfd_getfd", PIDFD_GETFD, handle, fd);
    // An exec closes that copy, but not its duplicate.
    return (int) run("dup", (_, state) -> (int) DUP.invokeExact(state, copy));
  }

  private static long syscall(String name, long number, long first, long second)
      throws SystemCallException {
    return run(name, (_, state) -> (long) SYSCALL.invokeExact(state, number, first, second, 0L));
  }

  /** An ioctl whose argument is a structure of 32-bit numbers. */
  static int ioctl(int fd, long request, String name, int... argument) throws SystemCallException {
    return (int)
        run(
            "ioctl " + name,
            (arena, state) ->
                (int)
                    IOCTL.invokeExact(state, fd, request, arena.allocateFrom(JAVA_INT, argument)));
  }

  /** Reads into a direct buffer, from its start, and sets its limit to the number of bytes read. */
  static void read(int fd, ByteBuffer direct) throws SystemCallException {
    MemorySegment room = MemorySegment.ofBuffer(direct.clear());
    long count =
        run("read", (_, state) -> (long) READ.invokeExact(state, fd, room, room.byteSize()));
    direct.limit((int) count);
  }

  /** Writes what remains of all buffers in one call; heap buffers cost a copy. */
  static long writev(int fd, ByteBuffer... buffers) throws SystemCallException {
    try {
      return run(
          "writev",
          (arena, state) ->
              (long) WRITEV.invokeExact(state, fd, vector(arena, buffers), buffers.length));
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

  static void mount(String source, String target, String type, long flags, String data)
      throws SystemCallException {
    run(
        "mount " + target,
        (arena, state) ->
            (int)
                MOUNT.invokeExact(
                    state,
                    arena.allocateFrom(source),
                    arena.allocateFrom(target),
                    arena.allocateFrom(type),
                    flags,
                    arena.allocateFrom(data)));
  }

  static void umount2(String target, int flags) throws SystemCallException {
    run(
        "umount " + target,
        (arena, state) -> (int) UMOUNT2.invokeExact(state, arena.allocateFrom(target), flags));
  }

  /** Calls statfs only to see whether it succeeds. */
  static void statfs(String path) throws SystemCallException {
    run(
        "statfs " + path,
        (arena, state) ->
            (int)
                STATFS.invokeExact(
                    state, arena.allocateFrom(path), arena.allocate(STATFS_BYTES, 8)));
  }

  static void execv(List<String> command) throws SystemCallException {
    run(
        "exec " + command.getFirst(),
        (arena, state) -> {
          MemorySegment words = arena.allocate(ADDRESS, command.size() + 1L);
          for (int i = 0; i < command.size(); i++) {
            words.setAtIndex(ADDRESS, i, arena.allocateFrom(command.get(i)));
          }
          return (int) EXECV.invokeExact(state, words.get(ADDRESS, 0), words);
        });
  }

  static void madvise(MemorySegment memory, int advice) throws SystemCallException {
    run(
        "madvise",
        (_, state) -> (int) MADVISE.invokeExact(state, memory, memory.byteSize(), advice));
  }

  static void link() {
    // Initialising this class does the work.
  }

  /** Takes memory for its arguments from the arena, and leaves errno in the state. */
  private interface SystemCall {
    long invoke(Arena arena, MemorySegment state) throws Throwable;
  }

  private static long run(String what, SystemCall call) throws SystemCallException {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      long result = call.invoke(arena, state);
      if (result < 0) {
        int errno = state.get(JAVA_INT, 0);
        throw new SystemCallException(what, errno, meaning(errno));
      }
      return result;
    } catch (SystemCallException | RuntimeException | Error e) {
      throw e;
    } catch (Throwable e) {
      // Method handles declare any Throwable; only unchecked ones come.
      throw new IllegalStateException(e);
    }
  }

  private static String meaning(int errno) {
    try {
      return ((MemorySegment) STRERROR.invokeExact(errno)).getString(0);
    } catch (Throwable e) {
      return "error";
    }
  }

  /** The handle takes the segment for errno before the function's own arguments. */
  private static MethodHandle call(String name, MemoryLayout result, MemoryLayout... arguments) {
    return LINKER.downcallHandle(
        LINKER.defaultLookup().findOrThrow(name),
        FunctionDescriptor.of(result, arguments),
        Linker.Option.captureCallState("errno"));
  }

  private static MethodHandle variadic(
      String name, int fixed, MemoryLayout result, MemoryLayout... arguments) {
    return LINKER.downcallHandle(
        LINKER.defaultLookup().findOrThrow(name),
        FunctionDescriptor.of(result, arguments),
        Linker.Option.captureCallState("errno"),
        Linker.Option.firstVariadicArg(fixed));
  }
}
