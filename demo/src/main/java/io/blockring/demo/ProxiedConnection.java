package io.blockring.demo;

import io.blockring.client.flow.TokenBucket;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One reader's connection through {@link CountingProxy}, with its own one to the bucket. */
final class ProxiedConnection implements AutoCloseable {
  private static final int CONNECT_MILLIS = 5_000;

  /** Under the bucket's own idle limit, so that a request never meets a closing connection. */
  private static final long IDLE_NANOS = Duration.ofSeconds(5).toNanos();

  private final CountingProxy proxy;
  private final HttpInput fromReader;
  private final OutputStream toReader;
  private @Nullable Upstream upstream;

  private record Upstream(Socket socket, HttpInput in, OutputStream out, long usedNanos) {}

  ProxiedConnection(CountingProxy proxy, Socket reader) throws IOException {
    this.proxy = proxy;
    this.fromReader = new HttpInput(reader.getInputStream());
    this.toReader = new BufferedOutputStream(reader.getOutputStream(), 64 * 1024);
  }

  /** Request after request until one side closes or a fault ends it. */
  void serve() throws IOException {
    for (HttpHead head = fromReader.head(); head != null; head = fromReader.head()) {
      OriginRequest request = OriginRequest.of(head);
      OriginFault fault = proxy.arrived(request);
      if (!answer(head, request, fault) || head.isClose()) {
        return;
      }
    }
  }

  /** Returns whether the connection can take another request. */
  private boolean answer(HttpHead head, OriginRequest request, OriginFault fault)
      throws IOException {
    switch (fault) {
      case OriginFault.Refuse(int status, String code) -> {
        refuse(status, request.method().equals("HEAD") ? "" : code);
        return false;
      }
      case OriginFault.Hang() -> {
        waitAtMost(Duration.ofDays(1));
        return false;
      }
      case OriginFault.Delay(Duration time) -> waitAtMost(time);
      case OriginFault.Slow _ -> {}
    }
    Upstream bucket = connect();
    forward(head, bucket);
    HttpHead response = bucket.in().head();
    if (response == null) {
      throw new IOException("the bucket closed before it answered " + request);
    }
    return respond(request, response, bucket, fault);
  }

  private void forward(HttpHead head, Upstream bucket) throws IOException {
    if (head.header("expect") != null) {
      send(toReader, "HTTP/1.1 100 Continue\r\n\r\n");
      toReader.flush();
    }
    OutputStream out = bucket.out();
    send(out, head.without("expect").toString());
    if (head.isChunked()) {
      fromReader.chunkedBody(out, out::write);
    } else {
      fromReader.body(Math.max(0, head.contentLength()), out::write);
    }
    out.flush();
  }

  private boolean respond(
      OriginRequest request, HttpHead response, Upstream bucket, OriginFault fault)
      throws IOException {
    send(toReader, response.toString());
    HttpInput.Piece body =
        fault instanceof OriginFault.Slow slow
            ? new SlowBody(request, slow)
            : (bytes, offset, length) -> pass(request, bytes, offset, length);
    copyBody(request, response, bucket, body);
    toReader.flush();
    return keep(bucket, response);
  }

  private void pass(OriginRequest request, byte[] bytes, int offset, int length)
      throws IOException {
    // Before they leave: who has got them finds them counted.
    proxy.delivered(request, length);
    toReader.write(bytes, offset, length);
    toReader.flush();
  }

  /** Passes a body on at a rate. */
  private final class SlowBody implements HttpInput.Piece {
    private static final int STEP = 16 * 1024;

    private final OriginRequest request;
    private final OriginFault.Slow slow;
    private final TokenBucket rate;
    private boolean isBegun;

    SlowBody(OriginRequest request, OriginFault.Slow slow) {
      this.request = request;
      this.slow = slow;
      this.rate = new TokenBucket(slow::bytesPerSecond, Duration.ofMillis(1), System::nanoTime);
    }

    @Override
    public void take(byte[] bytes, int offset, int length) throws IOException {
      if (!isBegun) {
        isBegun = true;
        slow.onFirstByte().run();
      }
      for (int done = 0; done < length; done += STEP) {
        int step = Math.min(STEP, length - done);
        waitAtMost(Duration.ofNanos(rate.reserve(step)));
        pass(request, bytes, offset + done, step);
      }
    }
  }

  private void copyBody(
      OriginRequest request, HttpHead response, Upstream bucket, HttpInput.Piece body)
      throws IOException {
    int status = response.status();
    if (request.method().equals("HEAD") || status == 204 || status == 304) {
      return;
    }
    if (response.isChunked()) {
      bucket.in().chunkedBody(toReader, body);
    } else if (response.contentLength() >= 0) {
      bucket.in().body(response.contentLength(), body);
    } else {
      bucket.in().bodyUntilClose(body);
    }
  }

  private boolean keep(Upstream bucket, HttpHead response) throws IOException {
    boolean hasEnd =
        response.isChunked() || response.contentLength() >= 0 || response.status() == 204;
    if (response.isClose() || !hasEnd) {
      return false;
    }
    upstream = new Upstream(bucket.socket(), bucket.in(), bucket.out(), System.nanoTime());
    return true;
  }

  private void refuse(int status, String code) throws IOException {
    String body = code.isEmpty() ? "" : "<Error><Code>" + code + "</Code></Error>";
    send(
        toReader,
        "HTTP/1.1 %d Refused\r\nContent-Length: %d\r\nConnection: close\r\n\r\n%s"
            .formatted(status, body.length(), body));
    toReader.flush();
  }

  private Upstream connect() throws IOException {
    Upstream last = upstream;
    if (last != null && System.nanoTime() - last.usedNanos() < IDLE_NANOS) {
      return last;
    }
    close();
    Socket socket = new Socket();
    socket.connect(proxy.bucket(), CONNECT_MILLIS);
    socket.setTcpNoDelay(true);
    OutputStream out = new BufferedOutputStream(socket.getOutputStream(), 64 * 1024);
    Upstream fresh =
        new Upstream(socket, new HttpInput(socket.getInputStream()), out, System.nanoTime());
    upstream = fresh;
    return fresh;
  }

  private void waitAtMost(Duration time) throws IOException {
    try {
      if (!time.isZero() && proxy.closed().await(time.toNanos(), TimeUnit.NANOSECONDS)) {
        throw new IOException("the proxy was closed");
      }
    } catch (InterruptedException e) {
      throw new IOException("interrupted while a fault was played", e);
    }
  }

  private static void send(OutputStream out, String text) throws IOException {
    out.write(text.getBytes(StandardCharsets.ISO_8859_1));
  }

  @Override
  public void close() throws IOException {
    Upstream last = upstream;
    if (last != null) {
      last.socket().close();
      upstream = null;
    }
  }
}
