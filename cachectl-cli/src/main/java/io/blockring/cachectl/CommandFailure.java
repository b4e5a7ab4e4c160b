package io.blockring.cachectl;

/**
 * A command that cannot do what was asked. The message is shown to the user without any other
 * context.
 */
public final class CommandFailure extends Exception {
  private static final long serialVersionUID = 1L;

  private final ExitCode exitCode;

  public CommandFailure(ExitCode exitCode, String message) {
    super(message);
    this.exitCode = exitCode;
  }

  /** Returns the failure for an option's value that breaks a rule, such as {@code at least 1}. */
  public static CommandFailure mustBe(String option, Object value, String rule) {
    return usage(option + " is " + value + ", but must be " + rule);
  }

  public static CommandFailure usage(String message) {
    return new CommandFailure(ExitCode.USAGE, message);
  }

  public ExitCode exitCode() {
    return exitCode;
  }

  /** Whether the same request may succeed later. */
  public boolean isTransient() {
    return exitCode == ExitCode.UNAVAILABLE || exitCode == ExitCode.BUSY;
  }
}
