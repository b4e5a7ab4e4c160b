package io.blockring.node.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.blockring.client.names.Version;
import io.blockring.node.admin.api.BlocksHandler;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.serve.control.FakeMember;
import io.blockring.node.warm.TwoMembers;
import io.blockring.wire.v1.ObjectStatus;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.roaringbitmap.RoaringBitmap;

@SuppressWarnings("NullAway") // A stat uses none of the parts that are left out.
class StatTest {
  private static final Duration WAIT = Duration.ofMinutes(1);

  /** Has a block only if the other member is asked before this one has answered. */
  private static final class Waiting extends FakeMember {
    private final CountDownLatch asked = new CountDownLatch(2);

    @Override
    protected RoaringBitmap residency(Version version) {
      asked.countDown();
      boolean isMet = Uninterruptibles.awaitUninterruptibly(asked, WAIT);
      return RoaringBitmap.bitmapOfRange(0, isMet ? 1 : 0);
    }
  }

  @Test
  void a_slow_member_does_not_keep_the_next_from_being_asked(@TempDir Path folder)
      throws Exception {
    FakeMember both = new Waiting();
    try (TwoMembers members = new TwoMembers(folder, both)) {
      members.meet();
      members.control.answerSelf(both.blocks());
      var handler =
          new BlocksHandler(members.a, new FakeNamespace(), members.control, null, null, null);
      Map<String, String> query = Map.of("path", "/models/" + FakeNamespace.KEY);
      long deadline = System.nanoTime() + 2 * WAIT.toNanos();
      Call call =
          new Call(Map.of(), query, new byte[0], null, null, "test", deadline, ApiKey.ANYONE);

      var status = (ObjectStatus) handler.routes().getFirst().handler().answer(call);

      assertThat(status.getNodesList())
          .extracting(one -> one.getNode() + one.getBlocks())
          .containsExactly("a1", "b1");
    }
  }
}
