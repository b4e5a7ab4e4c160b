package io.blockring.node.config;

import com.google.common.base.Throwables;
import java.io.IOException;

/**
 * The node cannot start, and a person must change something first. The message is printed as it is:
 * what was found, what is needed, which setting to change.
 */
public class StartException extends Exception {
  private static final long serialVersionUID = 1L;

  public StartException(String message) {
    super(message);
  }

  public StartException(String message, Throwable cause) {
    super(message, cause);
  }

  /**
   * A port that could not be opened.
   *
   * @param purpose as in {@code "block port"}
   * @param setting the key that moves it, as in {@code ports.blocks}
   */
  public static StartException port(
      String purpose, String setting, String host, int port, IOException cause) {
    String reason = String.valueOf(Throwables.getRootCause(cause).getMessage());
    String advice =
        reason.contains("in use")
            ? "another process has it (ss -ltnp 'sport = :%d' shows which); stop that one or set %s"
                .formatted(port, setting)
            : reason + " (" + setting + ")";
    return new StartException(
        "the %s cannot listen on %s:%d: %s".formatted(purpose, host, port, advice), cause);
  }
}
