package io.blockring.node.write;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.cluster.ControlWire;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.ClusterView;
import io.blockring.node.cluster.membership.Member;
import io.blockring.wire.v1.WriteMark;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Asks every live member to mark the keys of a write, because each may have a copy of their pages.
 * See {@link io.blockring.node.metadata.MarkedKeys} and ADR 0041.
 *
 * @param deadline the timeout for a member's answer
 */
public record WriteMarks(Supplier<ClusterView> view, MemberClient control, Duration deadline) {
  private static final Duration RENEW_AFTER = Duration.ofSeconds(5);

  /**
   * Marks keys before their write is sent. Without keys, no member is called.
   *
   * @throws IOException when a live member did not confirm: the write must not be sent
   */
  public Mark begin(List<ObjectName> names) throws IOException {
    Mark mark = new Mark(names);
    try {
      mark.send();
    } catch (IOException e) {
      Thread.startVirtualThread(
          () ->
              mark.end(
                  WriteMark.Outcome.KEPT, null)); // The client need not wait for that member twice.
      throw e;
    }
    return mark;
  }

  /** The mark of one write. If the outcome of the write is unknown, the mark is left to expire. */
  public final class Mark {
    private final List<ObjectName> names;
    private final WriteMark.Builder message =
        WriteMark.newBuilder().setId(UUID.randomUUID().toString());
    private long sentNanos;

    private Mark(List<ObjectName> names) {
      this.names = names;
      names.forEach(
          name ->
              message.addKeysBuilder().setVolumeId(name.volume().toString()).setKey(name.key()));
    }

    /**
     * Renews the mark. Call it before the last bytes of a body leave, because a long upload may
     * outlast marks and members.
     *
     * @throws IOException as {@link #begin}
     */
    public void renew() throws IOException {
      if (System.nanoTime() - sentNanos > RENEW_AFTER.toNanos()) {
        send();
      }
    }

    /**
     * Ends the mark. Call it when the bucket has done the write, or never will.
     *
     * @param written what is known of the written object
     */
    public void end(WriteMark.Outcome outcome, ListPage.@Nullable Entry written) {
      message.setOutcome(outcome);
      if (written != null) {
        message.setWritten(ControlWire.wire(written));
      }
      try {
        send();
      } catch (IOException e) {
        // A member that has the mark keeps asking the bucket. The other owner tells one that has
        // not.
      }
    }

    /** This also works on an interrupted thread, whose client has left. */
    private void send() throws IOException {
      if (names.isEmpty()) {
        return;
      }
      sentNanos = System.nanoTime();
      WriteMark mark = message.build();
      List<Member> members = view.get().members();
      if (members.stream().noneMatch(Member::isSelf)) {
        throw new IOException("this node is not a member of its cluster");
      }
      List<CompletableFuture<String>> calls =
          members.stream()
              .filter(member -> member.isAlive() || member.isSelf())
              .map(
                  member ->
                      CompletableFuture.supplyAsync(
                          () -> failureOf(member, mark), Thread::startVirtualThread))
              .toList();
      List<String> failures =
          calls.stream().map(CompletableFuture::join).filter(text -> !text.isEmpty()).toList();
      if (!failures.isEmpty()) {
        throw new IOException(failures.getFirst());
      }
    }

    private String failureOf(Member member, WriteMark mark) {
      try {
        control.markWrite(member.control(), mark, deadline);
        return "";
      } catch (ControlException e) {
        return "member " + member.id() + " did not mark the key: " + e.getMessage();
      }
    }
  }
}
