package io.blockring.origin.file;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginContract;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginSettings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileTime;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The contract of origins for a directory, and files that change during a read or are links. */
class FileOriginTest extends OriginContract {
  @TempDir Path temporary;
  private Path root = Path.of("/");

  @BeforeEach
  void createFile() throws IOException {
    root = temporary.resolve("root");
    put("dir/file", CONTENT);
  }

  @Override
  protected OriginSettings settings() {
    return OriginSettings.at("file://" + temporary.resolve("root"), "", Map.of())
        .withLimits(OriginLimits.DEFAULT.withMaxConcurrentRequests(2));
  }

  @Override
  protected OriginSettings missingSettings() {
    return OriginSettings.at("file://" + temporary.resolve("nowhere"), "", Map.of());
  }

  @Override
  protected void put(String key, byte[] bytes) throws IOException {
    Path file = temporary.resolve("root").resolve(key);
    Files.createDirectories(file.getParent());
    Files.write(file, bytes);
  }

  @Override
  protected void delete(String key) throws IOException {
    Files.delete(root.resolve(key));
  }

  @Test
  void a_file_has_the_identity_of_a_file_and_is_listed_with_its_exact_time() throws Exception {
    assertThat(identity(origin.head("dir/file", in(5000))).kind()).isEqualTo(Identity.Kind.FILE);
    assertThat(origin.list(new ListPage.Query("dir/", "", "", 1), in(5000)).entries())
        .extracting(ListPage.Entry::lastModifiedEpochMillis)
        .containsExactly(Files.getLastModifiedTime(root.resolve("dir/file")).toMillis());
  }

  /** A link to itself stands for a disk's fault: both are errors without a meaning of their own. */
  @Test
  void a_call_that_fails_is_repeated_but_not_one_for_a_missing_file() throws Exception {
    assertFails(Kind.NOT_FOUND, () -> origin.head("loop", in(60_000)));
    assertThat(counters.retries.sum()).isZero();

    Files.createSymbolicLink(root.resolve("loop"), Path.of("loop"));
    assertFails(Kind.UNAVAILABLE, () -> origin.head("loop", in(60_000)), "cannot be read");
    assertThat(counters.retries.sum()).isEqualTo(OriginLimits.DEFAULT.maxAttempts() - 1L);
  }

  // ---- changes

  @Test
  void a_file_overwritten_before_the_read_is_changed() throws Exception {
    Identity before = identity(origin.head("dir/file", in(5000)));
    byte[] other = CONTENT.clone();
    other[500_000] ^= 1;
    Files.write(root.resolve("dir/file"), other);

    assertFails(
        Kind.CHANGED,
        () -> origin.getRange("dir/file", before, CONTENT.length, 0, 10, in(5000)),
        before.toString());
  }

  @Test
  void two_writes_within_one_tick_of_the_clock_get_two_identities() throws Exception {
    Path file = root.resolve("quick");
    Files.write(file, new byte[] {1});
    Identity first = identity(origin.head("quick", in(5000)));
    Files.write(file, new byte[] {2});

    assertThat(identity(origin.head("quick", in(5000)))).isNotEqualTo(first);
  }

  @Test
  void a_byte_overwritten_during_the_read_is_changed_before_it_is_given_out() throws Exception {
    try (Origin.Body body = getRange(0, CONTENT.length)) {
      ByteBuffer firstChunk = ByteBuffer.allocate(256 * 1024);
      assertThat(body.read(firstChunk)).isEqualTo(firstChunk.capacity());
      try (var file = Files.newByteChannel(root.resolve("dir/file"), StandardOpenOption.WRITE)) {
        file.position(900_000).write(ByteBuffer.wrap(new byte[] {(byte) ~CONTENT[900_000]}));
      }

      assertFails(Kind.CHANGED, () -> body.read(ByteBuffer.allocate(1)), "dir/file");
    }
  }

