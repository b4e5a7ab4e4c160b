package io.blockring.cachectl;

import java.util.ArrayList;
import java.util.List;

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

  /** A function that may fail. */
  public interface Mapper<T, R> {
    R apply(T item) throws CommandFailure;
  }

  /** Maps the items in their order, until one fails. A stream could not pass the failure on. */
  public static <T, R> List<R> map(Iterable<T> items, Mapper<T, R> mapper) throws CommandFailure {
    List<R> results = new ArrayList<>();
    for (T item : items) {
      results.add(mapper.apply(item));
    }
    return results;
  }
}
