package io.blockring.mount.staging;

import com.google.common.collect.Range;
import com.google.common.collect.RangeSet;
import com.google.common.collect.TreeRangeSet;
import java.nio.ByteBuffer;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What programs have done to a staged file. That decides what its commit does with another writer's
 * version, and whether the file is a log. Safe for many threads. See ADR 0070.
 */
final class Changes {
  /** A larger file of text is no log. */
  private static final long MAX_LOG_BYTES = 64L << 20;

  /** A file with more gaps at one time counts as one with holes. */
  private static final int MAX_RANGES = 4096;

  private static final String CONTROLS_OF_TEXT = "\b\t\n\f\r\033";

  private enum Trait {
    /** The file was created or emptied, so it has no byte of its base. */
    WHOLE,
    /** It was created with {@code O_EXCL}, and has had no commit. */
    EXCLUSIVE,
    /** All changes since the last commit were writes with {@code O_APPEND}. */
    APPENDED,
    /** The last change was a write with {@code O_APPEND}. */
    APPENDING,
    /** Since it was empty, it has only grown by text. */
    TEXT,
    HAS_LINE,
    /** The staged file has only the bytes that were appended, so it cannot be read. */
    HOLLOW,
    /** A write or a new size has skipped bytes. Only this daemon knows whether they came later. */
    SKIPPED,
    /** A program's commit has failed, and the file was neither emptied nor saved since. */
    FAILED,
    /** The base has bytes of another host that the staged file lacks. */
    MERGED
  }

  private final Set<Trait> traits = EnumSet.of(Trait.APPENDED);

  /** The written ranges. The next daemon does not know them. */
  private final RangeSet<Long> written = TreeRangeSet.create();

  private long savedEnd;
  private long baseSize;

  /** Creates the changes of a file that is equal to its base. */
  Changes(long size) {
    this.savedEnd = size;
    this.baseSize = size;
  }

  /** Reads what {@link #toString} wrote. */
  Changes(String text) {
    String[] words = text.split(" ", -1);
    this.savedEnd = Long.parseLong(words[0]);
    this.baseSize = Long.parseLong(words[1]);
    traits.clear();
    Stream.of(words).skip(2).map(Trait::valueOf).forEach(traits::add);
  }

  synchronized void created(boolean isExclusive, boolean isTruncating) {
    traits.addAll(List.of(Trait.WHOLE, Trait.TEXT));
    keepIf(Trait.APPENDED, !isExclusive && !isTruncating);
    addIf(Trait.EXCLUSIVE, isExclusive);
  }

  /** Notes that a program's commit has failed. Returns whether that is news. */
  synchronized boolean noteFailure() {
    return traits.add(Trait.FAILED);
  }

  synchronized boolean hasFailed() {
    return traits.contains(Trait.FAILED);
  }

  /** Notes a new writer of a saved file. That writer builds on old bytes. */
  synchronized void reopened(boolean hasOtherWriter) {
    traits.remove(Trait.WHOLE);
    keepIf(Trait.TEXT, hasOtherWriter); // The output of a running job stays a log.
  }

  /** Notes an open with {@code O_APPEND}, which counts like an append of no bytes. */
  synchronized void openedForAppends() {
    addIf(Trait.APPENDING, isAppend());
  }

  synchronized boolean isAppending() {
    return traits.contains(Trait.APPENDING);
  }

  synchronized void resized(long size) {
    traits.removeAll(List.of(Trait.APPENDED, Trait.APPENDING, Trait.TEXT, Trait.HAS_LINE));
    traits.add(Trait.SKIPPED);
    written.remove(Range.atLeast(size));
    if (size == 0) {
      traits.removeAll(List.of(Trait.MERGED, Trait.HOLLOW, Trait.SKIPPED, Trait.FAILED));
      traits.addAll(List.of(Trait.WHOLE, Trait.TEXT));
    }
  }

