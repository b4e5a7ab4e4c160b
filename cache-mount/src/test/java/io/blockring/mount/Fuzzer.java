package io.blockring.mount;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Turns good inputs into odd ones, as a seed says. For one thread. */
public record Fuzzer(Random random) {
  private static final Pattern WORD = Pattern.compile("\\w+");
  private static final List<String> WORDS =
      List.of(
          "",
          " ",
          "\n",
          ":",
          ",",
          "=",
          "\"",
          "%",
          "%s",
          "\\",
          "\\u12",
          "ÿ",
          "😀",
          "null",
          "true",
          "[]",
          "{}",
          "0",
          "1",
          "-1",
          "4294967296",
          "9".repeat(18),
          "9".repeat(30),
          "a".repeat(250),
          "[".repeat(1_000));

  /** Tries the inputs of one seed. */
  public interface Round {
    void run(Fuzzer odd) throws Exception;
  }

  /** Runs so many rounds, or 20 times as many among the long tests. A failure names its seed. */
  public static void run(int rounds, Round round) {
    for (int seed = 0; seed < rounds * (Boolean.getBoolean("long") ? 20 : 1); seed++) {
      try {
        // Neighbouring seeds would begin with the same choice.
        round.run(new Fuzzer(new Random(new SplittableRandom(seed).nextLong())));
      } catch (Exception | AssertionError e) {
        throw new AssertionError("seed " + seed + ": " + e, e);
      }
    }
  }

  public int below(int bound) {
    return random.nextInt(bound);
  }

  public boolean oneIn(int times) {
    return below(times) == 0;
  }

  public <T> T pick(List<T> values) {
    return values.get(below(values.size()));
  }

  /** Replaces one word or number, or the whole text. */
  public String text(String good) {
    List<MatchResult> words = WORD.matcher(good).results().toList();
    if (words.isEmpty() || oneIn(10)) {
      return pick(WORDS);
    }
    MatchResult word = pick(words);
    return good.substring(0, word.start()) + pick(WORDS) + good.substring(word.end());
  }

  /** Replaces a word or a byte, or cuts the end off, often at a block of the disk. */
  public byte[] bytes(byte[] good) {
    int at = below(oneIn(2) ? good.length : Math.min(good.length, 500));
    byte[] odd = good.clone();
    odd[at] = (byte) random.nextInt();
    return switch (below(3)) {
      case 0 -> text(new String(good, ISO_8859_1)).getBytes(ISO_8859_1);
      case 1 -> Arrays.copyOf(good, oneIn(2) ? at : at - at % 4096);
      default -> odd;
    };
  }
}
