package io.blockring.warmup;

import io.blockring.client.read.ReadException;
import io.blockring.wire.v1.FillResult;

/**
 * What became of an object, or of some of its blocks.
 *
 * @param reason what went wrong, for people; empty when nothing did
 */
public record WarmupResult(Outcome outcome, String reason) {
  public static final WarmupResult OK = new WarmupResult(Outcome.RESIDENT, "");
  public static final WarmupResult NO_CHECKSUM =
      new WarmupResult(
          Outcome.NO_CHECKSUM, "the bucket has no full-object checksum of this version");
  static final WarmupResult MISSING = new WarmupResult(Outcome.MISSING, "");

  /** The outcomes, from the best to the worst. */
  public enum Outcome {
    /** The owners had the bytes already. */
    RESIDENT,
    FETCHED,
    /** The owners lack the bytes, and were not asked to fetch them. */
    MISSING,
    /** The next pass may succeed. */
    FAILED,
    /** Another pass would fail in the same way. */
    REFUSED,
    NO_SPACE,
    /** The object is resident, but the bucket has no checksum to compare it with. */
    NO_CHECKSUM,
    /** The object is resident, but its bytes differ from the bucket's. */
    DIFFERENT
  }

  static WarmupResult of(Exception e) {
    boolean isRefused =
        e instanceof ReadException read
            && (read.kind() == ReadException.Kind.DENIED
                || read.kind() == ReadException.Kind.ARCHIVED);
    return new WarmupResult(
        isRefused ? Outcome.REFUSED : Outcome.FAILED, String.valueOf(e.getMessage()));
  }

  static WarmupResult of(String owner, FillResult block) {
    return switch (block.getOutcome()) {
      case RESIDENT_BEFORE -> OK;
      case FETCHED -> new WarmupResult(Outcome.FETCHED, "");
      case CHANGED, FAILED, UNRECOGNIZED ->
          new WarmupResult(Outcome.FAILED, owner + ": " + block.getReason());
      case NO_SPACE ->
          new WarmupResult(Outcome.NO_SPACE, owner + " has no space for it: " + block.getReason());
    };
  }

  WarmupResult orWorse(WarmupResult other) {
    return outcome.compareTo(other.outcome) >= 0 ? this : other;
  }
}
