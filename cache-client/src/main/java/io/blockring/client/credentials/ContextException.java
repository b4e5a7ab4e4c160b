package io.blockring.client.credentials;

/** A {@link ContextFile} cannot be used. The message names the file and is meant for the user. */
public final class ContextException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** What is wrong. */
  public enum Kind {
    INVALID,
    NOT_FOUND,
    CANNOT_WRITE
  }

  private final Kind kind;

  ContextException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  public Kind kind() {
    return kind;
  }
}
