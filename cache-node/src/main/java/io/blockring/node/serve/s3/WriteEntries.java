package io.blockring.node.serve.s3;

import io.blockring.node.volumes.Volume;
import io.blockring.node.write.Writes;
import io.blockring.wire.v1.AuditEntry;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Gathers what the record of changes says of one write. The bucket's answer decides the outcome,
 * also when the client has left before it.
 */
final class WriteEntries {
  private final S3Request request;

  List<String> keys;
  long size = -1;
  @Nullable WriteResult answer;
  S3Code error = S3Code.INTERNAL_ERROR;

  WriteEntries(S3Request request) {
    this.request = request;
    this.keys = List.of(request.key());
  }

  /** Records one line for each key. A step of an upload gets one only if it is refused. */
  void record(String writer, String address, Writes writes) {
    int status = answer == null ? error.status() : answer.status();
    boolean isRefused = status / 100 == 4 || status == 501;
    if (request.method().equals("GET") || (!isRefused && (has("uploads") || has("partNumber")))) {
      return;
    }
    String outcome =
        answer != null && answer.isSuccess() ? "done" : isRefused ? "refused" : "failed";
    Map<String, Integer> errors = new HashMap<>();
    if (answer != null) {
      answer.document().all("Error").forEach(one -> errors.merge(one.text("Key"), 1, Integer::sum));
    }
    Volume volume = writes.volume(request.bucket());
    for (String key : keys) {
      // A batch may name a key twice, and one error must not hide the other's success.
      boolean hasError =
          volume != null && errors.merge(volume.inBucket(key), -1, Integer::sum) >= 0;
      AuditEntry.Builder entry =
          AuditEntry.newBuilder()
              .setKey(writer)
              .setAddress(address)
              .setAction(action())
              .setPath("/" + request.bucket() + "/" + key)
              .setOutcome(hasError ? "refused" : outcome)
              .setDetail("S3 " + status);
      writes.record(size < 0 ? entry : entry.setSize(size));
    }
  }

  private String action() {
    if (has("tagging")) {
      return "tag";
    } else if (request.method().equals("DELETE")) {
      return has("uploadId") ? "abort" : "delete";
    }
    return has("delete") ? "delete" : "write";
  }

  private boolean has(String parameter) {
    return request.parameter(parameter) != null;
  }
}
