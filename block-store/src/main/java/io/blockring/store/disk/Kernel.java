package io.blockring.store.disk;

import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;

import com.google.common.base.Throwables;
import java.lang.foreign.Arena;
import java.lang.foreign.FunctionDescriptor;
import java.lang.foreign.Linker;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemoryLayout.PathElement;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.lang.invoke.MethodHandle;
import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.LongAdder;

/**
 * The system calls that Java's own files do not offer, or offer only with a catch: a thread that is
 * interrupted in a {@code FileChannel} closes it for everybody. Results below 0 are negated errno
 * values, so that callers need no second channel for errors.
 */
final class Kernel {
  static final int O_RDONLY = 0;
  static final int O_RDWR = 2;

  /** One of the few flags that architectures number differently. */
  static final int O_DIRECT = System.getProperty("os.arch").equals("aarch64") ? 0x10000 : 0x4000;

  static final int O_CREAT = 0x40;
  static final int O_CLOEXEC = 0x80000;
  static final int KEEP_SIZE = 1;
  static final int PUNCH_HOLE = 2;
  static final int ZERO_RANGE = 16;

  static final int RANDOM = 1;
  static final int WILLNEED = 3;

  static final int HUGEPAGE = 14;

  private static final int PROT_READ = 1;
  private static final int PROT_READ_WRITE = 3;
  private static final int MAP_SHARED = 1;
  private static final int MAP_PRIVATE_ANONYMOUS = 0x22;
  private static final int RWF_NOWAIT = 8;

  /** The same number on every architecture; glibc has no wrapper yet. */
  private static final long CACHESTAT = 451;

  private static final Linker LINKER = Linker.nativeLinker();
  private static final Linker.Option ERRNO = Linker.Option.captureCallState("errno");
  private static final StructLayout STATE = Linker.Option.captureStateLayout();
  private static final VarHandle ERRNO_VALUE = STATE.varHandle(PathElement.groupElement("errno"));

