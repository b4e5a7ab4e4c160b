package io.blockring.mount;

import java.io.IOException;

/** Ends a command with one line and an exit status. The statuses are those of all of cachectl. */
final class MountFailure extends Exception {
  static final int USAGE = 64;
  static final int CONFLICT = 65;
  static final int NOT_FOUND = 66;
  static final int UNAVAILABLE = 69;
  static final int INTERNAL = 70;

  /** This machine does not permit FUSE: {@code EX_OSFILE}. */
  static final int NO_FUSE = 72;

  static final int DENIED = 77;
  static final int CONFIG = 78;

  private static final long serialVersionUID = 1L;

  private final int status;

  MountFailure(int status, String message) {
    super(message);
    this.status = status;
  }

  MountFailure(int status, String message, Throwable cause) {
    super(message, cause);
    this.status = status;
  }

  MountFailure(int status, Exception cause) {
    this(status, String.valueOf(cause.getMessage()), cause);
  }

  /** The command line breaks a rule. */
  static MountFailure wrong(String message) {
    return new MountFailure(USAGE, message);
  }

  static MountFailure unusable(String input, IOException cause) {
    return new MountFailure(CONFIG, input + " cannot be used: " + cause.getMessage(), cause);
  }

  int status() {
    return status;
  }
}
