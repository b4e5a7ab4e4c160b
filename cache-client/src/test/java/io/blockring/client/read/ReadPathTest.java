package io.blockring.client.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReadPathTest {
  private final Version version = Content.version("a", "\"1\"", 100_000, 65_536);
  private final BlockRange range = new BlockRange(version, 0, 10, 5_000);
  private final ReadScope scope = ReadScope.forReader(60_000);
  private final Content.Reader reader = new Content.Reader(5_000, 700);
  private final Content.Source last = new Content.Source(TierName.ORIGIN, 999);

  private Answer read(BlockSource first) throws IOException {
    return ReadPath.read(
        List.of(new Tier("first", first), new Tier("last", last)), range, reader, scope);
  }

  @Test
  void asks_nobody_else_when_the_first_has_it() throws IOException {
    assertThat(read(breaksAfter(5_000, new Answer.Complete()))).isInstanceOf(Answer.Complete.class);
    assertThat(last.asked).isEmpty();
  }

  @Test
  void goes_on_at_the_first_missing_byte_when_a_tier_breaks_off() throws IOException {
    assertThat(read(breaksAfter(1_234, new Answer.Failed("reset"))))
        .isInstanceOf(Answer.Complete.class);
    assertThat(last.asked).containsExactly(new BlockRange(version, 0, 10 + 1_234, 5_000 - 1_234));
    assertThat(reader.bytes()).isEqualTo(Content.of(version, 10, 5_000));
  }

  @Test
  void counts_only_its_own_bytes_in_a_sink_that_counts_already() throws IOException {
    CountedSink sink = new CountedSink(new Content.Reader(10_000, 700));
    for (BlockRange part : List.of(range, new BlockRange(version, 0, 5_010, 5_000))) {
      Answer answer = ReadPath.read(List.of(new Tier("last", last)), part, sink, scope);
      assertThat(answer).isInstanceOf(Answer.Complete.class);
    }
    assertThat(sink.delivered()).isEqualTo(10_000);
  }

  @Test
  void asks_nobody_else_when_the_version_is_gone() throws IOException {
    assertIsFinal(new Answer.Changed("overwritten"));
  }

  @Test
  void asks_nobody_else_when_the_bucket_is_in_trouble() throws IOException {
    assertIsFinal(
        new Answer.OriginTrouble(OriginException.Kind.UNAVAILABLE, "refused", Duration.ZERO));
  }

  @Test
  void asks_nobody_else_when_the_owner_is_busy() throws IOException {
    assertIsFinal(new Answer.Busy("full", Duration.ofMillis(100)));
  }

  @Test
  void names_every_refusal_when_nobody_has_it() throws IOException {
    Answer answer =
        ReadPath.read(
            List.of(
                new Tier("memory", (r, s, o) -> new Answer.Absent("not kept")),
                new Tier("node-b", (r, s, o) -> new Answer.Failed("connection refused"))),
            range,
            reader,
            scope);
    assertThat(answer)
        .isInstanceOfSatisfying(
            Answer.Failed.class,
            failed ->
                assertThat(failed.reason())
                    .contains("memory: not kept")
                    .contains("node-b: connection refused")
                    .contains("block 0"));
  }

  @Test
  void does_not_believe_a_tier_that_says_all_and_sent_less() throws IOException {
    read(breaksAfter(4_999, new Answer.Complete()));
    assertThat(last.asked).containsExactly(new BlockRange(version, 0, 10 + 4_999, 1));
  }

  @Test
  void takes_all_bytes_for_success_whatever_the_tier_says_after() throws IOException {
    assertThat(read(breaksAfter(5_000, new Answer.Failed("on close"))))
        .isInstanceOf(Answer.Complete.class);
    assertThat(last.asked).isEmpty();
  }

  @Test
  void asks_nobody_after_the_deadline() throws IOException {
    ReadScope late = new ReadScope("t", TrafficClass.READ, System.nanoTime() - 1);
    assertThat(ReadPath.read(List.of(new Tier("last", last)), range, reader, late))
        .isInstanceOf(Answer.Failed.class);
    assertThat(last.asked).isEmpty();
  }

  private void assertIsFinal(Answer answer) throws IOException {
    assertThat(read(breaksAfter(100, answer))).isEqualTo(answer);
    assertThat(last.asked).isEmpty();
  }

  private static BlockSource breaksAfter(int bytes, Answer answer) {
    return (range, sink, scope) -> {
      Content.deliver(range, bytes, sink, TierName.PEER, 512);
      return answer;
    };
  }
}
