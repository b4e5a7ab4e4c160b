package io.blockring.mount.staging;

import static io.blockring.mount.staging.FakeBucket.VOLUME;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;

import io.blockring.client.names.Crcs;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.ListPage;
import io.blockring.client.peer.WriteClient;
import io.blockring.mount.kernel.Errno;
import io.blockring.mount.kernel.ErrnoException;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.User;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteReply.Status;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a mount sends after an answer that settles nothing. */
class BucketTest {
  private static final WriteReply.Builder UNANSWERED = WriteReply.newBuilder().setIsWorking(true);

  private static final User USER = Host.user(1);

  private final FakeBucket nodes = new FakeBucket();
  private final Bucket bucket =
      new Bucket(nodes, User.getDefaultInstance(), Duration.ofMinutes(5), Duration.ZERO);
  private final List<Change> sent = new ArrayList<>();

  @Test
  void a_store_that_checks_no_crc_gets_an_md5() throws Exception {
    put("file", reply(Status.NEEDS_MD5), reply(Status.DONE));

    assertThat(sent.getFirst().getCrc()).isEqualTo(0xE3069283);
    assertThat(sent).extracting(Change::getMd5).containsExactly("", "JfnnlDI7RTiF9RgfG2JNCw==");
  }

  @Test
  void a_commit_without_an_answer_is_looked_up_and_not_repeated() throws Exception {
    WriteReply reply = put("file", UNANSWERED, reply(Status.CONFLICT).setWriteId("ours"));

    assertThat(reply.getStatus()).isEqualTo(Status.DONE);
  }

  @Test
  void the_object_of_another_writer_is_no_success() {
    assertThatThrownBy(() ->
            put(
                "file",
                UNANSWERED,
                reply(Status.CONFLICT).setWriteId("theirs"),
                reply(Status.DENIED)))
        .isInstanceOf(ErrnoException.class);
  }

  @Test
  void large_bytes_are_verified_only_after_the_node_has_refused_them() {
    Source damaged =
        new Source() {
          @Override
          public void read(long offset, ByteBuffer target) throws ErrnoException {
            throw new ErrnoException(Errno.EBADMSG, "the disk has damaged them");
          }

          @Override
          public Source unverified() {
            return (_, target) -> target.position(target.limit());
          }

          @Override
          public int crc(long offset, long length) {
            return 1;
          }
        };
    AtomicInteger refused = new AtomicInteger();
    WriteClient.Nodes refusing =
        (_, bytes, _) -> {
          bytes.read(0, ByteBuffer.allocate(1));
          refused.incrementAndGet();
          return WriteReply.getDefaultInstance();
        };
    Change.Builder put =
        Bucket.change(User.getDefaultInstance(), Change.Kind.PUT, "", "key").setLength(2 << 20);
    assertThatThrownBy(() ->
            new Bucket(refusing, User.getDefaultInstance(), Duration.ofMinutes(1), Duration.ZERO)
                .send(put, damaged, 0, () -> true))
        .hasMessageContaining("the disk has damaged");
    assertThat(refused).hasValue(1);
  }

  @Test
  void no_look_up_deletes_the_marker_of_a_folder() throws Exception {
    put("folder/", UNANSWERED, reply(Status.DONE));

    assertThat(sent).extracting(Change::getKind).containsOnly(Change.Kind.PUT);
  }

  private static WriteReply.Builder reply(Status status) {
    return WriteReply.newBuilder().setStatus(status);
  }

  private WriteReply put(String key, WriteReply.Builder... script) throws ErrnoException {
    WriteClient.Nodes scripted =
        (change, _, _) -> {
          sent.add(change);
          return script[sent.size() - 1].build();
        };
    Change.Builder put =
        Bucket.change(User.getDefaultInstance(), Change.Kind.PUT, "", key)
            .setWriteId("ours")
            .setLength(9);
    Source bytes = (_, target) -> target.put(StandardCharsets.UTF_8.encode("123456789"));
    return new Bucket(scripted, User.getDefaultInstance(), Duration.ofMinutes(5), Duration.ZERO)
        .send(put, bytes, 0, () -> true);
  }

  @ParameterizedTest
  @CsvSource({"READ_ONLY, 30", "DENIED, 13", "REFUSED, 22"})
  void a_refusal_is_not_repeated(Status status, int errno) {
    Host.assertFails(errno, () -> put("file", reply(status)));
  }

