package io.blockring.node.write;

import io.blockring.node.config.security.ApiKey;
import io.blockring.wire.v1.AuditEntry;
import io.blockring.wire.v1.Change;
import io.blockring.wire.v1.WriteReply.Status;
import java.util.Locale;
import java.util.Optional;

/** Says what a mount's request means for the record of changes. */
final class ChangeEntries {
  private ChangeEntries() {}

  /** Returns nothing for a request that is only a step of a change, unless it ends that change. */
  static Optional<AuditEntry.Builder> of(
      Change change, String volume, ApiKey writer, String address, Status answer) {
    boolean isReport =
        writer.mayStateUser()
            && !change.getRefusedAction().isEmpty()
            && change.getKind() == Change.Kind.CHECK;
    Status status = isReport || answer == Status.SHUT_OUT ? Status.DENIED : answer;
    // Any other key could hide a deletion by calling it the end of a rename.
    boolean isRename = writer.mayStateUser() && change.hasRename();
    boolean isDone = status == Status.DONE;
    boolean isRefused =
        status == Status.DENIED || status == Status.READ_ONLY || status == Status.REFUSED;
    boolean isLookUp = change.getExpectedEtag().isEmpty() && !change.getKey().endsWith("/");
    boolean isStep =
        switch (change.getKind()) {
          case PUT, COMPLETE_UPLOAD, ABORT_UPLOAD -> status == Status.NEEDS_MD5;
          case DELETE -> isLookUp || (isRename && isDone);
          case CHECK, CHECK_STORE, BEGIN_UPLOAD, PUT_PART, UNRECOGNIZED -> true;
        };
    if (isStep && !isRefused) {
      return Optional.empty();
    }
    String owner = writer.mayStateUser() ? change.getFolderOwner() : "";
    String root = "/" + volume + "/";
    AuditEntry.Builder entry =
        AuditEntry.newBuilder()
            .setKey(writer.name())
            .setAddress(address)
            .setAction(
                isRename ? "rename" : isReport ? change.getRefusedAction() : action(change, owner))
            .setPath(root + (isRename ? change.getRename().getFrom() : change.getKey()))
            .setTo(isRename ? root + change.getRename().getTo() : "")
            .setOutcome(isDone ? "done" : status == Status.TRY_AGAIN ? "failed" : "refused")
            .setDetail(isDone ? owner : status.name().toLowerCase(Locale.ROOT));
    if (writer.mayStateUser() && change.hasUser()) {
      entry
          .setHost(change.getUser().getHost())
          .setUser(Integer.toUnsignedLong(change.getUser().getUid()));
    }
    long size =
        change.getKind() == Change.Kind.DELETE ? change.getDeletedBytes() : change.getLength();
    return Optional.of(isStep || size < 0 ? entry : entry.setSize(size));
  }

  private static String action(Change change, String owner) {
    if (change.getKind() == Change.Kind.DELETE) {
      return "delete";
    } else if (change.getKind() == Change.Kind.ABORT_UPLOAD) {
      return "abort";
    } else if (change.getKey().endsWith("/")) {
      return owner.isEmpty() ? "mkdir" : "owner";
    }
    return change.getReceipt().isEmpty() ? "write" : "append";
  }
}
