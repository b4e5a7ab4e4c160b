package io.blockring.client.read;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Version;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class CountedSinkTest {
  private final Version version = Content.version("o", "\"1\"", 4096, 4096);
  private final Content.Reader reader = new Content.Reader(100, 10);
  private final List<Boolean> waits = new ArrayList<>();
  private final CountedSink sink = new CountedSink(reader, waits::add);

  @Test
  void counts_each_way_of_delivery_and_tells_when_the_reader_is_busy() throws IOException {
    sink.claim(5).put(Content.of(version, 0, 5));
    sink.commit(5, TierName.SSD);
    sink.write(ByteBuffer.wrap(Content.of(version, 0, 30)).position(5), TierName.PEER);
    assertThat(sink.transfer(cachedUpTo(4096), new BlockRange(version, 0, 30, 25), TierName.SSD))
        .isEqualTo(25);

    assertThat(reader.bytes()).isEqualTo(Content.of(version, 0, 55));
    assertThat(sink.delivered()).isEqualTo(55);
    assertThat(sink.deepest()).isEqualTo(TierName.PEER);
    assertThat(waits).containsExactly(false, true, false, true, false, true, false, true);
    assertThat(CountedSink.of(sink)).isSameAs(sink);
  }

  @Test
  void a_write_that_breaks_off_counts_only_what_the_reader_took() {
    CountedSink leaving =
        new CountedSink(
            new ByteSink() {
              @Override
              public ByteBuffer claim(int maxBytes) {
                return ByteBuffer.allocate(10);
              }

              @Override
              public void commit(int bytes, TierName tier) throws IOException {
                throw new IOException("the reader has left");
              }
            });

    assertThatThrownBy(() -> leaving.write(ByteBuffer.allocate(30), TierName.PEER))
        .isInstanceOf(IOException.class);

    assertThat(leaving.delivered()).isEqualTo(10);
  }

  @Test
  void a_transfer_ends_where_the_page_cache_does() throws IOException {
    BlockRange block = BlockRange.whole(version, 0);
    assertThat(sink.transfer(cachedUpTo(0), block, TierName.ORIGIN)).isZero();
    assertThat(sink.transfer(cachedUpTo(25), block, TierName.SSD)).isEqualTo(20);
    assertThat(sink.deepest()).isEqualTo(TierName.SSD);
  }

  @Test
  void a_load_that_outlives_its_reader_releases_its_buffer() {
    CompletableFuture<StoredBytes.Loaded> load = new CompletableFuture<>();
    Thread.currentThread().interrupt();
    assertThatThrownBy(() -> StoredBytes.Loaded.await(load)).isInstanceOf(IOException.class);
    assertThat(Thread.interrupted()).isTrue();
    AtomicInteger releases = new AtomicInteger();
    load.complete(new StoredBytes.Loaded(ByteBuffer.allocate(0), releases::incrementAndGet));
    assertThat(releases).hasValue(1);
  }

  /** Returns a block that answers only {@link StoredBytes#readNonBlocking}. */
  private StoredBytes cachedUpTo(int end) {
    return (StoredBytes)
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {StoredBytes.class},
            (_, _, given) -> {
              int offset = (int) given[0];
              ByteBuffer target = (ByteBuffer) given[1];
              int count = target.remaining();
              target.put(Content.of(version, offset, count));
              return offset + count <= end;
            });
  }
}
