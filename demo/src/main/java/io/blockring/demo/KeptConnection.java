package io.blockring.demo;

import java.io.Closeable;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * One plain HTTP connection that stays open, for readers that must cost little processor time. It
 * connects at the first request, and again after a failure. One thread.
 */
public final class KeptConnection implements Closeable {
  private static final int SILENCE_MILLIS = 60_000;

  private record Open(Socket socket, HttpInput in) {}

  private final URI endpoint;
  private @Nullable Open open;

  public KeptConnection(URI endpoint) {
    this.endpoint = endpoint;
  }

  /**
   * Appends a whole object to the target.
   *
   * @param path as it is sent
   * @throws IOException if the status is not 200, the object does not fit, or the server is silent
   *     for a minute
   */
  public void get(String path, ByteBuffer target) throws IOException {
    try {
      Open connection = connected();
      String request = "GET " + path + " HTTP/1.1\r\nhost: " + endpoint.getAuthority() + "\r\n\r\n";
      connection.socket().getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
      HttpHead head = connection.in().head();
      if (head == null) {
        throw new EOFException(endpoint + " closed the connection");
      }
      long length = head.contentLength();
      if (head.status() != 200 || length < 0 || length > target.remaining()) {
        throw new IOException(endpoint + path + ": " + head.start() + ", " + length + " bytes");
      }
      connection.in().body(length, target::put);
      if (head.isClose()) {
        close();
      }
    } catch (IOException e) {
      close();
      throw e;
    }
  }

  private Open connected() throws IOException {
    if (open == null) {
      Socket socket = new Socket(endpoint.getHost(), endpoint.getPort());
      socket.setTcpNoDelay(true);
      socket.setSoTimeout(SILENCE_MILLIS);
      open = new Open(socket, new HttpInput(socket.getInputStream()));
    }
    return open;
  }

  @Override
  public void close() throws IOException {
    if (open != null) {
      Socket socket = open.socket();
      open = null;
      socket.close();
    }
  }
}
