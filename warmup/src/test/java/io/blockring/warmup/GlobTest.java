package io.blockring.warmup;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.api.Test;

class GlobTest {
  @Test
  void agrees_with_a_regular_expression_also_where_a_mask_has_two_words() {
    Random random = new Random(19);
    for (int i = 0; i < 3000; i++) {
      String start = "/" + "x".repeat(i % 2 * 60);
      String pattern = start + text(random, "ab/**?");
      String path = start + text(random, "aab/");
      String regex = pattern.replace("?", "[^/]").replace("**", ".{0,}").replace("*", "[^/]*");
      assertThat(new Glob(pattern).matches(path))
          .as("%s on %s", pattern, path)
          .isEqualTo(path.matches(pattern.endsWith("/") ? regex + ".*" : regex));
    }
  }

  private static String text(Random random, String alphabet) {
    StringBuilder text = new StringBuilder();
    random
        .ints(random.nextInt(7), 0, alphabet.length())
        .forEach(i -> text.append(alphabet.charAt(i)));
    return text.toString();
  }
}
