package io.blockring.node.fuzz;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.BlockRange;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.PeerClient;
import io.blockring.client.peer.PeerSettings;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.Routes;
import io.blockring.wire.v1.PendingBlock;
import io.blockring.wire.v1.WriteReply;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;

/** Hints and writes to a node that gives an odd answer. Any exception is a finding. */
record PeerInputs(OddServer node) implements Function<Mutator, Input> {

  static OddServer.Answer answer(String request) {
    if (request.startsWith("HEAD")) {
      return new OddServer.Answer("202 Accepted\n" + BlockWire.FURTHER + ": 429", "");
    }
    WriteReply done =
        WriteReply.newBuilder().setStatus(WriteReply.Status.DONE).setEtag("e1").build();
    String encoded = Base64.getEncoder().encodeToString(done.toByteArray());
    return new OddServer.Answer("200 OK\n" + BlockWire.WRITE_REPLY + ": " + encoded, "");
  }

  @Override
  public Input apply(Mutator odd) {
    boolean isHint = odd.oneIn(2);
    return new Input(isHint ? "hint" : "write", () -> send(isHint, odd));
  }

  private String send(boolean isHint, Mutator odd) {
    node.spoil(odd);
    var member = new Routes.Member("a", "127.0.0.1", node.port(), 0, false, true);
    ReadScope scope = ReadScope.forReader(Input.DEADLINE_MILLIS);
    PeerSettings settings = PeerSettings.of(Duration.ofSeconds(30));
    try (PeerClient client = new PeerClient(settings, PeerCredentials.none(), (_, _) -> {})) {
      if (!isHint) {
        client.push(
            member, PendingBlock.newBuilder().setLength(1).build(), ByteBuffer.allocate(1), scope);
        return "pushed";
      }
      Version version =
          new Version(
              new ObjectName(VolumeId.parse("ab".repeat(16)), "a"),
              new Identity(Identity.Kind.ETAG, "\"e1\""),
              8 << 20,
              4 << 20);
      List<BlockRange> blocks = List.of(BlockRange.whole(version, 0), BlockRange.whole(version, 1));
      var hints = client.hintAll(blocks, _ -> List.of(member), scope);
      return hints.toString().equals("[TAKEN, REFUSED]") ? "OK" : hints.toString();
    }
  }
}
