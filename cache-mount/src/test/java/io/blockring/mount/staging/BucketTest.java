package io.blockring.mount.staging;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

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
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** What a mount sends after an answer that settles nothing. */
class BucketTest {
  private static final WriteReply.Builder UNANSWERED = WriteReply.newBuilder().setIsWorking(true);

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
    assertThatThrownBy(
            () ->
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
    assertThatThrownBy(
            () ->
                new Bucket(refusing, User.getDefaultInstance(), Duration.ofMinutes(1))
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
    WriteClient.Nodes nodes =
        (change, _, _) -> {
          sent.add(change);
          return script[sent.size() - 1].build();
        };
    Change.Builder put =
        Bucket.change(User.getDefaultInstance(), Change.Kind.PUT, "", key)
            .setWriteId("ours")
            .setLength(9);
    Source bytes = (_, target) -> target.put(StandardCharsets.UTF_8.encode("123456789"));
    return new Bucket(nodes, User.getDefaultInstance(), Duration.ofMinutes(5))
        .send(put, bytes, 0, () -> true);
  }
}
