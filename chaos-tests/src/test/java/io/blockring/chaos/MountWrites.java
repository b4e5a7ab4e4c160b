package io.blockring.chaos;

import io.blockring.chaos.BucketHistory.Answer;
import io.blockring.chaos.BucketHistory.Sight;
import io.blockring.chaos.WriteHistory.Outcome;
import io.blockring.chaos.WriteHistory.Write;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.random.RandomGenerator;

/** Saves, renames and deletes in a writable mount, and records what it was told. */
record MountWrites(String place, MountedDirectory mount, Round round) {
  private interface Calls {
    void make() throws IOException;
  }

  /** Changes one of these keys. Returns whether the mount acknowledged it. */
  boolean any(List<String> keys, RandomGenerator choices) {
    String key = BucketScript.any(keys, choices);
    Path target = mount.path(round.folder() + key);
    int kind = choices.nextInt(5);
    if (kind == 0) {
      return record("unlink", Sight.absent(key), () -> Files.delete(target));
    }
    SampleFile file = round.nextVersion(key, BucketScript.any(S3Writes.SIZES, choices));
    Path first = kind < 3 ? target : mount.path("sources/" + round.folder() + file.version());
    return record(
        kind < 3 ? "close" : kind == 3 ? "rename of an open file" : "rename of a closed file",
        Sight.of(file),
        () -> {
          Files.createDirectories(target.getParent());
          Files.createDirectories(first.getParent());
          try (OutputStream out = Files.newOutputStream(first)) {
            out.write(S3Writes.bytes(file));
            if (kind == 3) {
              Files.move(first, target, StandardCopyOption.ATOMIC_MOVE);
            }
          }
          if (kind == 4) {
            Files.move(first, target, StandardCopyOption.ATOMIC_MOVE);
          }
        });
  }

  private boolean record(String what, Sight wanted, Calls calls) {
    long began = System.nanoTime();
    Outcome outcome = Outcome.ACKNOWLEDGED;
    String detail = "";
    try {
      calls.make();
    } catch (IOException e) {
      detail = e.toString();
      // The last of two writers wins, so only a deletion can lose against another version.
      boolean isOvertaken =
          e instanceof NoSuchFileException
              || (!wanted.isPresent() && detail.contains("Stale file handle"));
      outcome = isOvertaken ? Outcome.OVERTAKEN : Outcome.UNKNOWN;
      discardJournal();
    }
    Answer answer = new Answer(what, began, System.nanoTime(), List.of(wanted));
    round.writes.add(new Write(place, answer, outcome, detail));
    return outcome == Outcome.ACKNOWLEDGED;
  }

  /** A failed commit would hold the next changes back. */
  private void discardJournal() {
    try {
      mount.discardJournal();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
