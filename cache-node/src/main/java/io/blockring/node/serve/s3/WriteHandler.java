package io.blockring.node.serve.s3;

import io.blockring.client.flow.Permits;
import io.blockring.client.read.Namespace;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.read.Outcomes.Outcome;
import io.blockring.node.serve.http.RefusedException;
import io.blockring.node.volumes.Volume;
import io.blockring.node.write.WriteProgress;
import io.blockring.node.write.Writes;
import io.blockring.origin.s3.S3Origin;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Admits writes: who may write, to which volumes, and how many concurrently. */
final class WriteHandler {
  /** One XML request may list 10,000 parts with their checksums, or 1,000 long keys. */
  private static final int MAX_DOCUMENT_BYTES = 3 << 20;

  private static final int ALL_DOCUMENTS_BYTES = 6 << 20;

  private final @Nullable Writes writes;
  private final Namespace namespace;
  private final WriteProgress.All all;

  private final Permits documentBytes = new Permits("s3-xml-bytes", ALL_DOCUMENTS_BYTES);

  /**
   * @param writes null when no volume can be writable
   */
  WriteHandler(@Nullable Writes writes, Namespace namespace) {
    this.namespace = namespace;
    this.all = writes == null ? new WriteProgress.All(_ -> _ -> {}) : writes.progress();
    this.writes = writes;
  }

  List<Permits> pools() {
    return writes == null ? List.of(documentBytes) : List.of(writes.permits(), documentBytes);
  }

  /** Whether this is a write, or a writer's question about the uploads of a writable volume. */
  boolean takes(S3Request request, ApiKey asker) {
    if (!request.method().equals("GET")) {
      return !request.isHead();
    }
    return (request.parameter("uploads") != null || request.parameter("uploadId") != null)
        && asker.mayWrite()
        && writable(request) != null;
  }

  private @Nullable Volume writable(S3Request request) {
    Volume volume = writes == null ? null : writes.volume(request.bucket());
    return volume == null || !volume.settings().writable() ? null : volume;
  }

  void answer(S3Request request, ApiKey asker, S3Reply reply)
      throws S3Exception, IOException, InterruptedException {
    WriteEntries entries = new WriteEntries(request);
    String address = reply.connection().address();
    WriteProgress progress = new WriteProgress();
    progress.begin(all, new WriteProgress.Target(address, request.bucket(), request.key()));
    Outcome outcome = Outcome.FAILED;
    try {
      WriteResult result = write(request, asker, reply, entries, progress);
      outcome = result.isSuccess() ? Outcome.OK : Outcome.ofError(result.status());
    } catch (S3Exception e) {
      entries.error = e.code;
      outcome = Outcome.ofError(e.code.status());
      throw e;
    } finally {
      progress.end(all.ofS3, outcome);
      if (writes != null) {
        entries.record(asker.name(), address, writes);
      }
    }
  }

  private WriteResult write(
      S3Request request, ApiKey asker, S3Reply reply, WriteEntries entries, WriteProgress progress)
      throws S3Exception, IOException, InterruptedException {
    if (!asker.maySee(request.bucket())) {
      throw S3Exception.denied(asker.whyNot("/" + request.bucket() + "/" + request.key()));
    }
    Volume volume = writable(request);
    if (writes == null || volume == null) {
      boolean isUnknown = !request.key().isEmpty() && namespace.volume(request.bucket()) == null;
      throw isUnknown ? S3Exception.noSuchBucket(request.bucket()) : readOnly(request);
    }
    if (volume.origin().unwrap(S3Origin.class) == null) {
      throw new S3Exception(
          S3Code.NOT_IMPLEMENTED,
          "The S3 port passes writes only to S3 stores, and volume %1$s is in %2$s. Save through a mount: cachectl mount --writable /%1$s DIRECTORY"
              .formatted(volume.name(), volume.location().provider().storeName()));
    }
    if (!asker.mayWrite()) {
      throw S3Exception.denied("key " + asker.name() + " has the role reader; writes need writer");
    }
    boolean isSigned = !asker.accessKeyId().isEmpty();
    if (!isSigned && request.header("origin") != null) {
      // Any web page can make a browser send a POST to loopback.
      throw S3Exception.denied("web pages cannot write to a node without keys");
    }
    Write write = new Write(writes, volume, request, asker, entries);
    CheckedBody body =
        new CheckedBody(
            request,
            reply.connection().requestBody(),
            isSigned ? new SigV4.Chain(request, asker) : null,
            write.checksums());
    long held = request.isUpload() ? 0 : body.length();
    if (held > MAX_DOCUMENT_BYTES) {
      throw new S3Exception(
          S3Code.MALFORMED_XML,
          "The document has %d bytes, the limit is %d".formatted(held, MAX_DOCUMENT_BYTES));
    }
    try {
      reply.acquire(documentBytes, (int) held);
      reply.acquire(writes.permits(), 1);
    } catch (RefusedException e) {
      throw S3Exception.of(e);
    }
    return write.run(body, reply, progress);
  }

  private static S3Exception readOnly(S3Request request) {
    return new S3Exception(
            S3Code.METHOD_NOT_ALLOWED,
            "This bucket is read-only: %s needs a volume with the setting volumes.%s.writable: true"
                .formatted(
                    request.method(), request.bucket().isEmpty() ? "NAME" : request.bucket()))
        .header("Allow", "GET, HEAD")
        .detail("Method", request.method())
        .detail("ResourceType", request.key().isEmpty() ? "BUCKET" : "OBJECT");
  }
}