  private static final MethodHandle OPEN =
      link(
          "open",
          FunctionDescriptor.of(JAVA_INT, ADDRESS, JAVA_INT, JAVA_INT),
          ERRNO,
          Linker.Option.firstVariadicArg(2));
  private static final MethodHandle CLOSE = bind("close", JAVA_INT, JAVA_INT);
  private static final MethodHandle PREAD =
      bind("pread", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle PWRITE =
      bind("pwrite", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle FDATASYNC = bind("fdatasync", JAVA_INT, JAVA_INT);
  private static final MethodHandle FTRUNCATE = bind("ftruncate", JAVA_INT, JAVA_INT, JAVA_LONG);
  private static final MethodHandle FALLOCATE =
      bind("fallocate", JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle FADVISE =
      bind("posix_fadvise", JAVA_INT, JAVA_INT, JAVA_LONG, JAVA_LONG, JAVA_INT);
  private static final MethodHandle PREADV2 =
      bind("preadv2", JAVA_LONG, JAVA_INT, ADDRESS, JAVA_INT, JAVA_LONG, JAVA_INT);
  private static final MethodHandle MMAP =
      bind("mmap", JAVA_LONG, JAVA_LONG, JAVA_LONG, JAVA_INT, JAVA_INT, JAVA_INT, JAVA_LONG);
  private static final MethodHandle MADVISE =
      bind("madvise", JAVA_INT, ADDRESS, JAVA_LONG, JAVA_INT);
  private static final MethodHandle MUNMAP = bind("munmap", JAVA_INT, JAVA_LONG, JAVA_LONG);
  private static final MethodHandle MINCORE =
      bind("mincore", JAVA_INT, JAVA_LONG, JAVA_LONG, ADDRESS);
  private static final MethodHandle CACHESTAT_CALL =
      link(
          "syscall",
          FunctionDescriptor.of(JAVA_LONG, JAVA_LONG, JAVA_INT, ADDRESS, ADDRESS, JAVA_INT),
          ERRNO,
          Linker.Option.firstVariadicArg(1));

  /** Bytes of a page of this machine's page cache. */
  static final int PAGE_BYTES =
      (int) result(state -> (int) bind("getpagesize", JAVA_INT).invokeExact(state));

  /** The bytes of {@link #allocate} that are not freed yet. */
  static final LongAdder ALLOCATED = new LongAdder();

  private Kernel() {}

  /** A call that leaves its errno in a segment of {@link #STATE}. */
  private interface Call {
    long with(MemorySegment state) throws Throwable;
  }

  private static long result(Call call) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment state = arena.allocate(STATE);
      long result = call.with(state);
      return result >= 0 ? result : -errno(state);
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  static int open(String path, int flags, int mode) {
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment name = arena.allocateFrom(path);
      return (int) result(state -> (int) OPEN.invokeExact(state, name, flags, mode));
    }
  }

  static int close(int fd) {
    return (int) result(state -> (int) CLOSE.invokeExact(state, fd));
  }

  static long pread(int fd, MemorySegment target, long position) {
    return result(
        state -> (long) PREAD.invokeExact(state, fd, target, target.byteSize(), position));
  }

  static long pwrite(int fd, MemorySegment source, long position) {
    return result(
        state -> (long) PWRITE.invokeExact(state, fd, source, source.byteSize(), position));
  }

  static int fdatasync(int fd) {
    return (int) result(state -> (int) FDATASYNC.invokeExact(state, fd));
  }

  static int ftruncate(int fd, long size) {
    return (int) result(state -> (int) FTRUNCATE.invokeExact(state, fd, size));
  }

  static int fallocate(int fd, int mode, long position, long length) {
    return (int) result(state -> (int) FALLOCATE.invokeExact(state, fd, mode, position, length));
  }

  /** Tells the kernel how a range will be read. A length of 0 means up to the end. */
  static void advise(int fd, long position, long length, int advice) {
    result(state -> (int) FADVISE.invokeExact(state, fd, position, length, advice));
  }

  /** Returns memory that takes pages only when it is used. The collector frees it. */
  static MemorySegment allocate(long bytes, long alignment) {
    long mapped = bytes + alignment;
    long address =
        result(state ->
            (long)
                MMAP.invokeExact(
                    state, 0L, mapped, PROT_READ_WRITE, MAP_PRIVATE_ANONYMOUS, -1, 0L));
    if (address < 0) {
      throw new OutOfMemoryError("mmap of " + bytes + " bytes: errno " + -address);
    }
    ALLOCATED.add(bytes);
    return MemorySegment.ofAddress(Math.ceilDiv(address, alignment) * alignment)
        .reinterpret(
            bytes,
            Arena.ofAuto(),
            _ -> {
              ALLOCATED.add(-bytes);
              result(state -> (int) MUNMAP.invokeExact(state, address, mapped));
            });
  }

  /** Tells the kernel how to keep some memory. */
  static void advise(MemorySegment memory, int advice) {
    result(state -> (int) MADVISE.invokeExact(state, memory, memory.byteSize(), advice));
  }

  /** Like {@link #pread}, but never waits for the device: it returns fewer bytes, or -EAGAIN. */
  static long preadWithoutWaiting(int fd, MemorySegment target, long position) {
    try (Arena arena = Arena.ofConfined()) {
      // Small hits pass here, so one allocation holds both the iovec and the errno state.
      MemorySegment all = arena.allocate(16 + STATE.byteSize(), 8);
      MemorySegment vector = all.asSlice(0, 16);
      MemorySegment state = all.asSlice(16);
      vector.set(ADDRESS, 0, target);
      vector.set(JAVA_LONG, 8, target.byteSize());
      long n = (long) PREADV2.invokeExact(state, fd, vector, 1, position, RWF_NOWAIT);
      return n >= 0 ? n : -errno(state);
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  /** Whether {@code mincore} finds all pages of a range in the page cache, and filled. */
  static boolean isInCore(int fd, long position, long length) {
    long start = position / PAGE_BYTES * PAGE_BYTES;
    long bytes = position + length - start;
    long address =
        result(
            state -> (long) MMAP.invokeExact(state, 0L, bytes, PROT_READ, MAP_SHARED, fd, start));
    if (address < 0) {
      return false;
    }
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment pages = arena.allocate(Math.ceilDiv(bytes, PAGE_BYTES));
      boolean isInCore =
          result(state -> (int) MINCORE.invokeExact(state, address, bytes, pages)) == 0;
      for (byte page : pages.toArray(JAVA_BYTE)) {
        isInCore &= (page & 1) != 0;
      }
      return isInCore;
    } finally {
      result(state -> (int) MUNMAP.invokeExact(state, address, bytes));
    }
  }

  /** How many pages of a range are in the page cache. */
  static long cachedPages(int fd, long position, long length) {
    try (Arena arena = Arena.ofConfined()) {
      // Every hit passes here, so one allocation holds the range (2 longs), the counts (5 longs)
      // and the errno state.
      MemorySegment all = arena.allocate(56 + STATE.byteSize(), 8);
      MemorySegment range = all.asSlice(0, 16);
      MemorySegment counts = all.asSlice(16, 40);
      MemorySegment state = all.asSlice(56);
      range.set(JAVA_LONG, 0, position);
      range.set(JAVA_LONG, 8, length);
      long result = (long) CACHESTAT_CALL.invokeExact(state, CACHESTAT, fd, range, counts, 0);
      return result == 0 ? counts.get(JAVA_LONG, 0) : -errno(state);
    } catch (Throwable e) {
      throw unexpected(e);
    }
  }

  private static int errno(MemorySegment state) {
    return (int) ERRNO_VALUE.get(state, 0L);
  }

  /** Binds a C function. The handle's first argument is the segment that receives errno. */
  private static MethodHandle bind(String name, MemoryLayout result, MemoryLayout... arguments) {
    return link(name, FunctionDescriptor.of(result, arguments), ERRNO);
  }

  private static MethodHandle link(
      String name, FunctionDescriptor types, Linker.Option... options) {
    return LINKER.downcallHandle(LINKER.defaultLookup().findOrThrow(name), types, options);
  }

  private static RuntimeException unexpected(Throwable e) {
    Throwables.throwIfUnchecked(e);
    return new IllegalStateException(e);
  }
}
