package io.blockring.chaos;

import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.chaos.WriteHistory.Commit;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One job's save into a folder of its own: some random steps, and then a marker. It compares the
 * bucket with what it was told, after each step and at the end. An error ends it, but after a
 * failed {@code close} it still writes the marker, as safetensors' callers do. One thread may use
 * it.
 */
final class Save {
  static final String IN_PARTS = "files in parts";

  private static final String MARKER = "done";
  private static final Duration MAX_OPEN = Duration.ofMillis(800);
  private static final int STEPS = 5;
  private static final int PIECE_BYTES = 1 << 20;
  private static final int PART_BYTES = 16 << 20;

  enum Step {
    CREATE,
    OVERWRITE,
    APPEND,
    FSYNC,
    RENAME_OPEN,
    RENAME_CLOSED,
    RENAME_FOLDER,
    UNLINK
  }

  /**
   * What all saves share.
   *
   * @param count is told each acknowledged step, and each error
   */
  record Scene(
      MountedDirectory mount,
      LoggedBucket bucket,
      Consumer<String> count,
      Predicate<String> wasCounted,
      Consumer<String> problems) {}

  /** A file's bytes; those of a smaller size with the same seed are its beginning. */
  private record Content(long seed, long size) {
    static final Content ABSENT = new Content(0, -1);

    SampleFile bytes() {
      return SampleFile.ofBytes("", size, seed);
    }
  }

  final String folder;
  private final Scene scene;
  private final RandomGenerator choices;
  private final List<String> story = new ArrayList<>();

  /** What the bucket may have under each name. An acknowledgement leaves one choice. */
  private final Map<String, List<Content>> allowed = new TreeMap<>();

  /** The old name of a file may be gone only if the new one has its bytes. */
  private final Map<String, Map.Entry<String, Content>> failedRenames = new HashMap<>();

  private final List<String> closed = new ArrayList<>();
  private Map.@Nullable Entry<String, Content> failedClose;
  private int names;
  private volatile boolean hasEnded;
  private volatile boolean hasFailed;

  Save(Scene scene, String folder, RandomGenerator choices) {
    this.scene = scene;
    this.folder = folder;
    this.choices = choices;
  }

  /** Returns whether every call succeeded. */
  boolean run() {
    hasFailed = !takeSteps();
    hasEnded = true;
    return !hasFailed;
  }

  boolean hasEnded() {
    return hasEnded;
  }

  boolean hasFailed() {
    return hasFailed;
  }

  String story() {
    return String.join("\n  ", story);
  }

  private boolean takeSteps() {
    try {
      Files.createDirectories(path(""));
      try {
        for (int i = 0; i < STEPS; i++) {
          Step step =
              closed.isEmpty() ? Step.CREATE : Step.values()[choices.nextInt(Step.values().length)];
          tell(step.name());
          take(step);
          scene.count().accept(step.name());
        }
      } catch (IOException e) {
        if (failedClose == null) {
          throw e;
        }
        tell("close: " + e);
        scene.count().accept("failed close");
      }
      write(MARKER, new Content(choices.nextLong(), choices.nextInt(2) * 20), 0, null);
      return failedClose == null;
    } catch (IOException e) {
      tell(e.toString());
      scene
          .count()
          .accept("error: " + e.toString().replaceAll(".*: /.*: |java.io.IOException: |: /.*", ""));
      return false;
    }
  }

