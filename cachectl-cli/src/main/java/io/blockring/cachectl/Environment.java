package io.blockring.cachectl;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * What surrounds the process.
 *
 * @param out text; errors of it are found at the end of the command
 * @param bytes the same place as {@code out}, for objects
 * @param isTerminal someone watches {@code err}, so a line may be redrawn
 * @param keyboard what someone types who is asked on {@code err}; null when nobody can be
 */
public record Environment(
    Map<String, String> variables,
    PrintStream out,
    OutputStream bytes,
    PrintStream err,
    boolean isTerminal,
    @Nullable InputStream keyboard,
    Pause pause) {

  public Environment {
    out = new EscapingStream(out);
    err = new EscapingStream(err);
  }

  /** Where nobody can be asked anything. */
  public Environment(
      Map<String, String> variables,
      PrintStream out,
      OutputStream bytes,
      PrintStream err,
      boolean isTerminal,
      Pause pause) {
    this(variables, out, bytes, err, isTerminal, null, pause);
  }

  /** Waits; tests do not. */
  @FunctionalInterface
  public interface Pause {
    void pause(Duration length) throws InterruptedException;
  }

  /** The real one. The launcher knows about the terminal: asking here would load a console. */
  public static Environment ofProcess() {
    FileOutputStream standardOutput = new FileOutputStream(FileDescriptor.out);
    return new Environment(
        System.getenv(),
        new PrintStream(standardOutput, false, StandardCharsets.UTF_8),
        standardOutput,
        new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
        Boolean.getBoolean("cachectl.terminal"),
        Boolean.getBoolean("cachectl.keyboard") ? System.in : null,
        Thread::sleep);
  }

  /**
   * Asks the user.
   *
   * @return null when nobody is; what was typed up to the end of the line, without spaces around it
   */
  public @Nullable String ask(String question) throws IOException {
    if (keyboard == null) {
      return null;
    }
    err.print(question + " ");
    err.flush();
    StringBuilder typed = new StringBuilder();
    for (int next = keyboard.read(); next >= 0 && next != '\n'; next = keyboard.read()) {
      typed.append((char) next);
    }
    return typed.toString().strip();
  }

  /** Empty when it is not set. */
  public String variable(String name) {
    return variables.getOrDefault(name, "");
  }
}
