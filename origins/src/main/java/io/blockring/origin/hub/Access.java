package io.blockring.origin.hub;

/** What the Hub says about one reader and one repository. */
public enum Access {
  /** Everybody may read the repository. */
  PUBLIC,
  /** The repository is gated or private, and the reader's token may read it. */
  GRANTED,
  /** The repository is gated, and the reader has no token that may read it. */
  GATED,
  /** The repository has a new name, which the volume does not allow. */
  RENAMED,
  /** There is no such repository, or it is private. The Hub does not tell the two apart. */
  NOT_FOUND;

  public boolean isYes() {
    return this == PUBLIC || this == GRANTED;
  }
}
