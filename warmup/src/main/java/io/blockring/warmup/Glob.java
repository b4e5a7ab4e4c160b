package io.blockring.warmup;

import java.util.HashMap;
import java.util.Map;

/**
 * A pattern of names: {@code *} is anything but a slash, {@code **} anything, {@code ?} one
 * character that is no slash, and {@code \} takes the next character as it is. A pattern that
 * begins with a slash must match a whole path, and any other its last parts, as with rsync. One
 * that ends with a slash takes all of that folder. Safe for many threads.
 *
 * <p>Matching reads each character once and never goes back (the shift-and algorithm). Bit n of a
 * mask stands for the state in which n characters of the pattern, stars aside, have matched.
 */
public final class Glob {
  private final boolean isOfWholePath;
  private final int finalState;
  private final Map<Integer, long[]> literals = new HashMap<>();
  private final long[] questionMarks;
  private final long[] stars;
  private final long[] doubleStars;

  public Glob(String pattern) {
    isOfWholePath = pattern.contains("/");
    boolean isRelative = isOfWholePath && !pattern.startsWith("/") && !pattern.startsWith("**");
    String whole = (isRelative ? "**/" : "") + pattern + (pattern.endsWith("/") ? "**" : "");
    int[] text = whole.codePoints().toArray();
    int words = text.length / Long.SIZE + 1;
    questionMarks = new long[words];
    stars = new long[words];
    doubleStars = new long[words];
    int state = 0;
    for (int i = 0; i < text.length; i++) {
      if (text[i] == '*') {
        set(has(stars, state) ? doubleStars : stars, state);
      } else if (text[i] == '?') {
        set(questionMarks, state++);
      } else {
        int literal = text[i] == '\\' && i + 1 < text.length ? text[++i] : text[i];
        set(literals.computeIfAbsent(literal, _ -> new long[words]), state++);
      }
    }
    finalState = state;
  }

  public boolean matches(String path) {
    long[] states = new long[stars.length];
    set(states, 0);
    int at = isOfWholePath ? 0 : path.lastIndexOf('/') + 1;
    while (at < path.length()) {
      int character = path.codePointAt(at);
      step(states, character);
      at += Character.charCount(character);
    }
    return has(states, finalState);
  }

  private void step(long[] states, int character) {
    long[] literal = literals.get(character);
    boolean isSlash = character == '/';
    long carry = 0;
    for (int i = 0; i < states.length; i++) {
      long advancing =
          states[i] & ((literal == null ? 0 : literal[i]) | (isSlash ? 0 : questionMarks[i]));
      long staying = states[i] & (isSlash ? doubleStars[i] : stars[i]);
      states[i] = (advancing << 1) | carry | staying;
      carry = advancing >>> (Long.SIZE - 1);
    }
  }

  private static void set(long[] mask, int state) {
    mask[state / Long.SIZE] |= 1L << (state % Long.SIZE);
  }

  private static boolean has(long[] mask, int state) {
    return (mask[state / Long.SIZE] & (1L << (state % Long.SIZE))) != 0;
  }
}
