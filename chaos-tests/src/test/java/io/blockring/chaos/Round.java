package io.blockring.chaos;

import io.blockring.chaos.WriteHistory.Read;
import io.blockring.chaos.WriteHistory.Write;
import io.blockring.demo.SampleFile;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/**
 * The keys of one fault, and all that was written to them and read from them. Each fault has a
 * folder of its own, because a write with an unknown outcome keeps its key out of the caches for a
 * long time. Safe for many threads.
 */
final class Round implements Observer.Script {
  /** Writers change these keys all the time, so a fault begins in the middle of writes. */
  static final List<String> HOT = List.of("hot/0", "hot/1", "hot/deep/er/0");

  /**
   * Writers leave these keys alone until the fault has begun, so everybody has copies of them by
   * then. They lie in many folders, because each folder has its own owners.
   */
  static final List<String> CALM =
      List.of("top", "a/0", "a/1", "a/b/0", "c/d/0", "e/0", "f/0", "g/0");

  /** Only a write that the bucket commits late changes this key, so no other write mends it. */
  static final String LATE = "late/0";

  static final List<String> KEYS =
      Stream.of(HOT, CALM, List.of(LATE)).flatMap(List::stream).toList();

  private static final NavigableSet<String> SORTED =
      Collections.unmodifiableNavigableSet(new TreeSet<>(KEYS));

  final Queue<Write> writes = new ConcurrentLinkedQueue<>();
  final Queue<Read> reads = new ConcurrentLinkedQueue<>();
  private final int number;
  private final AtomicInteger lastVersion = new AtomicInteger();
  private final Map<String, List<SampleFile>> versions = new ConcurrentHashMap<>();

  Round(int number) {
    this.number = number;
  }

  /** Returns the folder in the writable volume, with its slash. */
  String folder() {
    return "round-" + number + "/";
  }

  /** Returns a new version. Its number adds to its size, so that a {@code stat} tells it. */
  SampleFile nextVersion(String key, int minBytes) {
    int version = lastVersion.incrementAndGet();
    SampleFile file = SampleFile.ofBytes(key, minBytes + version, number).withVersion(version);
    versions(key).add(file);
    return file;
  }

  @Override
  public NavigableSet<String> keys() {
    return SORTED;
  }

  @Override
  public List<SampleFile> versions(String key) {
    return versions.computeIfAbsent(key, _ -> new CopyOnWriteArrayList<>());
  }
}
