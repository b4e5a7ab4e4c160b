package io.blockring.demo;

import io.blockring.client.read.TierName;
import io.blockring.client.units.Human;
import io.blockring.demo.DemoFiles.Entry;
import io.blockring.demo.DemoFiles.Verifier;
import java.io.IOException;
import java.io.PrintStream;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;

/** Reads files block by block and checks every byte. Safe for as many threads as the reader is. */
final class CheckedReads {
  /** One block, so that one tier answers a read. */
  static final int READ_BYTES = 4 << 20;

  private static final long PROGRESS_NANOS = 10_000_000_000L;

  /** A way into the cluster. */
  interface Reader {
    S3Reader.Read read(String key, long offset, int length) throws IOException;
  }

  /**
   * One pass over some files.
   *
   * @param nanos that the reader waited; the checks are not part of it
   * @param tiers how many reads each tier answered
   */
  record Pass(
      long bytes,
      long nanos,
      long longestNanos,
      long bucketBytes,
      SortedMap<TierName, Integer> tiers) {}

  private final PrintStream out;
  private final DemoOrigin origin;
  private final LongAdder checkedBytes = new LongAdder();

  CheckedReads(PrintStream out, DemoOrigin origin) {
    this.out = out;
    this.origin = origin;
  }

  /** Throws at the first read that fails or has a wrong byte. No read is tried again. */
  Pass read(Reader reader, List<Entry> files) {
    return read(reader, files, origin.files().verifier());
  }

  /** Reads files that are not the origin's. */
  Pass read(Reader reader, List<Entry> files, Verifier verifier) {
    SortedMap<TierName, Integer> tiers = new TreeMap<>();
    long sent = origin.sentBytes();
    long bytes = 0;
    long nanos = 0;
    long longest = 0;
    for (Entry file : files) {
      for (long offset = 0; offset < file.size(); offset += READ_BYTES) {
        int length = (int) Math.min(READ_BYTES, file.size() - offset);
        S3Reader.Read read = read(reader, verifier, file, offset, length);
        tiers.merge(read.tier(), 1, Integer::sum);
        bytes += length;
        nanos += read.nanos();
        longest = Math.max(longest, read.nanos());
        if (nanos % PROGRESS_NANOS < read.nanos()) {
          out.println("     " + Human.bytes(bytes) + " of " + Human.bytes(DemoFiles.bytes(files)));
        }
      }
    }
    checkedBytes.add(bytes);
    return new Pass(bytes, nanos, longest, origin.sentBytes() - sent, tiers);
  }

  private static S3Reader.Read read(
      Reader reader, Verifier verifier, Entry file, long offset, int length) {
    try {
      S3Reader.Read read = reader.read(file.key(), offset, length);
      String wrong =
          read.bytes().remaining() == length
              ? verifier.problem(file, offset, read.bytes())
              : file.key() + " ended at byte " + (offset + read.bytes().remaining());
      if (wrong != null) {
        throw new IllegalStateException(wrong);
      }
      return read;
    } catch (IOException e) {
      throw new IllegalStateException(file.key() + " cannot be read at byte " + offset, e);
    }
  }

  long checkedBytes() {
    return checkedBytes.sum();
  }
}
