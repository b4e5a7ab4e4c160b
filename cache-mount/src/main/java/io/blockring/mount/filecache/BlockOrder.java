package io.blockring.mount.filecache;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntUnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/**
 * The blocks of a cached file that nobody fetches yet. The next one is a random block of the owner
 * that has sent the smallest part of its share. So hosts that start one file together ask for
 * different blocks, and each host uses all owners evenly. Not safe for many threads.
 */
final class BlockOrder {
  private static final class Owner {
    /** May still contain blocks that were taken out of order. */
    final Deque<Integer> queue = new ArrayDeque<>();

    int blocks;
    int taken;

    double progress() {
      return (taken + 0.5) / blocks;
    }
  }

  private final Map<Integer, Owner> owners = new LinkedHashMap<>();
  private final Owner[] ownerOfBlock;
  private final BitSet taken = new BitSet();

  BlockOrder(int blocks, IntUnaryOperator ownerOf, RandomGenerator random) {
    this.ownerOfBlock = new Owner[blocks];
    List<Integer> shuffled = new ArrayList<>(IntStream.range(0, blocks).boxed().toList());
    Collections.shuffle(shuffled, random);
    for (int block : shuffled) {
      Owner owner = owners.computeIfAbsent(ownerOf.applyAsInt(block), _ -> new Owner());
      owner.queue.add(block);
      owner.blocks++;
      ownerOfBlock[block] = owner;
    }
  }

  /** Takes a block out of order; false when it was taken before. */
  boolean take(int block) {
    if (taken.get(block)) {
      return false;
    }
    taken.set(block);
    ownerOfBlock[block].taken++;
    return true;
  }

  /** Takes the next block; -1 when all are taken. */
  int takeNext() {
    Owner slowest = null;
    for (Owner owner : owners.values()) {
      if (owner.taken < owner.blocks
          && (slowest == null || owner.progress() < slowest.progress())) {
        slowest = owner;
      }
    }
    while (slowest != null) {
      int block = slowest.queue.remove();
      if (take(block)) {
        return block;
      }
    }
    return -1;
  }

  /** Puts back a block whose fetch failed. */
  void putBack(int block) {
    Owner owner = ownerOfBlock[block];
    taken.clear(block);
    owner.taken--;
    if (!owner.queue.contains(block)) {
      owner.queue.add(block);
    }
  }
}
