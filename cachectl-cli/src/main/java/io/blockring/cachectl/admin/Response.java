package io.blockring.cachectl.admin;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;

/**
 * One HTTP/1.1 exchange on a connection of its own. Closing it closes the connection. A body that
 * ends early is an error, never a short read.
 */
public final class Response implements AutoCloseable {
  private static final int MAX_HEAD_BYTES = 64 * 1024;
  private static final int MAX_JSON_BYTES = 64 * 1024 * 1024;

  /** We wait this much longer than the node's deadline, so that the node's own error arrives. */
  private static final Duration GRACE = Duration.ofSeconds(1);

  private final Socket socket;
  private final InputStream in;
  private final int status;
  private final Map<String, String> headers = new HashMap<>();
  private final long length;
  private int headBytes;
  private long position;

  /** Reads the head of the answer. */
  private Response(Socket socket) throws IOException {
    this.socket = socket;
    this.in = new BufferedInputStream(socket.getInputStream(), 64 * 1024);
    String statusLine = readLine();
    if (!statusLine.matches("HTTP/1\\.[01] [1-5][0-9][0-9].*")) {
      // A TLS port answers plain HTTP with an alert: record type 21, then its major version, 3.
      throw new NotHttpException(
          statusLine.startsWith("\u0015\u0003")
              ? "speaks TLS: write https:// in its address"
              : "does not speak HTTP/1.1: it sent '" + statusLine + "'");
    }
    this.status = Integer.parseInt(statusLine.substring(9, 12));
    for (String line = readLine(); !line.isEmpty(); line = readLine()) {
      int colon = line.indexOf(':');
      if (colon > 0) {
        headers.put(
            line.substring(0, colon).toLowerCase(Locale.ROOT), line.substring(colon + 1).strip());
      }
    }
    String given = header("content-length");
    if (!given.matches("\\d{1,18}")) {
      throw new NotHttpException("the answer's content-length is '" + given + "'");
    }
    this.length = Long.parseLong(given);
  }

  /**
   * Sends the request and reads the head of the answer.
   *
   * @param timeout the longest silence; also sent to the node
   */
  static Response of(Socket socket, Address address, Login login, Request request, Duration timeout)
      throws IOException {
    socket.setSoTimeout(Math.toIntExact(timeout.plus(GRACE).toMillis()));
    byte[] body =
        request.body() == null ? new byte[0] : request.body().getBytes(StandardCharsets.UTF_8);
    StringBuilder head = new StringBuilder();
    head.append(request.method()).append(' ').append(request.target()).append(" HTTP/1.1\r\n");
    head.append("host: ").append(address.authority()).append("\r\n");
    head.append("connection: close\r\n");
    if (!login.token().isEmpty()) {
      head.append("authorization: Bearer ").append(login.token()).append("\r\n");
    }
    head.append("x-blockring-deadline-millis: ").append(timeout.toMillis()).append("\r\n");
    if (request.body() != null) {
      head.append("content-type: application/json\r\n");
      head.append("content-length: ").append(body.length).append("\r\n");
    }
    head.append("\r\n");
    // One write, so that the body does not wait for the head to be acknowledged.
    ByteArrayOutputStream message = new ByteArrayOutputStream();
    message.writeBytes(head.toString().getBytes(StandardCharsets.US_ASCII));
    message.writeBytes(body);
    try {
      message.writeTo(socket.getOutputStream());
    } catch (SocketException e) {
      throw new ConnectException("the node closed the connection before the request was sent");
    }
    return new Response(socket);
  }

  private String readLine() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        if (line.toString().startsWith("\u0015\u0003")) {
          return line.toString();
        }
        throw new EOFException("the connection closed before an answer");
      }
      if (++headBytes > MAX_HEAD_BYTES) {
        throw new NotHttpException("the head of the answer is longer than " + MAX_HEAD_BYTES);
      }
      if (next != '\r') {
        line.append((char) next);
      }
    }
    return line.toString();
  }

  public int status() {
    return status;
  }

  /** Returns a header's value; empty when the header is missing. */
  public String header(String lowerCaseName) {
    return headers.getOrDefault(lowerCaseName, "");
  }

  /**
   * Reads the next bytes of the body.
   *
   * @return the number of bytes, at least 1; -1 at the end of the body
   */
  public int read(byte[] target) throws IOException {
    if (position == length) {
      return -1;
    }
    int count;
    try {
      count = in.read(target, 0, (int) Math.min(target.length, length - position));
    } catch (SocketTimeoutException e) {
      throw new IOException("no byte for " + socket.getSoTimeout() + " ms" + here(), e);
    } catch (IOException e) {
      throw new IOException(e.getMessage() + here(), e);
    }
    if (count < 0) {
      throw new EOFException("the connection closed" + here());
    }
    position += count;
    return count;
  }

  private String here() {
    return " after " + position + " of " + length + " bytes";
  }

  /** Reads the whole body as text, and closes the connection. */
  String text() throws IOException {
    if (length > MAX_JSON_BYTES) {
      throw new NotHttpException(
          "the answer has " + length + " bytes, the limit is " + MAX_JSON_BYTES);
    }
    ByteArrayOutputStream body = new ByteArrayOutputStream((int) length);
    byte[] part = new byte[8192];
    for (int count = read(part); count > 0; count = read(part)) {
      body.write(part, 0, count);
    }
    close();
    return body.toString(StandardCharsets.UTF_8);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }

  /** Something answers, but not a node. */
  static final class NotHttpException extends IOException {
    private static final long serialVersionUID = 1L;

    NotHttpException(String message) {
      super(message);
    }
  }
}
