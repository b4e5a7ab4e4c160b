package io.blockring.mount.tree;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.READ;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Small records in a mapped file, each at a positive address. The records survive the death of the
 * process at any instruction, but not a reboot. A slot keeps its size and is reused for records of
 * that size. The caller locks.
 */
final class RecordFile {
  private static final int CHUNK_BYTES = 1 << 20;
  private static final int UNIT_BYTES = 16;
  private static final int CHUNK_UNITS = CHUNK_BYTES / UNIT_BYTES;

  // A slot: its units (short), the record's length (short; 0 when free), 4 unused bytes, the
  // record.
  // A free slot has the address of the next free slot in the 4 bytes.
  private static final int LENGTH = 2;
  private static final int NEXT_FREE = 4;
  private static final int HEADER_BYTES = 8;

  private final @Nullable Path file;
  private final List<ByteBuffer> chunks = new ArrayList<>();
  private final int[] firstFreeByUnits = new int[units(Short.MAX_VALUE) + 1];
  private int end = 1;

  /**
   * @param file is loaded if it exists; null keeps the records in this process only
   */
  RecordFile(@Nullable Path file) {
    this.file = file;
    while (file != null && chunks.size() < file.toFile().length() / CHUNK_BYTES) {
      addChunk();
    }
    slots()
        .forEach(address -> {
          end = address + slot(address).getShort(0);
          if (!isUsed(address)) {
            remove(address);
          }
        });
  }

  /** Returns the address of a new record of 1 to 32,767 bytes. */
  int add(byte[] record) {
    if (record.length > Short.MAX_VALUE) {
      throw new IllegalArgumentException(
          "a record has " + record.length + " bytes, the limit is " + Short.MAX_VALUE);
    }
    int units = units(record.length);
    int address = firstFreeByUnits[units];
    if (address == 0) {
      address = append(units);
    } else {
      firstFreeByUnits[units] = slot(address).getInt(NEXT_FREE);
    }
    ByteBuffer slot = slot(address).put(HEADER_BYTES, record);
    VarHandle.storeStoreFence(); // A record exists only when it is whole.
    slot.putShort(LENGTH, (short) record.length);
    VarHandle.storeStoreFence();
    return address;
  }

  boolean isUsed(int address) {
    return address > 0 && address < end && slot(address).getShort(LENGTH) != 0;
  }

  /** A writable view of a record. */
  ByteBuffer get(int address) {
    ByteBuffer chunk = chunks.get(address / CHUNK_UNITS);
    int offset = address % CHUNK_UNITS * UNIT_BYTES;
    return chunk.slice(offset + HEADER_BYTES, chunk.getShort(offset + LENGTH));
  }

  void remove(int address) {
    ByteBuffer slot = slot(address);
    int units = slot.getShort(0);
    slot.putShort(LENGTH, (short) 0).putInt(NEXT_FREE, firstFreeByUnits[units]);
    firstFreeByUnits[units] = address;
  }

  /** Returns the used and the free slots. The rest of a chunk that has no slot begins with 0. */
  IntStream slots() {
    return IntStream.iterate(
            1,
            at -> at < chunks.size() * CHUNK_UNITS,
            at -> slot(at).getShort(0) == 0 ? nextChunk(at) : at + slot(at).getShort(0))
        .filter(at -> slot(at).getShort(0) != 0);
  }

  private int append(int units) {
    int address = end + units > nextChunk(end) ? nextChunk(end) : end;
    if (address / CHUNK_UNITS == chunks.size()) {
      addChunk();
    }
    slot(address).putShort(0, (short) units);
    VarHandle.storeStoreFence();
    end = address + units;
    return address;
  }

  private void addChunk() {
    if (file == null) {
      chunks.add(ByteBuffer.allocateDirect(CHUNK_BYTES));
      return;
    }
    long start = (long) chunks.size() * CHUNK_BYTES;
    try (FileChannel channel = FileChannel.open(file, CREATE, READ, WRITE)) {
      // Written zeros, because a store into a hole of a full file system raises SIGBUS.
      while (channel.size() < start + CHUNK_BYTES) {
        channel.write(ByteBuffer.allocate(CHUNK_BYTES / 16), channel.size());
      }
      chunks.add(channel.map(FileChannel.MapMode.READ_WRITE, start, CHUNK_BYTES));
    } catch (IOException e) {
      throw new UncheckedIOException(file + " cannot grow beyond " + start + " bytes", e);
    }
  }

  private ByteBuffer slot(int address) {
    int offset = address % CHUNK_UNITS * UNIT_BYTES;
    return chunks.get(address / CHUNK_UNITS).slice(offset, CHUNK_BYTES - offset);
  }

  private static int nextChunk(int address) {
    return (address / CHUNK_UNITS + 1) * CHUNK_UNITS;
  }

  private static int units(int recordBytes) {
    return Math.ceilDiv(HEADER_BYTES + recordBytes, UNIT_BYTES);
  }
}