  @Test
  void checks_state_their_rename_and_a_refused_one_is_not_remembered() throws Exception {
    nodes.next.put(Change.Kind.CHECK, Status.DENIED);
    Host.assertFails(Errno.EACCES, () -> bucket.check(USER, VOLUME, "a/1"));
    bucket.check(USER, VOLUME, "a/1", "a/1", "b/1");
    assertThat(nodes.sent).extracting(one -> one.getRename().getTo()).containsExactly("", "b/1");
    nodes.next.put(Change.Kind.CHECK_STORE, Status.REFUSED);
    Host.assertFails(Errno.EINVAL, () -> bucket.checkStore(VOLUME, ""));
  }

  @Test
  void a_marker_has_its_owner_and_time_and_is_made_once() throws Exception {
    assertThat(bucket.putMarker(USER, VOLUME, "a/", new FolderOwner(1, 2, 0700), "", "old/"))
        .isTrue();
    assertThat(nodes.lastCommit.getFolderOwner()).isEqualTo("1:2:700");
    assertThat(nodes.lastCommit.getMadeEpochMillis()).isPositive();
    assertThat(nodes.lastCommit.getRename().getFrom()).isEqualTo("old/");
    assertThat(bucket.putMarker(USER, VOLUME, "a/", null, "", "")).isFalse();
    assertThat(nodes.lastCommit.hasRename()).isFalse();
    bucket.deleteMarker(USER, VOLUME, "a/", "\"1\"", "b/");
    assertThat(nodes.objects).isEmpty();
  }

  @Test
  void a_link_replaces_nothing_and_a_deletion_takes_only_its_version() throws Exception {
    nodes.next.put(Change.Kind.PUT, Status.TRY_AGAIN);
    assertThat(bucket.putSmall(USER, VOLUME, "link", StandardCharsets.UTF_8.encode("target")))
        .isTrue();
    assertThat(bucket.putSmall(USER, VOLUME, "link", ByteBuffer.allocate(1))).isFalse();
    assertThat(nodes.lastCommit.getMadeEpochMillis()).isZero();
    assertThat(
            bucket.delete(USER, VOLUME, "link", new ListPage.Entry("link", false, 6, "\"0\"", 0)))
        .isFalse();
    assertThat(nodes.text("link")).isEqualTo("target");
    assertThat(
            bucket.delete(USER, VOLUME, "link", new ListPage.Entry("link", false, 6, "\"1\"", 0)))
        .isTrue();
  }

  @Test
  void a_caller_may_forbid_a_repetition() throws Exception {
    nodes.next.put(Change.Kind.CHECK, Status.TRY_AGAIN);
    Host.assertFails(
        Errno.EIO,
        () -> bucket.send(Bucket.change(USER, Change.Kind.CHECK, "", "key"), null, 0, () -> false));
  }

  @Test
  void a_checksum_covers_exactly_its_range() throws Exception {
    byte[] bytes = new byte[600_000];
    new Random(1).nextBytes(bytes);
    Source source =
        (at, room) ->
            room.put(bytes, (int) at, Math.min(room.remaining(), bytes.length - (int) at));
    assertThat(source.crc(7, 599_990)).isEqualTo(Crcs.of(ByteBuffer.wrap(bytes, 7, 599_990)));
    Host.assertFails(Errno.EIO, () -> source.crc(7, 600_000));
  }

  @Test
  void only_the_deletion_of_its_own_key_waits_for_a_failed_put() throws Exception {
    Duration late = Duration.ofMillis(500);
    Bucket careful = new Bucket(nodes, USER, Duration.ofMinutes(5), late);
    long began = System.nanoTime();
    nodes.next.put(Change.Kind.PUT, Status.TRY_AGAIN);
    careful.putMarker(USER, VOLUME, "a/", null, "", "");
    careful.deleteMarker(USER, VOLUME, "a/", "\"1\"", "a/");
    assertThat(System.nanoTime() - began).isGreaterThanOrEqualTo(late.toNanos());

    Bucket endless = new Bucket(nodes, USER, Duration.ofMinutes(5), Duration.ofDays(1));
    nodes.next.put(Change.Kind.PUT, Status.TRY_AGAIN);
    endless.putMarker(USER, VOLUME, "b/", null, "", "");
    endless.putMarker(USER, VOLUME, "c/", null, "", "");
    assertTimeoutPreemptively(
        Duration.ofMinutes(1), () -> endless.deleteMarker(USER, VOLUME, "c/", "\"3\"", "c/"));
    assertThat(nodes.objects).containsOnlyKeys("b/");
  }
}
