package io.blockring.chaos;

import io.blockring.demo.SampleFile;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * A bucket's first content and all its changes, drawn in advance from a seed. A few keys change
 * often. Many others never change, and push those out of the tables. Immutable.
 */
final class BucketScript implements Observer.Script {
  private static final List<String> FOLDERS_THAT_GO = List.of("a/", "a/b/", "a/b/c/", "d/", "e/");

  /** {@code d-x} lies between {@code d} and {@code d/}. {@code large/} has several pages. */
  private static final List<String> CHANGING =
      List.of(
          "top",
          "a/0",
          "a/1",
          "a/z",
          "a/b/0",
          "a/b/z",
          "a/b/c/0",
          "a/b/c/1",
          "d-x",
          "d/0",
          "d/1",
          "d/2",
          "e/f/only",
          "large/0",
          "large/123-x",
          "large/124-x",
          "large/300-x",
          "large/z",
          "still/3/50-x");

  /** A mount treats files of up to 1 MiB differently. */
  private static final int LARGE_BYTES = 1_100_000;

  /** A version's first 16 bytes are its ETag. */
  static final int MIN_BYTES = 16;

  /**
   * One change.
   *
   * @param keys one key, or all keys of a folder that is deleted
   * @param next null for a deletion
   * @param hasEvent whether the bucket tells the cluster
   */
  record Change(List<String> keys, @Nullable SampleFile next, boolean hasEvent) {}

  private final List<SampleFile> first = new ArrayList<>();
  private final List<Change> changes = new ArrayList<>();
  private final NavigableSet<String> keys = new TreeSet<>(CHANGING);
  private final Map<String, List<SampleFile>> versions = new HashMap<>();

  BucketScript(RandomGenerator choices, int changeCount) {
    for (int i = 0; i < 600; i++) {
      first.add(version("large/%03d".formatted(i), 100));
    }
    for (int i = 0; i < 700; i++) {
      first.add(version("still/%d/%02d".formatted(i / 100, i % 100), 100));
    }
    for (String key : CHANGING) {
      if (choices.nextBoolean()) {
        first.add(version(key, 100));
      }
    }
    for (int i = 0; i < changeCount; i++) {
      changes.add(draw(choices));
    }
  }

  List<SampleFile> first() {
    return List.copyOf(first);
  }

  List<Change> changes() {
    return List.copyOf(changes);
  }

  /** Chooses what to ask about after this many changes. It prefers keys that have just changed. */
  String keyToAsk(RandomGenerator choices, int changesDone) {
    int recent = changesDone - choices.nextInt(4);
    return switch (choices.nextInt(5)) {
      case 0 -> any(first, choices).path();
      case 1 -> any(CHANGING, choices);
      default ->
          any(
              recent >= 0 && recent < changes.size() ? changes.get(recent).keys() : CHANGING,
              choices);
    };
  }

  @Override
  public NavigableSet<String> keys() {
    return Collections.unmodifiableNavigableSet(keys);
  }

  @Override
  public List<SampleFile> versions(String key) {
    return Collections.unmodifiableList(versions.getOrDefault(key, List.of()));
  }

  static <T> T any(List<T> values, RandomGenerator choices) {
    return values.get(choices.nextInt(values.size()));
  }

  private Change draw(RandomGenerator choices) {
    String key = any(CHANGING, choices);
    boolean hasEvent = choices.nextInt(4) == 0;
    List<SampleFile> earlier = versions.getOrDefault(key, List.of());
    long sameSize = earlier.isEmpty() ? MIN_BYTES : earlier.getLast().size();
    return switch (choices.nextInt(10)) {
      case 0 -> {
        String folder = any(FOLDERS_THAT_GO, choices);
        yield new Change(
            CHANGING.stream().filter(each -> each.startsWith(folder)).toList(), null, hasEvent);
      }
      case 1, 2 -> new Change(List.of(key), null, hasEvent);
      case 3 -> new Change(List.of(key), version(key, sameSize), hasEvent);
      case 4 ->
          new Change(List.of(key), version(key, LARGE_BYTES + choices.nextInt(4000)), hasEvent);
      default ->
          new Change(List.of(key), version(key, MIN_BYTES + choices.nextInt(4000)), hasEvent);
    };
  }

  private SampleFile version(String key, long size) {
    List<SampleFile> all = versions.computeIfAbsent(key, _ -> new ArrayList<>());
    all.add(SampleFile.ofBytes(key, size, 1).withVersion(all.size() + 1));
    keys.add(key);
    return all.getLast();
  }
}