  @Test
  void a_file_replaced_during_the_read_is_changed() throws Exception {
    try (Origin.Body body = getRange(0, CONTENT.length)) {
      body.read(ByteBuffer.allocate(256 * 1024));
      Path other = Files.write(root.resolve("other"), new byte[CONTENT.length]);
      Files.setLastModifiedTime(other, Files.getLastModifiedTime(root.resolve("dir/file")));
      Files.move(other, root.resolve("dir/file"), StandardCopyOption.REPLACE_EXISTING);

      assertFails(Kind.CHANGED, () -> body.read(ByteBuffer.allocate(1)));
    }
  }

  @Test
  void a_file_truncated_or_deleted_during_the_read_is_changed() throws Exception {
    try (Origin.Body body = getRange(0, CONTENT.length)) {
      body.read(ByteBuffer.allocate(256 * 1024));
      Files.write(root.resolve("dir/file"), new byte[10]);

      assertFails(Kind.CHANGED, () -> body.read(ByteBuffer.allocate(1)), "ends at byte");
    }
    Files.write(root.resolve("dir/file"), CONTENT);
    try (Origin.Body body = getRange(0, CONTENT.length)) {
      body.read(ByteBuffer.allocate(256 * 1024));
      Files.delete(root.resolve("dir/file"));

      assertFails(Kind.CHANGED, () -> body.read(ByteBuffer.allocate(1)), "deleted");
    }
  }

  @Test
  void times_in_the_far_past_and_future_are_identities_too() throws Exception {
    Path file = root.resolve("dir/file");
    Files.setLastModifiedTime(file, FileTime.from(4_000_000_000L, TimeUnit.SECONDS));
    assertThat(identity(origin.head("dir/file", in(5000))).value())
        .endsWith("-4000000000000000000");
    Files.setLastModifiedTime(file, FileTime.from(-1, TimeUnit.SECONDS));
    assertThat(identity(origin.head("dir/file", in(5000))).value()).endsWith("--1000000000");
  }

  // ---- names

  @ParameterizedTest
  @ValueSource(
      strings = {
        "..",
        "../root/dir/file",
        "dir/../dir/file",
        "dir/./file",
        "/dir/file",
        "dir//file",
        "dir/file/",
        "dir",
        "dir/file/below",
        "dir/\0file",
        "nothing"
      })
  void a_key_that_no_file_has_is_not_found(String key) {
    assertFails(Kind.NOT_FOUND, () -> origin.head(key, in(5000)), key);
  }

  @Test
  void a_name_longer_than_any_file_can_have_is_not_found() {
    assertFails(Kind.NOT_FOUND, () -> origin.head("x".repeat(300), in(5000)));
  }

  @Test
  void links_are_followed_inside_the_root_and_refused_outside() throws Exception {
    Path secret = Files.writeString(temporary.resolve("secret"), "secret");
    Files.createSymbolicLink(root.resolve("inside"), Path.of("dir/file"));
    Files.createSymbolicLink(root.resolve("outside"), secret);
    Files.createSymbolicLink(root.resolve("up"), Path.of(".."));

    assertThat(origin.head("inside", in(5000)).size()).isEqualTo(CONTENT.length);
    assertFails(Kind.DENIED, () -> origin.head("outside", in(5000)), "leads out");
    assertFails(Kind.DENIED, () -> origin.getFirst("up/secret", 10, in(5000)), "leads out");
  }

  @Test
  void a_closed_body_and_a_closed_origin_read_nothing() throws Exception {
    Origin.Body body = getRange(0, 10);
    body.close();
    assertFails(Kind.UNAVAILABLE, () -> body.read(ByteBuffer.allocate(1)), "closed");
    assertThat(counters.abandoned.sum()).isEqualTo(1);

    origin.close();
    assertFails(Kind.UNAVAILABLE, () -> origin.head("dir/file", in(5000)), "closed");
  }

  private Origin.Body getRange(int offset, int length) throws OriginException {
    Identity identity = identity(origin.head("dir/file", in(5000)));
    return origin.getRange("dir/file", identity, CONTENT.length, offset, length, in(5000));
  }
}