  /**
   * Notes a write that is about to happen.
   *
   * @param size of the file before the write
   * @return whether the next daemon must hear of it
   */
  synchronized boolean write(long offset, ByteBuffer bytes, boolean isAppend, long size) {
    Set<Trait> before = EnumSet.copyOf(traits);
    long end = offset + bytes.remaining();
    // A write that the kernel sends to the next daemon again ends at the file's end.
    boolean isGrowth = offset <= size && end >= size;
    keepIf(Trait.APPENDED, isAppend && isGrowth);
    traits.add(Trait.APPENDING);
    keepIf(Trait.APPENDING, isAppend && isGrowth);
    keepIf(Trait.TEXT, isGrowth && end < MAX_LOG_BYTES);
    for (int at = bytes.position(); at < bytes.limit() && traits.contains(Trait.TEXT); at++) {
      int one = Byte.toUnsignedInt(bytes.get(at));
      keepIf(Trait.TEXT, one >= ' ' || CONTROLS_OF_TEXT.indexOf(one) >= 0);
      addIf(Trait.HAS_LINE, one == '\n' || one == '\r');
    }
    addIf(Trait.SKIPPED, offset > size);
    written.add(Range.closedOpen(offset, end));
    if (written.asRanges().size() > MAX_RANGES) {
      written.remove(Range.closedOpen(offset, end));
    }
    return !traits.equals(before);
  }

  private void addIf(Trait trait, boolean isTrue) {
    if (isTrue) {
      traits.add(trait);
    }
  }

  private void keepIf(Trait trait, boolean isStillTrue) {
    if (!isStillTrue) {
      traits.remove(trait);
    }
  }

  /** Notes that the base has the staged bytes up to an offset now. */
  synchronized void savedUpTo(long end) {
    baseSize = objectSize(end);
    savedEnd = end;
    traits.removeAll(List.of(Trait.EXCLUSIVE, Trait.FAILED));
    addIf(Trait.APPENDED, isAppending());
  }

  /** Notes that the base has all staged bytes now. */
  synchronized void saved(long size) {
    savedUpTo(size);
    traits.add(Trait.APPENDED);
  }

  /** Notes that the unsaved bytes will follow another host's object of this size. */
  synchronized void mergeWith(long size) {
    traits.removeAll(List.of(Trait.WHOLE, Trait.TEXT));
    traits.add(Trait.MERGED);
    baseSize = size;
  }

  /** Returns the size of the object that has the staged bytes up to an offset. */
  synchronized long objectSize(long end) {
    return isMerged() ? baseSize + end - savedEnd : end;
  }

  /** Returns where the unsaved bytes of an append begin in the staged file. */
  synchronized long savedEnd() {
    return savedEnd;
  }

  synchronized boolean isAppend() {
    return traits.contains(Trait.APPENDED);
  }

  /** Whether the next object continues the base, and is no new file under its name. */
  synchronized boolean continuesBase() {
    return isAppend() || !traits.contains(Trait.WHOLE);
  }

  synchronized void loseOldBytes() {
    traits.add(Trait.HOLLOW);
  }

  synchronized boolean lacksOldBytes() {
    return traits.contains(Trait.HOLLOW);
  }

  synchronized boolean isMerged() {
    return traits.contains(Trait.MERGED);
  }

  synchronized boolean isExclusive() {
    return traits.contains(Trait.EXCLUSIVE);
  }

  synchronized boolean isLog() {
    return isAppend()
        || traits.contains(Trait.APPENDING)
        || traits.containsAll(List.of(Trait.TEXT, Trait.HAS_LINE));
  }

  /** Whether programs have written all of a file of this size, and have asked for no condition. */
  synchronized boolean mayReplace(long size) {
    boolean isCovered = size == 0 || written.encloses(Range.closedOpen(0L, size));
    return traits.contains(Trait.WHOLE)
        && !isExclusive()
        && (!traits.contains(Trait.SKIPPED) || isCovered);
  }

  @Override
  public synchronized String toString() {
    return Stream.concat(Stream.of(savedEnd, baseSize), traits.stream())
        .map(String::valueOf)
        .collect(Collectors.joining(" "));
  }
}
