package io.blockring.client.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import io.blockring.wire.v1.WritesGrpc;
import io.grpc.stub.StreamObserver;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A call without an answer ends, and names the part that stands still. */
@Timeout(120)
class WriteCallTest {
  @Test
  void a_call_that_has_used_up_its_time_names_what_the_node_waits_for() throws Exception {
    WriteReply reply =
        send(
            node ->
                node.onNext(
                    WriteReply.newBuilder()
                        .setIsWorking(true)
                        .setHasAdvanced(true)
                        .setMessage("the bucket")
                        .build()));

    assertThat(reply.getIsWorking()).isTrue();
    assertThat(reply.getMessage()).endsWith("waits for the bucket");
  }

  @Test
  void a_frozen_node_is_given_up_while_there_is_time_for_another() throws Exception {
    assertThat(send(_ -> {}).getMessage()).contains("the node at", "does not answer");
  }

  /** The call's time has no end until its first progress, and is over then. */
  private static WriteReply send(Consumer<StreamObserver<WriteReply>> node) throws Exception {
    var progress =
        new WriteClient.Progress() {
          private long left = Long.MAX_VALUE;

          @Override
          public void advanced() {
            left = 0;
          }

          @Override
          public long remainingNanos() {
            return left;
          }
        };
    try (ControlClient client = new ControlClient(PeerCredentials.none())) {
      client.answerSelf(
          new WritesGrpc.WritesImplBase() {
            @Override
            public StreamObserver<WriteRequest> write(StreamObserver<WriteReply> replies) {
              return new StreamObserver<>() {
                @Override
                public void onNext(WriteRequest request) {
                  node.accept(replies);
                }

                @Override
                public void onError(Throwable failure) {}

                @Override
                public void onCompleted() {}
              };
            }
          });
      return client
          .write(ControlAddress.SELF, "", progress)
          .send(Change.getDefaultInstance(), (_, _) -> {});
    }
  }
}
