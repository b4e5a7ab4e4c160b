package io.blockring.node.fuzz;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Turns good values into odd ones, as a seed says. For one thread. */
record Mutator(Random random) {
  private static final Pattern WORD = Pattern.compile("[A-Za-z0-9_.]+");
  private static final List<Long> NUMBERS =
      List.of(
          0L,
          1L,
          2L,
          -1L,
          4095L,
          4096L,
          65_536L,
          1L << 22,
          (1L << 22) + 1,
          (1L << 31) - 4096,
          (1L << 31) - 1,
          1L << 31,
          1L << 32,
          1L << 52,
          1L << 62,
          Long.MAX_VALUE,
          Long.MIN_VALUE);
  private static final List<String> WORDS =
      List.of(
          "",
          " ",
          "/",
          "//",
          "..",
          "../..",
          "%",
          "%00",
          "%ff",
          "%2F",
          "%0a",
          "%F0%9F%98%80",
          "\0",
          "\u00ff",
          "\\",
          "\\u0000",
          "\\ud800",
          "\"",
          "*",
          "*a*a*a*a*b",
          "?",
          "&",
          ",",
          "-",
          ":",
          "<a>",
          "null",
          "true",
          "[]",
          "{}",
          "1e999",
          "0.5",
          "9".repeat(30),
          "a".repeat(300),
          "a/".repeat(700),
          "[".repeat(2_000));

  boolean oneIn(int times) {
    return random.nextInt(times) == 0;
  }

  <T> T pick(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }

  long number() {
    return oneIn(5) ? random.nextInt(100_000) : pick(NUMBERS);
  }

  /** Replaces one word or number of the text. Never adds a line break. */
  String text(String good) {
    List<MatchResult> words = WORD.matcher(good).results().toList();
    if (words.isEmpty() || oneIn(10)) {
      return pick(WORDS);
    }
    MatchResult word = pick(words);
    boolean isNumber = word.group().chars().allMatch(Character::isDigit) != oneIn(5);
    String odd = isNumber ? Long.toString(number()) : pick(WORDS);
    return good.substring(0, word.start()) + odd + good.substring(word.end());
  }

  String sometimes(int oneIn, String good) {
    return oneIn(oneIn) ? text(good) : good;
  }

  /** Overwrites a few bytes, and sometimes cuts the end off. */
  byte[] bytes(byte[] good) {
    byte[] odd = Arrays.copyOf(good, oneIn(4) ? random.nextInt(good.length + 1) : good.length);
    for (int i = random.nextInt(3); i >= 0 && odd.length > 0; i--) {
      odd[random.nextInt(odd.length)] = (byte) random.nextInt();
    }
    return odd;
  }
}
