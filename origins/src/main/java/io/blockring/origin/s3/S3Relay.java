package io.blockring.origin.s3;

import io.blockring.origin.Origin;
import io.blockring.origin.remote.CredentialsFailure;
import io.blockring.origin.remote.Http;
import io.blockring.origin.remote.ResponseHead;
import io.blockring.origin.remote.StoreRefusal;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import software.amazon.awssdk.core.exception.SdkException;

/**
 * Passes a client's request on to a bucket, signed with the volume's credentials. Each request is
 * sent once and its body is streamed. Safe for many threads.
 */
public record S3Relay(S3Connection connection) {

  /** The header that has the SHA-256 of the body, or names its framing. */
  public static final String PAYLOAD_HASH = "x-amz-content-sha256";

  private static final SecureRandom RANDOM = new SecureRandom();

  private static final int MAX_ANSWER_BYTES = 4 << 20;

  /** From this size on, the bucket is given the chance to refuse before the body is sent. */
  private static final int EXPECT_BYTES = 1 << 20;

  /** A bucket sends this much of a document while it still works. */
  private static final Pattern KEEP_ALIVE = Pattern.compile("\\s*+(<\\?xml[^>]*+>)?\\s*+");

  /** A proxy's error page begins like this, and no answer of a store does. */
  private static final Pattern WEB_PAGE =
      Pattern.compile("(?i)\\s*+(<\\?xml[^>]*+>)?\\s*+<(!doctype )?html");

  /**
   * @param key in the bucket, with the volume's prefix; empty for the bucket itself
   * @param headers by lower-case names
   * @param body if it throws, the connection is cut before the body is whole
   * @param length the body's length in bytes
   */
  public record Request(
      String method,
      String key,
      Map<String, String> query,
      Map<String, String> headers,
      InputStream body,
      long length) {
    boolean beginsObject() {
      return method.equals("PUT")
          ? query.isEmpty()
          : method.equals("POST") && query.containsKey("uploads");
    }
  }

  /**
   * The bucket's answer, whatever its status.
   *
   * @param headers by lower-case names
   */
  public record Response(int status, Map<String, String> headers, byte[] body) {}

  /** Returns an id that tells a write from every other write of its key: 16 hex digits. */
  public static String newWriteId() {
    return HexFormat.of().toHexDigits(RANDOM.nextLong());
  }

  /** Whether an error code says that the bucket refuses the key with which this node has signed. */
  public static boolean isOfCredentials(String code) {
    return S3Refusal.BAD_CREDENTIALS.matcher(code).matches();
  }

  /**
   * Sends a request and waits for the whole answer.
   *
   * @param onKeepAlive gets the answer's head whenever the bucket sends blanks before its document
   * @throws ConnectException when the bucket has done nothing, and the client may try again
   * @throws IOException when there is no answer; the bucket may have acted if it got the whole body
   */
  public Response send(Request request, Consumer<Response> onKeepAlive) throws IOException {
    Clock signedBy = connection.clock();
    Map<String, String> headers =
        request.beginsObject()
            ? connection.storage.addedTo(request.headers())
            : new HashMap<>(request.headers());
    if (request.length() >= EXPECT_BYTES) {
      headers.put("expect", "100-continue");
    }
    Http.Content body = new Http.Content(request.body(), request.length());
    try (var response =
        connection.send(request.method(), request.key(), request.query(), headers, body)) {
      ResponseHead head = response.head();
      Response empty = new Response(head.status(), head.headers(), new byte[0]);
      String answer = read(response.stream(), () -> onKeepAlive.accept(empty));
      if (head.status() == 403 && S3Connection.isSkewed(head, signedBy)) {
        throw new ConnectException(
            "this machine's clock and the bucket's differ too much; the next write uses the bucket's");
      }
      requireStore(head.status(), answer);
      return new Response(
          head.status(), head.headers(), answer.getBytes(StandardCharsets.ISO_8859_1));
    } catch (SdkException | CredentialsFailure e) {
      throw new ConnectException("this node has no credentials for the bucket: " + e.getMessage());
    }
  }

  /** Returns the answer's body, with one character for each byte. */
  private static String read(InputStream in, Runnable onKeepAlive) throws IOException {
    StringBuilder answer = new StringBuilder();
    byte[] piece = new byte[1024];
    long end = System.nanoTime() + Origin.WRITE_TIMEOUT.toNanos();
    for (int count; (count = in.read(piece)) >= 0; ) {
      answer.append(new String(piece, 0, count, StandardCharsets.ISO_8859_1));
      if (answer.length() > MAX_ANSWER_BYTES) {
        throw new IOException("the answer has more than " + MAX_ANSWER_BYTES + " bytes");
      }
      if (System.nanoTime() - end > 0) {
        throw new SocketTimeoutException("the answer does not end");
      }
      if (KEEP_ALIVE.matcher(answer).matches()) {
        onKeepAlive.run();
      }
    }
    return answer.toString();
  }

  /** As for reads, a proxy's page is neither a success nor the bucket's 403 or 404. */
  private static void requireStore(int status, String answer) throws IOException {
    if (WEB_PAGE.matcher(answer).lookingAt()) {
      String why = status + " with a web page" + StoreRefusal.FOREIGN;
      if (status < 300) {
        throw new IOException(why);
      } else if (status == 403 || status == 404) {
        throw new ConnectException(why);
      }
    }
  }
}
