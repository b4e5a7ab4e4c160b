package io.blockring.node.write;

import com.google.protobuf.DiscardUnknownFieldsParser;
import io.blockring.client.flow.Permits;
import io.blockring.client.names.FolderOwner;
import io.blockring.client.names.VolumeId;
import io.blockring.client.peer.WireText;
import io.blockring.client.peer.WriteClient;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.ReadCause;
import io.blockring.wire.v1.WriteReply;
import io.blockring.wire.v1.WriteReply.Status;
import io.blockring.wire.v1.WriteRequest;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Admits the writes of the block port: who may write, where, and how many concurrently.
 *
 * @param keys gives the current keys; without any, everybody may write
 */
public record WriteService(
    Writes writes, PendingBlocks blocks, VolumeTable volumes, Supplier<ApiKeys> keys) {
  private static final Logger LOG = LoggerFactory.getLogger(WriteService.class);

  /** How long a call may wait for its turn. */
  private static final Duration TIMEOUT = Duration.ofSeconds(30);

  private static final int MAX_PARTS = 10_000;

  /** A longer request is received only with a permit. */
  public static final int SHORT_REQUEST_BYTES = 4096;

  static final long MAX_BODY_BYTES = 5L << 30;
  private static final Pattern WRITE_ID = Pattern.compile("([0-9a-f]{16})?");
  private static final Pattern HEADER = Pattern.compile("[ -~]{0,2048}");

  /**
   * Who sends a write.
   *
   * @param token of a writer's key, escaped; empty when the caller has shown none
   * @param requestBytes the length of the request, which comes before the other bytes
   */
  public record Caller(String token, boolean isMember, String address, int requestBytes) {}

  /** Carries out a mount's change, or takes a member's block. Every failure is a reply. */
  public WriteReply write(Caller caller, WriteBytes bytes, WriteProgress progress) {
    Asked asked = new Asked();
    WriteReply reply = write(caller, bytes, progress, asked);
    Change change = asked.change;
    if (asked.writer != null && asked.volume != null) {
      ChangeEntries.of(change, asked.volume.name(), asked.writer, caller.address, reply.getStatus())
          .ifPresent(writes::record);
    }
    return reply;
  }

  /** What a call has shown of itself before it ended. */
  private final class Asked {
    @Nullable ApiKey writer;
    @Nullable Volume volume;
    Change change = Change.getDefaultInstance();

    void learn(ApiKey key, @Nullable WriteRequest request) {
      if (request != null) {
        writer = key;
        change = request.getChange();
        volume = volumes.byId(VolumeId.parse(change.getVolumeId()));
      }
    }
  }

  private WriteReply write(Caller caller, WriteBytes bytes, WriteProgress progress, Asked asked) {
    try {
      // A block must not wait behind changes, and a long request takes memory only with a permit.
      WriteRequest request =
          caller.requestBytes <= SHORT_REQUEST_BYTES ? receive(caller, bytes) : null;
      if (request != null && request.hasBlock()) {
        return caller.isMember
            ? blocks.receive(request.getBlock(), bytes)
            : refusal(Status.DENIED, "a block needs the role member, not reader");
      }
      progress.begin(writes.progress(), caller.address, request);
      ApiKeys now = keys.get();
      ApiKey writer = now.isEmpty() ? ApiKey.ANYONE : now.ofToken(WireText.unescape(caller.token));
      if (writer == null) {
        return refusal(
            Status.DENIED, "the nodes have keys, and none has the token of --write-token-file");
      } else if (!writer.mayWrite()) {
        asked.learn(writer, request);
        return refusal(Status.DENIED, "key " + writer.name() + " needs the role mount or writer");
      }
      // The users of one mount each get a share.
      int uid =
          request != null && writer.mayStateUser() ? request.getChange().getUser().getUid() : 0;
      String from =
          uid == 0 ? caller.address : caller.address + " for uid " + Integer.toUnsignedString(uid);
      var holder = new Permits.Holder(writer.name(), from);
      try (Permits.Permit _ = writes.permits().acquire(holder, 1, TIMEOUT)) {
        asked.learn(writer, request != null ? request : receive(caller, bytes));
        Change change = asked.change;
        Volume volume = asked.volume;
        if (volume == null) {
          return refusal(Status.TRY_AGAIN, "this node does not have the volume");
        }
        progress.awaits(ReadCause.SAVE_NODES); // They know the folder's owner.
        WriteReply refusal = refusal(change, volume, writer);
        if (refusal != null) {
          return refusal;
        }
        Lock turn = writes.rights().awaitTurn(change);
        try {
          Change admitted = writes.rights().admit(writer, volume, change);
          return new ConditionalWrite(writes, volume, admitted, holder, progress).run(bytes);
        } finally {
          if (turn != null) {
            turn.unlock();
          }
        }
      }
    } catch (FolderRights.DeniedException e) {
      return refusal(Status.SHUT_OUT, String.valueOf(e.getMessage()));
    } catch (IOException | TimeoutException | InterruptedException e) {
      return refusal(Status.TRY_AGAIN, String.valueOf(e.getMessage()));
    } catch (IllegalArgumentException e) {
      return refusal(Status.REFUSED, String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      LOG.error("a mount's write has failed here", e);
      return refusal(Status.TRY_AGAIN, e.toString());
    }
  }

  private static WriteRequest receive(Caller caller, WriteBytes bytes) throws IOException {
    byte[] request = new byte[caller.requestBytes];
    bytes.receive(ByteBuffer.wrap(request));
    // Parts of a request are kept for hours, so it must not carry padding.
    return DiscardUnknownFieldsParser.wrap(WriteRequest.parser()).parseFrom(request);
  }

  private @Nullable WriteReply refusal(Change change, Volume volume, ApiKey writer) {
    List<String> named =
        List.of(
            change.getKey(),
            change.hasSource() ? change.getSource().getKey() : change.getKey(),
            change.getPropertiesOf().isEmpty() ? change.getKey() : change.getPropertiesOf());
    for (String key : named) {
      String path = "/" + volume.name() + "/" + key;
      if (!writer.mayRead(path)) {
        return refusal(Status.DENIED, writer.whyNot(path));
      }
      if (Writes.hasDotSegment(key)
          || (key.isEmpty() && change.getKind() != Change.Kind.CHECK_STORE)) {
        return refusal(Status.REFUSED, path + " has no key, or a segment . or ..");
      }
    }
    if (!volume.settings().writable()) {
      return refusal(
          Status.READ_ONLY, "writes need the setting volumes." + volume.name() + ".writable: true");
    }
    return isWellFormed(change) ? null : refusal(Status.REFUSED, "the change is malformed");
  }

  /** A blank upload id would make some stores write the key itself, without a mark. */
  private static boolean isWellFormed(Change change) {
    boolean needsUpload =
        change.getKind() == Change.Kind.PUT_PART || change.getKind() == Change.Kind.COMPLETE_UPLOAD;
    boolean needsId =
        change.getKind() == Change.Kind.PUT || change.getKind() == Change.Kind.COMPLETE_UPLOAD;
    String upload = ConditionalWrite.upload(change).id();
    return WRITE_ID.matcher(change.getWriteId()).matches()
        && !(needsId && change.getWriteId().isEmpty())
        && (upload.isEmpty() ? !needsUpload : !upload.isBlank() && !Writes.hasDotSegment(upload))
        && Stream.of(
                upload,
                change.getMd5(),
                change.getExpectedEtag(),
                change.getSource().getEtag(),
                change.getReceipt())
            .allMatch(text -> HEADER.matcher(text).matches())
        && Math.max(change.getPartEtagsCount(), change.getPartMembersCount()) <= MAX_PARTS
        && (change.getFolderOwner().isEmpty() || isOwnerOfMarker(change))
        && change.getLength() >= 0
        && WriteClient.bodyLength(change) <= MAX_BODY_BYTES;
  }

  private static boolean isOwnerOfMarker(Change change) {
    FolderOwner owner = FolderOwner.parse(change.getFolderOwner());
    return owner != null
        && owner.toString().equals(change.getFolderOwner())
        && change.getKind() == Change.Kind.PUT
        && FolderRights.isTopMarker(change.getKey());
  }

  private static WriteReply refusal(Status status, String message) {
    return ConditionalWrite.reply(status, message).build();
  }
}
