package io.blockring.node.fuzz;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.blockring.client.cluster.ControlWire;
import io.blockring.wire.v1.AuditGrpc;
import io.blockring.wire.v1.BlocksGrpc;
import io.blockring.wire.v1.BypassRecord;
import io.blockring.wire.v1.ControlGrpc;
import io.blockring.wire.v1.DeclaredRecord;
import io.blockring.wire.v1.FactData;
import io.blockring.wire.v1.ImportRecord;
import io.blockring.wire.v1.MemberRecord;
import io.blockring.wire.v1.MirrorStatus;
import io.blockring.wire.v1.MountsGrpc;
import io.blockring.wire.v1.NamesGrpc;
import io.blockring.wire.v1.PageRequest;
import io.blockring.wire.v1.Record;
import io.blockring.wire.v1.SplitRecord;
import io.blockring.wire.v1.Version;
import io.blockring.wire.v1.VolumeRecord;
import io.blockring.wire.v1.WarmSetRecord;
import io.blockring.wire.v1.WarmSetState;
import io.blockring.wire.v1.WritesGrpc;
import io.blockring.wire.v1.WrittenKey;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Stream;
import org.roaringbitmap.RoaringBitmap;

/**
 * Calls of every method of the control port, made from the schema: most fields are plausible, some
 * are odd. An internal error or a hang is a finding.
 */
record GrpcInputs(Channel channel, Version version) implements Function<Mutator, Input> {
  private static final List<MethodDescriptor<?, ?>> METHODS =
      Stream.of(
              ControlGrpc.getServiceDescriptor(),
              BlocksGrpc.getServiceDescriptor(),
              NamesGrpc.getServiceDescriptor(),
              WritesGrpc.getServiceDescriptor(),
              MountsGrpc.getServiceDescriptor(),
              AuditGrpc.getServiceDescriptor())
          .flatMap(service -> service.getMethods().stream())
          .toList();

  private static final List<Map.Entry<String, Message>> RECORDS =
      List.of(
          Map.entry("member", MemberRecord.getDefaultInstance()),
          Map.entry("bypass", BypassRecord.getDefaultInstance()),
          Map.entry("mount", VolumeRecord.getDefaultInstance()),
          Map.entry("declared", DeclaredRecord.getDefaultInstance()),
          Map.entry("mirror", MirrorStatus.getDefaultInstance()),
          Map.entry("listing-index", ImportRecord.getDefaultInstance()),
          Map.entry("split", SplitRecord.getDefaultInstance()),
          Map.entry("warm-up", WarmSetRecord.getDefaultInstance()),
          Map.entry("warm-up-state", WarmSetState.getDefaultInstance()));

  @Override
  @SuppressWarnings("unchecked") // Every request is a protobuf message.
  public Input apply(Mutator odd) {
    var method = (MethodDescriptor<Message, ?>) odd.pick(METHODS);
    var requests = (MethodDescriptor.PrototypeMarshaller<Message>) method.getRequestMarshaller();
    Message request =
        filled(Objects.requireNonNull(requests.getMessagePrototype()).toBuilder(), odd);
    return new Input(method.getFullMethodName() + " " + request, () -> send(method, request));
  }

  private String send(MethodDescriptor<Message, ?> method, Message request) {
    CallOptions options =
        CallOptions.DEFAULT.withDeadlineAfter(Input.DEADLINE_MILLIS, TimeUnit.MILLISECONDS);
    try {
      ClientCalls.blockingServerStreamingCall(channel, method, options, request)
          .forEachRemaining(_ -> {});
      return "OK";
    } catch (StatusRuntimeException e) {
      return switch (e.getStatus().getCode()) {
        case INTERNAL, UNKNOWN, DEADLINE_EXCEEDED -> throw e;
        default -> e.getStatus().getCode().name();
      };
    }
  }

  private Message filled(Message.Builder message, Mutator odd) {
    for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
      if (field.isRepeated()) {
        // Renewals nest, and a request that has them asks nothing else. So they must be rare.
        boolean isLeftOut = field.getName().equals("renewals") && !odd.oneIn(4);
        for (int i = isLeftOut ? 0 : odd.random().nextInt(3); i > 0; i--) {
          message.addRepeatedField(field, value(message, field, odd));
        }
      } else if (!odd.oneIn(20)) {
        message.setField(field, value(message, field, odd));
      }
    }
    if (message instanceof Record.Builder record) {
      giveKind(record, odd);
    }
    return message.build();
  }

  private void giveKind(Record.Builder record, Mutator odd) {
    var stamp = record.getStampBuilder().setKind("held").setId("gpu-02/0");
    if (!odd.oneIn(RECORDS.size())) {
      var kind = odd.pick(RECORDS);
      stamp
          .setKind(kind.getKey())
          .setId(
              odd.sometimes(
                  8, odd.pick(List.of("gpu-02", "sd", "volume/sd", version.getVolumeId()))));
      record.setBody(filled(kind.getValue().toBuilder(), odd).toByteString());
    }
    stamp.setVersion(odd.number());
  }

  private Object value(Message.Builder message, FieldDescriptor field, Mutator odd) {
    String name = field.getName();
    return switch (field.getJavaType()) {
      case INT -> (int) number(name, odd);
      case LONG -> number(name, odd);
      case FLOAT -> (float) odd.number();
      case DOUBLE -> (double) odd.number();
      case BOOLEAN -> odd.oneIn(4);
      // The node calls the hosts of members, and no call may leave this machine.
      case STRING ->
          name.equals("host")
              ? (odd.oneIn(8) ? "no host" : "127.0.9.9")
              : odd.sometimes(8, text(message, name));
      case ENUM ->
          field
              .getEnumType()
              .findValueByNumberCreatingIfUnknown(
                  odd.random().nextInt(field.getEnumType().getValues().size() + 1));
      case MESSAGE -> filled(message.newBuilderForField(field), odd);
      case BYTE_STRING -> {
        byte[] good =
            name.equals("facts")
                ? filled(FactData.newBuilder(), odd).toByteArray()
                : ControlWire.wire(RoaringBitmap.bitmapOf(0, (int) number("block", odd)))
                    .toByteArray();
        yield ByteString.copyFrom(odd.oneIn(3) ? odd.bytes(good) : good);
      }
    };
  }

  private long number(String field, Mutator odd) {
    if (field.endsWith("_port")) {
      return odd.oneIn(20) ? 65_536 : 1;
    }
    return odd.oneIn(5)
        ? odd.number()
        : switch (field) {
          case "size" -> version.getSize();
          case "block_bytes" -> version.getBlockBytes();
          case "block", "blocks", "index", "ttl_seconds", "deadline_millis" -> 0;
          default -> 1;
        };
  }

  /** Offers and marks name other keys, because a node believes what members say about names. */
  private String text(Message.Builder message, String field) {
    return switch (field) {
      case "name" -> message instanceof PageRequest.Builder ? version.getKey() : "sd";
      case "volume_id", "volume_ids" -> version.getVolumeId();
      case "key" -> message instanceof WrittenKey.Builder ? "sd/none" : version.getKey();
      case "identity" -> version.getIdentity();
      case "digest" -> "ab".repeat(16);
      case "cluster" -> "blockring";
      case "from_member", "node" -> "gpu-02";
      case "paths", "path" -> "/models/sd/";
      case "volume_name" -> "models";
      case "folder", "prefix" -> "sd/";
      case "after" -> "sd/a";
      case "through" -> "sd/t";
      case "traffic_class", "priority", "schedule", "delimiter" -> "";
      default -> "sd";
    };
  }
}
