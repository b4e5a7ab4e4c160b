package io.blockring.origin.s3;

import static io.blockring.origin.s3.ScriptedBucket.answer;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.names.Identity;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.IdentityMode;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLimits;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginSettings;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** An origin on a scripted bucket, and the words of the tests on it. */
abstract class ScriptedBucketTests {

  static final String ETAG = "\"0123abcd\"";
  static final Identity IDENTITY = new Identity(Identity.Kind.ETAG, ETAG);
  static final byte[] OBJECT = new byte[100_000];
  static final ScriptedBucket.Reply STORED =
      answer(200, Map.of("ETag", ETAG, "Content-Length", "0"), new byte[0]);

  /** One attempt, with time for the first request of a JVM on a busy machine. */
  static final OriginLimits PATIENT =
      OriginLimits.DEFAULT
          .withMaxAttempts(1)
          .withTimeouts(Duration.ofMinutes(1), Duration.ofMinutes(1), Duration.ofMinutes(1));

  static {
    new Random(7).nextBytes(OBJECT);
  }

  ScriptedBucket bucket;
  OriginCounters counters = new OriginCounters();
  Origin origin;

  @BeforeEach
  void open() throws IOException {
    bucket = new ScriptedBucket();
    origin = open(PATIENT, IdentityMode.AUTO);
  }

  @AfterEach
  void close() throws IOException {
    origin.close();
    bucket.close();
  }

  Origin open(OriginLimits limits, IdentityMode mode) {
    counters = new OriginCounters();
    return new S3Origin(settings().withIdentityMode(mode).withLimits(limits), counters);
  }

  OriginSettings settings() {
    return settings(Map.of("pathStyle", "true"));
  }

  OriginSettings settings(Map<String, String> options) {
    return OriginSettings.at("s3://bucket/prod", bucket.endpoint(), options)
        .withCredentials(OriginOptions.NONE.with("anonymous", true))
        .withLimits(PATIENT);
  }

  Origin.Body getRange(int offset, int length) throws OriginException {
    return origin.getRange("dir/key", IDENTITY, OBJECT.length, offset, length, in(10_000));
  }

  static OriginOptions keys(String id, String secret) {
    try {
      Path file = Files.writeString(Files.createTempFile("bucket", ".key"), id + "\n" + secret);
      file.toFile().deleteOnExit();
      return OriginOptions.NONE.with("file", file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  static ScriptedBucket.Reply range(int offset, int length) {
    return answer(206, headers(offset, length, length), slice(offset, length));
  }

  static Map<String, String> headers(int offset, int length, int contentLength) {
    return new HashMap<>(
        Map.of(
            "ETag",
            ETAG,
            "Content-Length",
            String.valueOf(contentLength),
            "Content-Range",
            "bytes " + offset + "-" + (offset + length - 1) + "/" + OBJECT.length));
  }

  static byte[] slice(int offset, int length) {
    return Arrays.copyOfRange(OBJECT, offset, offset + length);
  }

  static long in(long millis) {
    return System.nanoTime() + millis * 1_000_000;
  }

  static byte[] readDirect(Origin.Body body) throws OriginException {
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    ByteBuffer buffer = ByteBuffer.allocateDirect(1000);
    while (body.read(buffer.clear()) >= 0) {
      byte[] some = new byte[buffer.flip().remaining()];
      buffer.get(some);
      all.writeBytes(some);
    }
    return all.toByteArray();
  }

  static OriginException assertFails(Kind kind, ThrowingCallable call, String... messageParts) {
    OriginException e = catchThrowableOfType(OriginException.class, call);
    assertThat(e).isNotNull();
    assertThat(e.kind()).as(e.getMessage()).isEqualTo(kind);
    for (String part : messageParts) {
      assertThat(e.getMessage()).contains(part);
    }
    return e;
  }
}
