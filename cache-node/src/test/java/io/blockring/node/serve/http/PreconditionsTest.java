package io.blockring.node.serve.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.peer.HttpHead;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;

class PreconditionsTest {
  private static final long MODIFIED = 1_792_567_680_123L;
  private static final String SAME_SECOND = HttpDates.date(MODIFIED);
  private static final String BEFORE = HttpDates.date(MODIFIED - 5_000);
  private static final String AFTER = HttpDates.date(MODIFIED + 5_000);

  private static int check(String... headers) {
    return Preconditions.check(headers(headers), "\"abc\"", MODIFIED);
  }

  private static HttpHead headers(String... namesAndValues) {
    StringBuilder text = new StringBuilder("GET /m/k HTTP/1.1\r\n");
    for (int i = 0; i < namesAndValues.length; i += 2) {
      text.append(namesAndValues[i]).append(": ").append(namesAndValues[i + 1]).append("\r\n");
    }
    byte[] bytes = (text + "\r\n").getBytes(StandardCharsets.ISO_8859_1);
    try {
      return HttpHead.parse(bytes, bytes.length);
    } catch (HttpHead.MalformedHeadException e) {
      throw new IllegalArgumentException(e);
    }
  }

  @Test
  void if_match_wants_the_tag_quoted_or_not() {
    assertThat(check("If-Match", "\"abc\"")).isEqualTo(200);
    assertThat(check("If-Match", "abc")).isEqualTo(200);
    assertThat(check("If-Match", "\"x\", \"abc\"")).isEqualTo(200);
    assertThat(check("If-Match", "*")).isEqualTo(200);
    assertThat(check("If-Match", "\"x\"")).isEqualTo(412);
    assertThat(check("If-Match", "W/\"abc\"")).isEqualTo(412);
  }

  @Test
  void if_none_match_compares_weakly() {
    assertThat(check("If-None-Match", "\"abc\"")).isEqualTo(304);
    assertThat(check("If-None-Match", "W/\"abc\"")).isEqualTo(304);
    assertThat(check("If-None-Match", "*")).isEqualTo(304);
    assertThat(check("If-None-Match", "\"x\"")).isEqualTo(200);
  }

  @Test
  void dates_compare_in_whole_seconds() {
    assertThat(check("If-Modified-Since", SAME_SECOND)).isEqualTo(304);
    assertThat(check("If-Modified-Since", BEFORE)).isEqualTo(200);
    assertThat(check("If-Unmodified-Since", SAME_SECOND)).isEqualTo(200);
    assertThat(check("If-Unmodified-Since", AFTER)).isEqualTo(200);
    assertThat(check("If-Unmodified-Since", BEFORE)).isEqualTo(412);
  }

  @Test
  void tags_win_over_dates() {
    assertThat(check("If-Match", "\"abc\"", "If-Unmodified-Since", BEFORE)).isEqualTo(200);
    assertThat(check("If-None-Match", "\"x\"", "If-Modified-Since", AFTER)).isEqualTo(200);
    assertThat(check("If-None-Match", "\"abc\"", "If-Modified-Since", BEFORE)).isEqualTo(304);
  }

  @Test
  void a_failed_if_match_wins_over_if_none_match() {
    assertThat(check("If-Match", "\"x\"", "If-None-Match", "\"abc\"")).isEqualTo(412);
  }

  @Test
  void what_is_unknown_or_unreadable_is_ignored() {
    assertThat(check("If-Modified-Since", "yesterday")).isEqualTo(200);
    assertThat(check("If-Modified-Since", "9".repeat(65))).isEqualTo(200);
    assertThat(Preconditions.check(headers("If-Unmodified-Since", BEFORE), "", /* unknown */ 0))
        .isEqualTo(200);
    assertThat(Preconditions.check(headers("If-Match", "\"abc\""), "", MODIFIED)).isEqualTo(412);
  }

  @Test
  void if_range_allows_a_part_of_this_version_only() {
    for (String same : new String[] {"\"abc\"", SAME_SECOND}) {
      assertThat(Preconditions.isRangeAllowed(headers("If-Range", same), "\"abc\"", MODIFIED))
          .isTrue();
    }
    for (String other : new String[] {"\"x\"", BEFORE, AFTER, "W/\"abc\""}) {
      assertThat(Preconditions.isRangeAllowed(headers("If-Range", other), "\"abc\"", MODIFIED))
          .isFalse();
    }
    assertThat(Preconditions.isRangeAllowed(headers(), "\"abc\"", MODIFIED)).isTrue();
  }
}
