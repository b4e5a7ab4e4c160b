package io.blockring.origin;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.RetryBudget;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.Answer;
import io.blockring.client.read.BlockSource;
import io.blockring.client.read.ByteSink;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class PersistentSourceTest {
  private static final Version VERSION =
      new Version(
          new ObjectName(VolumeId.of("s3://b/", "", 4096, "auto"), "k"),
          new Identity(Identity.Kind.ETAG, "\"1\""),
          100,
          4096);

  private final RetryBudget retries = new RetryBudget(() -> 0);
  private final AtomicInteger asked = new AtomicInteger();

  /** An origin in an outage, which asks each question twice itself while it may. */
  private final PersistentSource source =
      new PersistentSource(
          (range, sink, scope) -> {
            retries.asked();
            asked.incrementAndGet();
            if (retries.mayRetry()) {
              asked.incrementAndGet();
            }
            return new Answer.OriginTrouble(
                OriginException.Kind.UNAVAILABLE, "out of order", Duration.ZERO);
          },
          retries);

  @Test
  void an_outage_costs_a_tenth_more_however_many_ask_again() throws Exception {
    while (retries.mayRetry()) {} // What was saved is spent.
    for (int question = 0; question < 100; question++) {
      Answer answer =
          source.read(BlockRange.whole(VERSION, 0), new Nowhere(), ReadScope.forReader(20_000));
      assertThat(answer).isInstanceOf(Answer.OriginTrouble.class);
    }
    assertThat(asked.get()).isBetween(100, 112);
  }

  @Test
  void goes_on_while_attempts_bring_bytes() throws Exception {
    assertThat(readInPiecesOf(10)).isInstanceOf(Answer.Complete.class);
    assertThat(asked).hasValue(10);
  }

  @Test
  void gives_up_after_five_attempts_without_a_byte() throws Exception {
    assertThat(readInPiecesOf(0)).isInstanceOf(Answer.OriginTrouble.class);
    assertThat(asked).hasValue(5);
  }

  /** Reads the 100 bytes from an origin whose every body breaks off after so many. */
  private Answer readInPiecesOf(int bytes) throws IOException {
    BlockSource origin =
        (range, sink, scope) -> {
          asked.incrementAndGet();
          sink.commit(bytes, TierName.ORIGIN);
          return new Answer.OriginTrouble(
              OriginException.Kind.UNAVAILABLE, "broke off", Duration.ZERO);
        };
    return new PersistentSource(origin, retries)
        .read(BlockRange.whole(VERSION, 0), new Nowhere(), ReadScope.forReader(60_000));
  }

  private static final class Nowhere implements ByteSink {
    @Override
    public ByteBuffer claim(int maxBytes) {
      return ByteBuffer.allocate(maxBytes);
    }

    @Override
    public void commit(int bytes, TierName tier) {}
  }
}
