package io.blockring.cachectl;

import java.io.ByteArrayOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The variables, streams and clock of the process, which tests replace.
 *
 * @param out takes text and bytes; a failed write is noticed at the end of the command
 * @param isTerminal someone watches {@code err}, so a line may be redrawn
 * @param keyboard the user's answers to questions on {@code err}; null when nobody can be asked
 */
public record Environment(
    Map<String, String> variables,
    PrintStream out,
    PrintStream err,
    boolean isTerminal,
    @Nullable InputStream keyboard,
    Pause pause) {

  public Environment {
    out = new EscapingStream(out);
    err = new EscapingStream(err);
  }

  /** Sleeps between two polls. Tests replace it, so that they need not wait. */
  @FunctionalInterface
  public interface Pause {
    void pause(Duration length) throws InterruptedException;
  }

  /**
   * Returns the real environment. The launcher says whether there is a terminal, because asking
   * here would load a console.
   */
  public static Environment ofProcess() {
    FileOutputStream standardOutput = new FileOutputStream(FileDescriptor.out);
    return new Environment(
        System.getenv(),
        new PrintStream(standardOutput, false, StandardCharsets.UTF_8),
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
        Boolean.getBoolean("cachectl.terminal"),
        Boolean.getBoolean("cachectl.keyboard") ? System.in : null,
        Thread::sleep);
  }

  /**
   * Asks the user.
   *
   * @return the typed line without spaces around it; null when there is no keyboard
   */
  public @Nullable String ask(String question) throws IOException {
    if (keyboard == null) {
      return null;
    }
    err.print(question + " ");
    err.flush();
    ByteArrayOutputStream typed = new ByteArrayOutputStream();
    for (int next = keyboard.read(); next >= 0 && next != '\n'; next = keyboard.read()) {
      typed.write(next);
    }
    return typed.toString(StandardCharsets.UTF_8).strip();
  }

  /** Returns an environment variable; empty when it is not set. */
  public String variable(String name) {
    return variables.getOrDefault(name, "");
  }
}
