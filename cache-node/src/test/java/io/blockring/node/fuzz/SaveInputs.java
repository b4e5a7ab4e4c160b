package io.blockring.node.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.blockring.client.peer.BlockWire;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.CopySource;
import io.blockring.wire.v1.PendingBlock;
import io.blockring.wire.v1.User;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteRequest;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.util.Base64;
import java.util.List;
import java.util.function.Function;

/**
 * What mounts and members send to the block port for a save, with a few odd fields or bytes, and
 * with odd answers of the bucket. A hang is a finding.
 */
record SaveInputs(int port, String volumeId, OddServer bucket) implements Function<Mutator, Input> {
  private static final int CRC_OF_CONTENT = 0x9a71bb4c;

  @Override
  public Input apply(Mutator odd) {
    WriteRequest.Builder request = WriteRequest.newBuilder();
    if (odd.oneIn(6)) {
      request.setBlock((PendingBlock) spoil(block(), odd));
    } else {
      request.setChange((Change) spoil(change(odd), odd));
    }
    byte[] whole = request.build().toByteArray();
    byte[] bytes = odd.oneIn(10) ? odd.bytes(whole) : whole;
    String head =
        "%s\r\nhost: a\r\n%s: %s\r\n\r\n"
            .formatted(BlockWire.WRITE_LINE, BlockWire.SIZE, odd.sometimes(20, "" + bytes.length));
    if (odd.oneIn(4)) {
      bucket.spoil(odd);
    }
    return new Input(request.toString(), () -> send(head, bytes));
  }

  private PendingBlock.Builder block() {
    return PendingBlock.newBuilder()
        .setVolumeId(volumeId)
        .setDigest("ab".repeat(16))
        .setLength(Stores.CONTENT.length())
        .setCrc(CRC_OF_CONTENT);
  }

  private Change.Builder change(Mutator odd) {
    Change.Builder change =
        Change.newBuilder()
            .setKindValue(odd.random().nextInt(Change.Kind.values().length))
            .setVolumeId(volumeId)
            .setKey(odd.pick(List.of("sd/a", "sd/")))
            .setExpectedEtag("\"e1\"")
            .setWriteId("ab".repeat(8))
            .setLength(Stores.CONTENT.length())
            .setCrc(CRC_OF_CONTENT)
            .setMd5("XUFAKrxLKna5cZ2REBfFkg==")
            .setUploadId("u1")
            .setPartNumber(1)
            .addPartEtags("\"e1\"")
            .addPartMembers("gpu-01")
            .setUser(User.newBuilder().setUid(1001).addGroups(100).setHost("h"));
    return switch (odd.random().nextInt(4)) {
      case 0 -> change.setSource(CopySource.newBuilder().setKey("sd/b").setEtag("\"e1\""));
      case 1 -> change.setPropertiesOf("sd/a").setReceipt("a:f:3");
      case 2 -> change.setFolderOwner("1001:100:750");
      default -> change;
    };
  }

  private static Message spoil(Message.Builder message, Mutator odd) {
    for (int i = odd.random().nextInt(4); i > 0; i--) {
      FieldDescriptor field = odd.pick(message.getDescriptorForType().getFields());
      Object good =
          field.isRepeated() ? message.getRepeatedField(field, 0) : message.getField(field);
      Object value =
          switch (good) {
            case Integer _ -> (int) odd.number();
            case Long _ -> odd.number();
            case Boolean flag -> !flag;
            case String text -> odd.text(text);
            case Message inner -> spoil(inner.toBuilder(), odd);
            default -> good;
          };
      message.setField(field, field.isRepeated() ? List.of(value) : value);
    }
    return message.build();
  }

  private String send(String head, byte[] request) throws IOException {
    try (Socket socket = new Socket("127.0.0.1", port)) {
      socket.setSoLinger(true, 0);
      socket.setSoTimeout(Input.DEADLINE_MILLIS);
      long end = System.currentTimeMillis() + Input.DEADLINE_MILLIS;
      OutputStream out = socket.getOutputStream();
      out.write(head.getBytes(ISO_8859_1));
      var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
      byte[] next = request;
      for (String line; (line = in.readLine()) != null && !line.matches("HTTP/1.1 [45].*"); ) {
        if (!line.startsWith(BlockWire.WRITE_REPLY)) {
          continue;
        }
        String encoded = line.substring(line.indexOf(':') + 1).strip();
        WriteReply reply = WriteReply.parseFrom(Base64.getDecoder().decode(encoded));
        if (!reply.getIsWorking()) {
          return reply.getStatus().name();
        } else if (reply.getWantedBytes() > next.length) {
          return "left"; // The node may rightly wait for more.
        } else if (reply.getWantedBytes() > 0) {
          // A slow node asks for one more byte, to see that its caller still waits.
          out.write(next, 0, reply.getWantedBytes() == 1 ? 1 : next.length);
          next = Stores.CONTENT.getBytes(ISO_8859_1);
        } else if (System.currentTimeMillis() > end) {
          throw new IOException("the node still waits for " + reply.getMessage());
        }
      }
      return "refused";
    } catch (SocketException e) {
      return "closed";
    }
  }
}