  private void take(Step step) throws IOException {
    String old = closed.isEmpty() ? "" : BucketScript.any(closed, choices);
    String fresh = "file-" + ++names;
    String target = choices.nextBoolean() ? fresh : old;
    switch (step) {
      case CREATE -> write(fresh, anyContent(), 0, null);
      case OVERWRITE -> write(old, anyContent(), 0, null);
      case APPEND -> {
        Content before = saved(old);
        write(
            old,
            new Content(before.seed, before.size + choices.nextInt(1, 50_000)),
            before.size,
            null);
      }
      case FSYNC -> write(fresh, anyContent(), 0, step);
      case RENAME_OPEN -> renameOpen((choices.nextBoolean() ? ".tmp" : "open-") + names, target);
      case RENAME_CLOSED -> {
        write("closed-" + names, anyContent(), 0, null);
        rename("closed-" + names, target, Map.of("", saved("closed-" + names)));
      }
      case RENAME_FOLDER -> {
        String from = "folder-" + names;
        Files.createDirectory(path(from));
        Map<String, Content> below = Map.of("/a", anyContent(), "/b", anyContent());
        for (Map.Entry<String, Content> file : below.entrySet()) {
          write(from + file.getKey(), file.getValue(), 0, null);
        }
        rename(from, "moved-" + names, below);
      }
      case UNLINK -> {
        ask(old, Content.ABSENT);
        Files.delete(path(old));
        acknowledged(old, Content.ABSENT);
      }
    }
  }

  private Content anyContent() {
    int size = choices.nextInt(100, choices.nextInt(4) == 0 ? 300_000 : 5_000);
    // Large files are slow, but each run must save one.
    boolean isLarge = choices.nextInt(scene.wasCounted().test(IN_PARTS) ? 40 : 4) == 0;
    return new Content(choices.nextLong(), size + (isLarge ? PART_BYTES : 0));
  }

  /**
   * @param from the file has the bytes before this offset already
   * @param step FSYNC for one in the middle
   */
  private void write(String name, Content content, long from, @Nullable Step step)
      throws IOException {
    boolean isWritten = false;
    tell("write " + name + " " + content);
    try (FileChannel file = open(name, from)) {
      if (step == Step.FSYNC) {
        Content half = new Content(content.seed, content.size / 2);
        copy(half, file);
        sync(name, half, file);
      }
      copy(content, file);
      ask(name, content);
      if (from > 0) {
        file.force(true); // The close of a busy log does not wait for the bucket.
      }
      isWritten = true;
    } catch (IOException e) {
      if (isWritten && !name.equals(MARKER) && from == 0) {
        failedClose = Map.entry(name, content);
      }
      throw e;
    }
    acknowledged(name, content);
  }

  private void renameOpen(String name, String target) throws IOException {
    Content content = anyContent();
    try (FileChannel file = open(name, 0)) {
      copy(content, file);
      ask(name, content);
      if (choices.nextInt(4) == 0) {
        sync(name, content, file);
      }
      rename(name, target, Map.of("", content));
    }
  }

  private void sync(String name, Content content, FileChannel file) throws IOException {
    tell("fsync " + name);
    ask(name, content);
    file.force(true);
    acknowledged(name, content);
  }

  /**
   * @param moved the files, by what their names have after {@code from}
   */
  private void rename(String from, String to, Map<String, Content> moved) throws IOException {
    tell("rename " + from + " to " + to + " " + moved);
    moved.forEach((rest, content) -> ask(to + rest, content));
    try {
      Files.move(path(from), path(to), StandardCopyOption.ATOMIC_MOVE);
    } catch (IOException e) {
      moved.forEach(
          (rest, content) -> failedRenames.put(from + rest, Map.entry(to + rest, content)));
      throw e;
    }
    moved.forEach((rest, content) -> {
      acknowledged(to + rest, content);
      acknowledged(from + rest, Content.ABSENT);
    });
  }

  private FileChannel open(String name, long from) throws IOException {
    return FileChannel.open(
        path(name),
        StandardOpenOption.CREATE,
        StandardOpenOption.WRITE,
        from > 0 ? StandardOpenOption.APPEND : StandardOpenOption.TRUNCATE_EXISTING);
  }

