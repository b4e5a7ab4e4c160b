package io.blockring.node.cluster.membership;

import io.blockring.wire.v1.Problem;
import java.util.Locale;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Makes the problems that members report and that {@code cachectl status} shows. */
public final class Problems {
  public static final String NODE_SLOW = "node_slow";

  /** The name that Java puts before an error's text. Group 2 is there if words follow. */
  private static final Pattern EXCEPTION =
      Pattern.compile(
          "(?<![^\\s(])(?:[a-z]\\w*\\.){2,9}([A-Z]\\w*)(?:Exception|Error)\\b(: (?!/))?");

  private Problems() {}

  public static Problem degraded(String code, String subject, String message) {
    return of(Problem.Health.DEGRADED, code, subject, message);
  }

  public static Problem affectingReaders(String code, String subject, String message) {
    return of(Problem.Health.READERS_AFFECTED, code, subject, message);
  }

  public static Problem of(Problem.Health severity, String code, String subject, String message) {
    return Problem.newBuilder()
        .setSeverity(severity)
        .setCode(code)
        .setSubject(subject)
        .setMessage(EXCEPTION.matcher(message).replaceAll(Problems::inWords))
        .build();
  }

  /** A name that stands alone or before a path is all that says what happened. */
  private static String inWords(MatchResult name) {
    return name.group(2) != null
        ? ""
        : name.group(1).replaceAll("(?<=[a-z])(?=[A-Z])", " ").toLowerCase(Locale.ROOT);
  }
}
