package io.blockring.store;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.BlockKey;
import io.blockring.client.names.Digest;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class VerifiedHeadersTest {
  private static final BlockKey KEY = key(1);
  private static final Place PLACE = Place.large(7, 4096);

  private final BlockHeader.Recent headers = new BlockHeader.Recent();

  @Test
  void a_header_is_there_for_its_block_at_its_place_only() {
    headers.put(new BlockHeader(KEY, PLACE, header(5)));

    assertThat(content(KEY, PLACE)).isEqualTo(5);
    assertThat(headers.get(key(2), PLACE)).isNull();
    assertThat(headers.get(KEY, Place.large(8, 4096))).isNull();
    assertThat(headers.get(KEY, TestBlocks.packed(7, 0, 4096))).isNull();
  }

  @Test
  void it_is_a_copy_and_can_be_forgotten() {
    ByteBuffer scratch = header(5);
    headers.put(new BlockHeader(KEY, PLACE, scratch));
    scratch.putInt(BlockHeader.FIXED_BYTES, 6);
    assertThat(content(KEY, PLACE)).isEqualTo(5);

    headers.forget(KEY);
    assertThat(headers.get(KEY, PLACE)).isNull();
  }

  @Test
  void there_is_room_for_some_only() {
    IntStream.range(0, 10_000).forEach(i -> headers.put(new BlockHeader(key(i), PLACE, header(i))));

    assertThat(IntStream.range(0, 10_000).filter(i -> headers.get(key(i), PLACE) != null).count())
        .isBetween(100L, 256L);
  }

  private int content(BlockKey key, Place place) {
    return Objects.requireNonNull(headers.get(key, place)).cellCrc(0);
  }

  private static BlockKey key(int index) {
    return new BlockKey(new Digest(1, 2), index);
  }

  private static ByteBuffer header(int content) {
    return ByteBuffer.allocate(BlockHeader.FIXED_BYTES + 4)
        .putInt(BlockHeader.FIXED_BYTES, content);
  }
}
