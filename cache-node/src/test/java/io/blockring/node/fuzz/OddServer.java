package io.blockring.node.fuzz;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** An HTTP server that gives good answers, and an odd one when it is told to. */
final class OddServer implements AutoCloseable {

  /**
   * @param head the status and the fields but the length, with {@code \n} between them
   */
  record Answer(String head, String body) {}

  private final ServerSocket port = new ServerSocket(0, 64, InetAddress.getLoopbackAddress());
  private final AtomicReference<@Nullable Mutator> next = new AtomicReference<>();
  private final Function<String, Answer> answers;
  private volatile String spoiled = "";

  /**
   * @param answers gives the good answer to the head of a request
   */
  OddServer(Function<String, Answer> answers) throws IOException {
    this.answers = answers;
    Thread.startVirtualThread(this::accept);
  }

  int port() {
    return port.getLocalPort();
  }

  String url() {
    return "http://127.0.0.1:" + port();
  }

  /** Spoils at most one of the next answers, so that a call of several requests gets further. */
  void spoil(Mutator odd) {
    next.set(odd);
  }

  /** Returns the last odd answer. */
  String spoiled() {
    return spoiled;
  }

  private void accept() {
    try {
      while (true) {
        Socket socket = port.accept();
        Thread.startVirtualThread(() -> serve(socket));
      }
    } catch (IOException e) {
      // The test has ended.
    }
  }

  private void serve(Socket socket) {
    try (socket) {
      var in = new BufferedReader(new InputStreamReader(socket.getInputStream(), ISO_8859_1));
      StringBuilder head = new StringBuilder();
      long length = 0;
      for (String line; (line = in.readLine()) != null && !line.isEmpty(); ) {
        String field = line.toLowerCase(Locale.ROOT);
        head.append(head.isEmpty() ? line : field).append('\n');
        if (field.startsWith("content-length: ")) {
          length = Long.parseLong(field.substring(field.indexOf(' ') + 1));
        } else if (field.startsWith("expect: ")) {
          socket.getOutputStream().write("HTTP/1.1 100 Continue\r\n\r\n".getBytes(ISO_8859_1));
        }
      }
      if (!head.isEmpty() && in.skip(length) == length) {
        socket.getOutputStream().write(answer(head.toString()));
      }
    } catch (IOException e) {
      // The caller has left.
    }
  }

  private synchronized byte[] answer(String request) {
    Answer good = answers.apply(request);
    Mutator odd = next.get();
    if (odd == null || odd.oneIn(3) || !next.compareAndSet(odd, null)) {
      return framed(request, good, head -> head);
    }
    byte[] bytes =
        switch (odd.random().nextInt(5)) {
          case 0 -> odd.bytes(framed(request, good, head -> head));
          case 1, 2 -> framed(request, good, odd::text);
          default -> framed(request, new Answer(good.head, odd.text(good.body)), head -> head);
        };
    spoiled = new String(bytes, ISO_8859_1);
    return bytes;
  }

  private static byte[] framed(String request, Answer answer, Function<String, String> change) {
    String fields = change.apply(answer.head + "\ncontent-length: " + answer.body.length());
    String head = ("HTTP/1.1 " + fields + "\nconnection: close\n\n").replace("\n", "\r\n");
    return (request.startsWith("HEAD") ? head : head + answer.body).getBytes(ISO_8859_1);
  }

  @Override
  public void close() throws IOException {
    port.close();
  }
}
