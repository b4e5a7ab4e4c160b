package io.blockring.demo;

import io.blockring.client.flow.TokenBucket;
import io.blockring.demo.GeneratedBucket.Reply;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Lets a {@link GeneratedBucket} take puts, copies, uploads in parts and deletions as a distant
 * bucket does, with their conditions. It counts their bytes and keeps none, so a write costs it
 * little. A written object has its size and metadata, and generated content. Safe for many threads.
 */
public final class CountedWrites {
  /** A sleep ends late, and a stream may make up for this much of that. */
  private static final Duration CREDIT = Duration.ofMillis(10);

  /** All copies within the bucket share this rate. */
  private static final long COPIED_BYTES_PER_SECOND = 2_000_000_000;

  private static final int STEP_BYTES = 512 << 10;
  private static final Reply NO_CONTENT = new Reply("204 No Content", "", "");

  private record Upload(List<String> metadata, Map<String, Long> partBytes) {}

  private final GeneratedBucket bucket;
  private final Duration delay;
  private final long bytesPerSecond;
  private final AtomicLong ids = new AtomicLong();
  private final Map<String, Upload> uploads = new ConcurrentHashMap<>();
  private final Map<String, List<String>> metadata = new ConcurrentHashMap<>();
  private final TokenBucket copies =
      new TokenBucket(() -> COPIED_BYTES_PER_SECOND, CREDIT, System::nanoTime);
  private long storedBytes;

  /**
   * @param delay passes between the last byte of a request and its answer
   * @param bytesPerSecond limits each body by itself
   */
  public CountedWrites(GeneratedBucket bucket, Duration delay, long bytesPerSecond) {
    this.bucket = bucket;
    this.delay = delay;
    this.bytesPerSecond = bytesPerSecond;
    bucket.receiveWrites(this::receive, file -> metadata.getOrDefault(file.path(), List.of()));
  }

  /** Returns the bytes of all written objects. A part counts when its upload is complete. */
  public synchronized long storedBytes() {
    return storedBytes;
  }

  private void receive(String key, HttpHead head, HttpInput in, OutputStream out)
      throws IOException, InterruptedException {
    if (head.header("expect") != null) {
      out.write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(StandardCharsets.ISO_8859_1));
      out.flush();
    }
    TokenBucket limit = new TokenBucket(() -> bytesPerSecond, CREDIT, System::nanoTime);
    limit.take(CREDIT.toMillis() * bytesPerSecond / 1_000);
    long length = Math.max(0, head.contentLength());
    for (long left = length; left > 0; left -= STEP_BYTES) {
      in.body(Math.min(left, STEP_BYTES), (_, _, count) -> limit.take(count));
      limit.await(0);
    }
    Thread.sleep(delay);
    String decoded = head.header("x-amz-decoded-content-length");
    String source = head.header("x-amz-copy-source");
    Reply reply =
        source != null
            ? copy(key, head, source)
            : apply(key, head, decoded == null ? length : Long.parseLong(decoded));
    String etag = reply.etag().isEmpty() ? "" : "ETag: " + reply.etag() + "\r\n";
    GeneratedBucket.head(out, reply.status(), reply.document().length(), etag);
    out.write(reply.document().getBytes(StandardCharsets.US_ASCII));
  }

  private Reply copy(String key, HttpHead head, String source)
      throws IOException, InterruptedException {
    SampleFile from =
        bucket.find(
            URLDecoder.decode(source, StandardCharsets.UTF_8).replaceFirst("^/?[^/]+/", ""));
    if (from == null) {
      return error("404 Not Found", "NoSuchKey");
    }
    String range = head.header("x-amz-copy-source-range");
    String[] ends = (range == null ? "bytes=0-" + (from.size() - 1) : range).split("[=-]", 3);
    long length = Long.parseLong(ends[2]) + 1 - Long.parseLong(ends[1]);
    copies.take(length);
    copies.await(0);
    Reply put = apply(key, head, length);
    return put.etag().isEmpty()
        ? put
        : result(range == null ? "CopyObjectResult" : "CopyPartResult", "ETag", put.etag());
  }

  private synchronized Reply apply(String key, HttpHead head, long length) throws IOException {
    String method = head.word(0);
    Map<String, String> query = GeneratedBucket.query(head.word(1));
    String id = query.get("uploadId");
    if (head.isChunked()) {
      return error("501 Not Implemented", "NotImplemented");
    }
    // This is a node's probe. A bucket that seems to check no CRC32C gets MD5s, which cost more.
    if (key.contains("probe") && "AAAAAA==".equals(head.header("x-amz-checksum-crc32c"))) {
      return error("400 Bad Request", "BadDigest");
    }
    if (key.isEmpty()) {
      return error("409 Conflict", "BucketAlreadyOwnedByYou");
    }
    if (!holds(head, bucket.find(key))) {
      return error("412 Precondition Failed", "PreconditionFailed");
    }
    if (id != null) {
      return continueUpload(key, method, id, query.getOrDefault("partNumber", ""), length);
    }
    List<String> lines =
        head.headers().stream()
            .filter(line -> line.toLowerCase(Locale.ROOT).startsWith("x-amz-meta-"))
            .toList();
    return switch (method) {
      case "PUT" -> new Reply("200 OK", store(key, length, lines), "");
      case "DELETE" -> {
        bucket.delete(key);
        yield NO_CONTENT;
      }
      default -> {
        String next = "upload-" + ids.incrementAndGet();
        uploads.put(next, new Upload(lines, new ConcurrentHashMap<>()));
        yield result("InitiateMultipartUploadResult", "UploadId", next);
      }
    };
  }

  private static boolean holds(HttpHead head, @Nullable SampleFile current) {
    String wanted = head.header("if-match");
    return current == null
        ? wanted == null
        : head.header("if-none-match") == null
            && (wanted == null || wanted.equals(GeneratedBucket.etag(current)));
  }

  private Reply continueUpload(String key, String method, String id, String part, long length) {
    Upload upload = method.equals("PUT") ? uploads.get(id) : uploads.remove(id);
    if (upload == null) {
      return error("404 Not Found", "NoSuchUpload");
    }
    return switch (method) {
      case "PUT" -> {
        upload.partBytes.put(part, length);
        yield new Reply("200 OK", "\"%032x\"".formatted(ids.incrementAndGet()), "");
      }
      case "DELETE" -> NO_CONTENT;
      default -> {
        long size = upload.partBytes.values().stream().mapToLong(Long::longValue).sum();
        yield result("CompleteMultipartUploadResult", "ETag", store(key, size, upload.metadata));
      }
    };
  }

  /** Returns the ETag. */
  private String store(String key, long size, List<String> lines) {
    SampleFile file = SampleFile.ofBytes(key, size, ids.incrementAndGet());
    metadata.put(key, lines);
    bucket.put(file);
    storedBytes += size;
    return GeneratedBucket.etag(file);
  }

  private static Reply result(String root, String element, String text) {
    return new Reply("200 OK", "", "<%1$s><%2$s>%3$s</%2$s></%1$s>".formatted(root, element, text));
  }

  private static Reply error(String status, String code) {
    return new Reply(status, "", "<Error><Code>" + code + "</Code></Error>");
  }
}