  /** Writes the bytes from the file's position on. */
  private void copy(Content content, FileChannel file) throws IOException {
    for (long at = file.position(); at < content.size; ) {
      ByteBuffer piece = ByteBuffer.allocate((int) Math.min(PIECE_BYTES, content.size - at));
      content.bytes().read(at, piece);
      at += file.write(piece.flip());
    }
    // A fault shall often begin while the file is open, or it would only fail an open.
    LockSupport.parkNanos(choices.nextLong(MAX_OPEN.toNanos()));
  }

  private Path path(String name) {
    return scene.mount().path(folder + name);
  }

  private Content saved(String name) {
    return allowed(name).getFirst();
  }

  private List<Content> allowed(String name) {
    return allowed.computeIfAbsent(name, _ -> new ArrayList<>(List.of(Content.ABSENT)));
  }

  private void ask(String name, Content content) {
    allowed(name).add(content);
  }

  private void acknowledged(String name, Content content) {
    allowed.put(name, new ArrayList<>(List.of(content)));
    closed.remove(name);
    if (content.size > 0 && name.startsWith("file-")) {
      closed.add(name);
    }
    if (content.size > PART_BYTES) {
      scene.count().accept(IN_PARTS);
    }
    if (!has(name, content)) {
      report(name + " was acknowledged as " + content + ", but the bucket has " + object(name));
    }
  }

  /** Frees the memory that the bucket needs for this save's large files. */
  void compact() {
    allowed.forEach((name, contents) -> {
      SampleFile object = object(name);
      for (Content content : contents) {
        if (object != null && content.size > PART_BYTES && isEqual(object, content)) {
          scene.bucket().compact(object, content.bytes().at(folder + name));
        }
      }
    });
  }

  /** Judges the bucket, when nothing is on its way any more. */
  void checkAtEnd() {
    scene.bucket().objects().subMap(folder, folder + Character.MAX_VALUE).keySet().stream()
        .filter(key -> !key.endsWith("/"))
        .forEach(key -> allowed(key.substring(folder.length())));
    allowed.forEach((name, contents) -> {
      if (contents.stream().noneMatch(one -> has(name, one)) && !isExcused(name)) {
        report(name + " must be one of " + contents + ", but the bucket has " + object(name));
      }
    });
    if (failedClose != null) {
      checkFailedClose(failedClose.getKey(), failedClose.getValue());
    }
  }

  private boolean isExcused(String name) {
    SampleFile object = object(name);
    Map.Entry<String, Content> moved = failedRenames.get(name);
    return object == null && moved != null && has(moved.getKey(), moved.getValue());
  }

  private void checkFailedClose(String name, Content content) {
    if (!has(name, content)) {
      report("the journal has not saved " + name + ", whose close has failed");
    }
    // A failed save holds back only the new files of its own folder.
    boolean isThere = name.contains("/");
    for (Commit commit : scene.bucket().log(folder)) {
      Sight state = commit.state();
      isThere |= state.name().equals(name) && Long.valueOf(content.size).equals(state.size());
      if (state.name().equals(MARKER) && !isThere) {
        report("the marker came before " + name + ", whose close had failed");
      }
    }
  }

  private @Nullable SampleFile object(String name) {
    return scene.bucket().objects().get(folder + name);
  }

  private boolean has(String name, Content content) {
    SampleFile object = object(name);
    return object == null ? content.equals(Content.ABSENT) : isEqual(object, content);
  }

  private static boolean isEqual(SampleFile object, Content content) {
    boolean isEqual = object.size() == content.size;
    for (long at = 0; isEqual && at < content.size; at += PIECE_BYTES) {
      ByteBuffer piece = ByteBuffer.allocate((int) Math.min(PIECE_BYTES, content.size - at));
      object.read(at, piece);
      isEqual = content.bytes().firstDifference(at, piece.flip()) < 0;
    }
    return isEqual;
  }

  private void tell(String event) {
    story.add(Instant.now() + " " + event);
  }

  void report(String problem) {
    scene.problems().accept(folder + ": " + problem + "\n  " + story());
  }
}
