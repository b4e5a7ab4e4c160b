package io.blockring.mount.kernel;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.mount.Fuzzer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Layouts as linux/fuse.h has them. */
class ProtocolTest {
  private static final Attributes FILE =
      new Attributes(77, Attributes.Type.FILE, 1_000, 1_700_000_000_123L);

  private static ByteBuffer message(int opcode, int bodyBytes) {
    ByteBuffer message =
        ByteBuffer.allocate(RequestReader.HEADER_BYTES + bodyBytes).order(ByteOrder.nativeOrder());
    message.putInt(0, message.capacity()).putInt(4, opcode);
    return message.putLong(8, 4_711).putLong(16, 9).putInt(24, 0).putInt(32, 123);
  }

  @Test
  void a_read_is_decoded() {
    ByteBuffer message = message(RequestReader.READ, 40);
    message.putLong(40, 5).putLong(48, 1L << 40).putInt(56, 131_072);
    assertThat(RequestReader.read(message))
        .isEqualTo(
            new FuseRequest.Read(
                new FuseRequest.Header(RequestReader.READ, 4_711, 9, 123, 0, 0),
                5,
                1L << 40,
                131_072,
                false));
  }

  @Test
  void the_read_of_a_memory_map_is_never_direct() {
    ByteBuffer message = message(RequestReader.READ, 40).putInt(72, Libc.O_DIRECT);
    assertThat(((FuseRequest.Read) RequestReader.read(message)).isDirect()).isFalse();
    assertThat(((FuseRequest.Read) RequestReader.read(message.putInt(60, 2))).isDirect()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({"0, CACHED", "4, CACHED", "1, MAPPED", "2, DIRECT", "6, DIRECT"})
  void a_write_says_how_its_bytes_have_come(int flags, FuseRequest.Write.Way way) {
    ByteBuffer message = message(RequestReader.WRITE, 40).putInt(60, flags);
    assertThat(((FuseRequest.Write) RequestReader.read(message)).way()).isEqualTo(way);
  }

  @ParameterizedTest
  @CsvSource({
    "5.15.0-91-generic, false",
    "6.8.0, false",
    "6.18.44, false",
    "6.19-rc1, true",
    "7.0.2+, true"
  })
  void only_a_new_kernel_gets_direct_writes(String release, boolean isSafe) {
    assertThat(Protocol.dropsPagesAfterDirectWrites(release)).isEqualTo(isSafe);
  }

  @ParameterizedTest
  @CsvSource({"2, true", "0x401, true", "0x1001, true", "0x101001, true", "1, false"})
  void maps_appends_synced_writes_and_the_option_keep_the_page_cache(
      int flags, boolean mayBeDirect) {
    assertThat(Replies.openedStaged(5, flags, mayBeDirect).getInt(8))
        .isEqualTo(Protocol.FOPEN_KEEP_CACHE);
  }

  @Test
  void a_name_ends_at_its_zero_and_is_utf_8_or_none() {
    ByteBuffer message = message(RequestReader.LOOKUP, 3);
    message.put(40, new byte[] {(byte) 0xc3, (byte) 0xb6, 0});
    assertThat(((FuseRequest.Lookup) RequestReader.read(message)).name()).isEqualTo("ö");
    message.put(40, new byte[] {(byte) 0xff, (byte) 0xb6, 0});
    assertThat(((FuseRequest.Lookup) RequestReader.read(message)).name()).isNull();
  }

  @Test
  void many_inodes_are_forgotten_at_once() {
    ByteBuffer message = message(RequestReader.BATCH_FORGET, 8 + 32);
    message.putInt(40, 2).putLong(48, 11).putLong(56, 1).putLong(64, 12).putLong(72, 3);
    assertThat(((FuseRequest.Forget) RequestReader.read(message)).inodes())
        .isEqualTo(List.of(new FuseRequest.Forgotten(11, 1), new FuseRequest.Forgotten(12, 3)));
  }

  @Test
  void a_message_that_is_too_short_is_refused() {
    assertThatThrownBy(() -> RequestReader.read(message(RequestReader.READ, 8)))
        .hasMessageContaining("request 15 has a body of only 8 bytes");
    assertThatThrownBy(() -> RequestReader.read(ByteBuffer.allocate(10)))
        .hasMessageContaining("10 bytes");
    ByteBuffer unterminated = message(RequestReader.LOOKUP, 2);
    unterminated.put(40, new byte[] {'a', 'b'});
    assertThatThrownBy(() -> RequestReader.read(unterminated))
        .hasMessageContaining("a body of only 2 bytes");
  }

  @Test
  void whatever_changes_something_is_a_change_and_the_unknown_is_left_to_the_kernel() {
    for (int opcode : List.of(4, 6, 9, 10, 11, 12, 13, 16, 20, 21, 25, 35, 43, 45)) {
      assertThat(RequestReader.read(message(opcode, 64))).isInstanceOf(FuseRequest.Change.class);
    }
    assertThat(refusal(RequestReader.MKNOD)).isEqualTo(Errno.EPERM);
    for (int opcode : List.of(23, 24, 40, 46, 47, 50, 51, 52, 99)) {
      assertThat(refusal(opcode)).isEqualTo(Errno.ENOSYS);
    }
    assertThat(refusal(RequestReader.IOCTL)).isEqualTo(Errno.ENOTTY);
  }

  private static int refusal(int opcode) {
    return ((FuseRequest.Unsupported) RequestReader.read(message(opcode, 64))).errno();
  }

  @Test
  void init_takes_what_is_wanted_of_what_is_offered() {
    FuseRequest.Init asked =
        new FuseRequest.Init(
            new FuseRequest.Header(RequestReader.INIT, 1, 0, 0, 0, 0),
            7,
            45,
            Protocol.MAX_PAGES | Protocol.ASYNC_READ | Protocol.INIT_EXT | 1 << 1);
    ByteBuffer answer = Replies.init(asked, Protocol.WANTED & asked.flags(), 4 << 20, 64);
    assertThat(answer.remaining()).isEqualTo(64);
    assertThat(answer.getInt(0)).isEqualTo(7);
    assertThat(answer.getInt(4)).isEqualTo(Protocol.MINOR);
    assertThat(answer.getInt(8)).isEqualTo(4 << 20);
    assertThat(answer.getInt(12))
        .isEqualTo((int) (Protocol.MAX_PAGES | Protocol.ASYNC_READ | Protocol.INIT_EXT));
    assertThat(answer.getInt(32)).as("passthrough was not offered").isZero();
    assertThat(answer.getShort(16)).isEqualTo((short) 64);
    assertThat(answer.getShort(18)).isEqualTo((short) 48);
    assertThat(answer.getInt(20)).isEqualTo(4096);
    assertThat(answer.getShort(28)).isEqualTo((short) 256);
  }

  @Test
  void an_entry_has_its_layout() {
    ByteBuffer entry =
        new Replies(new Ownership(1, 2, 0444))
            .entry(new Attributes.Entry(42, FILE, Duration.ofMillis(1_500), Duration.ofSeconds(9)));
    assertThat(entry.remaining()).isEqualTo(128);
    assertThat(entry.getLong(0)).isEqualTo(42);
    assertThat(entry.getLong(16)).isEqualTo(1);
    assertThat(entry.getLong(24)).isEqualTo(9);
    assertThat(entry.getInt(32)).isEqualTo(500_000_000);
    assertThat(entry.getLong(40)).isEqualTo(77);
    assertThat(entry.getLong(48)).isEqualTo(1_000);
    assertThat(entry.getLong(56)).isEqualTo(2);
    assertThat(entry.getLong(72)).isEqualTo(1_700_000_000L);
    assertThat(entry.getInt(92)).isEqualTo(123_000_000);
    assertThat(entry.getInt(100)).isEqualTo(0100444);
    assertThat(entry.getInt(104)).isEqualTo(1);
    assertThat(entry.getInt(108)).isEqualTo(1);
    assertThat(entry.getInt(112)).isEqualTo(2);
    assertThat(entry.getInt(120)).isEqualTo(4096);
  }

  @Test
  void names_are_padded_and_bounded() {
    FuseRequest.ReadDirectory asked =
        new FuseRequest.ReadDirectory(
            new FuseRequest.Header(RequestReader.READDIR, 1, 1, 1, 0, 0), 1, 0, 64, false);
    Replies.Names names = new Replies(new Ownership(0, 0, 0444)).new Names(asked);
    Attributes.Entry entry = new Attributes.Entry(0, FILE, Duration.ZERO, Duration.ZERO);
    names.add("abc", 7, entry);
    assertThat(names.hasRoomFor("12345678")).isTrue();
    assertThat(names.hasRoomFor("123456789")).isFalse();
    ByteBuffer bytes = names.bytes().order(ByteOrder.nativeOrder());
    assertThat(bytes.remaining()).isEqualTo(32);
    assertThat(bytes.getLong(0)).isEqualTo(77);
    assertThat(bytes.getLong(8)).isEqualTo(7);
    assertThat(bytes.getInt(16)).isEqualTo(3);
    assertThat(bytes.getInt(20)).isEqualTo(8);
    assertThat(bytes.get(26)).isEqualTo((byte) 'c');
  }

  @Test
  void odd_bytes_are_a_request_or_are_refused_with_their_length() {
    Fuzzer.run(
        5_000,
        odd -> {
          ByteBuffer message = message(odd.below(54), odd.below(100));
          for (int at = odd.oneIn(20) ? 0 : 8; at + 4 <= message.limit(); at += 4) {
            message.putInt(
                at,
                odd.pick(
                    List.of(0, 1, -1, Integer.MAX_VALUE, odd.below(64), odd.random().nextInt())));
          }
          try {
            assertThat(RequestReader.read(message).header().unique()).isEqualTo(message.getLong(8));
          } catch (IllegalArgumentException e) {
            assertThat(e).hasMessageMatching(".*FUSE.* \\d+ bytes.*");
          }
        });
  }

  @ParameterizedTest
  @CsvSource({
    "0444, 4096, 4096",
    "0444, 115000, 131072",
    "0440, 1048576, 131072",
    "0444, 1048577, 4096",
    "0644, 115000, 4096"
  })
  void only_a_small_file_of_a_read_only_mount_asks_for_a_large_buffer(
      int mode, long size, int preferred) {
    Attributes file = new Attributes(2, Attributes.Type.FILE, size, 0);
    ByteBuffer reply = new Replies(new Ownership(0, 0, mode)).attributes(file, Duration.ZERO);
    assertThat(reply.getInt(reply.limit() - 8)).isEqualTo(preferred);
  }
}
