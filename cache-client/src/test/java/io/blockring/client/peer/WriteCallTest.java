package io.blockring.client.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A call without an answer ends, and names the part that stands still. */
@Timeout(120)
class WriteCallTest {
  private static final WriteRequest PUT =
      WriteRequest.newBuilder()
          .setChange(Change.newBuilder().setKind(Change.Kind.PUT).setLength(1 << 30))
          .build();
  private static final Duration PATIENT = Duration.ofSeconds(30);

  @Test
  void a_call_that_has_used_up_its_time_names_what_the_node_waits_for() throws Exception {
    WriteReply reply = send(PATIENT, wants(PUT.getSerializedSize()) + wants(0));
    assertThat(reply.getIsWorking()).isTrue();
    assertThat(reply.getMessage()).endsWith("waits for the bucket");
  }

  @Test
  void a_frozen_node_is_given_up_before_the_body_and_within_it() throws Exception {
    Duration silence = Duration.ofMillis(250);
    assertThat(send(silence, "").getMessage()).contains("the node at", "does not answer");
    assertThat(send(silence, wants(PUT.getSerializedSize()) + wants(1 << 30)).getMessage())
        .contains("does not answer");
  }

  @Test
  void a_node_gets_no_byte_beyond_the_body() throws Exception {
    assertThat(
            send(PATIENT, wants(PUT.getSerializedSize()) + wants(Integer.MAX_VALUE)).getMessage())
        .contains("that the write does not have");
  }

  @Test
  void a_node_of_version_0_3_has_done_nothing_and_is_left_for_another() throws Exception {
    WriteReply reply =
        send(PATIENT, "HTTP/1.1 405 No\r\nx-blockring-reason: method\r\ncontent-length: 0\r\n\r\n");
    assertThat(reply.getStatus()).isEqualTo(WriteReply.Status.TRY_AGAIN);
    assertThat(reply.getIsWorking()).isFalse();
    assertThat(reply.getNodeIsCutOff()).isTrue();
  }

  @Test
  void the_second_attempt_finds_the_only_new_node_among_many_of_version_0_3() throws Exception {
    try (ServerSocket old =
            answering(
                "HTTP/1.1 405 No\r\nx-blockring-reason: method\r\ncontent-length: 0\r\n\r\n");
        ServerSocket upgraded = answering(wants(Integer.MAX_VALUE));
        PeerClient client =
            new PeerClient(PeerSettings.of(PATIENT), PeerCredentials.none(), (_, _) -> {})) {
      List<Integer> ports = new ArrayList<>(Collections.nCopies(20, old.getLocalPort()));
      ports.add(upgraded.getLocalPort());
      WriteClient writes = new WriteClient(client, new Ports(ports, ""), () -> "");
      Change put = PUT.getChange().toBuilder().setVolumeId("0".repeat(32)).build();

      assertThat(writes.send(put, (_, _) -> {}, PATIENT::toNanos).getMessage())
          .contains("takes no writes");
      assertThat(writes.send(put, (_, _) -> {}, PATIENT::toNanos).getMessage())
          .contains(":" + upgraded.getLocalPort());
    }
  }

  private static ServerSocket answering(String said) throws IOException {
    ServerSocket node = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    Thread.startVirtualThread(
        new FutureTask<>(() -> {
          while (true) {
            try (Socket socket = node.accept()) {
              socket.getOutputStream().write(said.getBytes(StandardCharsets.US_ASCII));
              socket.getInputStream().readAllBytes();
            }
          }
        }));
    return node;
  }

  private static String wants(int bytes) {
    WriteReply reply =
        WriteReply.newBuilder()
            .setIsWorking(true)
            .setMessage("the bucket")
            .setWantedBytes(bytes)
            .build();
    return "HTTP/1.1 102 Processing\r\n%s: %s\r\n\r\n"
        .formatted(BlockWire.WRITE_REPLY, Base64.getEncoder().encodeToString(reply.toByteArray()));
  }

  /** The node says this much, and reads nothing. The call has no time left to stand still. */
  private static WriteReply send(Duration silence, String said) throws Exception {
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        PeerClient client =
            new PeerClient(PeerSettings.of(silence), PeerCredentials.none(), (peer, ring) -> {})) {
      var member = new Routes.Member("a", "127.0.0.1", node.getLocalPort(), 0, false, true);
      WriteCall call =
          new WriteCall(
              PUT,
              (to, _, _) -> to.sendWrite(ByteBuffer.allocate(WriteClient.PIECE_BYTES)),
              () -> 0);
      FutureTask<WriteReply> reply = new FutureTask<>(() -> call.send(client.writesTo(member), ""));
      Thread.startVirtualThread(reply);
      try (Socket socket = node.accept()) {
        socket.getOutputStream().write(said.getBytes(StandardCharsets.US_ASCII));
        return reply.get();
      }
    }
  }

  @Test
  void a_body_leaves_by_the_kernel_where_that_works_and_else_in_pieces() throws Exception {
    byte[] content = new byte[2 * WriteClient.PIECE_BYTES + 99];
    new Random(1).nextBytes(content);
    WriteClient.Bytes bytes =
        new WriteClient.Bytes() {
          @Override
          public void read(long offset, ByteBuffer target) {
            assertThat(offset).isPositive();
            target.put(content, (int) offset, target.remaining());
          }

          @Override
          public long transferTo(long offset, long count, WritableByteChannel socket)
              throws IOException {
            return offset == 0 ? socket.write(ByteBuffer.wrap(content, 0, 7)) : 0;
          }
        };
    Change put =
        PUT.getChange().toBuilder().setVolumeId("0".repeat(32)).setLength(content.length).build();
    String said =
        wants(WriteRequest.newBuilder().setChange(put).build().getSerializedSize())
            + wants(content.length)
            + wants(0);
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        PeerClient client =
            new PeerClient(PeerSettings.of(PATIENT), PeerCredentials.none(), (_, _) -> {})) {
      WriteClient writes =
          new WriteClient(client, new Ports(List.of(node.getLocalPort()), ""), () -> "");
      Thread.startVirtualThread(new FutureTask<>(() -> writes.send(put, bytes, () -> 0)));
      try (Socket socket = node.accept()) {
        socket.getOutputStream().write(said.getBytes(StandardCharsets.US_ASCII));
        assertThat(socket.getInputStream().readAllBytes()).endsWith(content);
      }
    }
  }

  private record Ports(List<Integer> ports, String fingerprint) implements Routes {
    @Override
    public List<Member> candidates(long placementHash, int replicas) {
      return allCandidates(placementHash).stream().limit(MAX_CANDIDATES).toList();
    }

    @Override
    public List<Member> allCandidates(long placementHash) {
      return IntStream.range(0, ports.size())
          .mapToObj(i -> new Member("node-" + i, "127.0.0.1", ports.get(i), 0, false, true))
          .toList();
    }
  }
}
