package io.blockring.node.serve.s3;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The network between nodes and a bucket: it notes request lines, and loses answers on demand. */
final class BucketLine implements AutoCloseable {
  private static final Pattern REQUEST = Pattern.compile("([A-Z]+ /\\S*) HTTP/1.1\r\n");

  final List<String> requests = new CopyOnWriteArrayList<>();

  /** Gets the start of each request, with its headers, before the bucket does. */
  volatile Consumer<String> beforeRequest = _ -> {};

  /** Changes each piece of a request, which has one character for each byte. */
  volatile UnaryOperator<String> editRequest = request -> request;

  volatile UnaryOperator<String> editAnswer = answer -> answer;

  /** Gets the request line when the bucket answers; false cuts the connection. */
  volatile Predicate<String> passesAnswer = _ -> true;

  private final ServerSocket server = new ServerSocket(0, 256, InetAddress.getLoopbackAddress());

  BucketLine(int bucketPort) throws IOException {
    Thread.startVirtualThread(() -> {
      try {
        while (true) {
          connect(server.accept(), new Socket(server.getInetAddress(), bucketPort));
        }
      } catch (IOException e) {
        // The line was closed.
      }
    });
  }

  int port() {
    return server.getLocalPort();
  }

  private void connect(Socket node, Socket bucket) {
    AtomicReference<String> last = new AtomicReference<>("");
    copy(
        node,
        bucket,
        text -> {
          Matcher line = REQUEST.matcher(text);
          if (line.lookingAt()) {
            last.set(line.group(1));
            requests.add(line.group(1));
            beforeRequest.accept(text);
          }
          return editRequest.apply(text);
        });
    copy(bucket, node, text -> passesAnswer.test(last.get()) ? editAnswer.apply(text) : "");
  }

  private static void copy(Socket from, Socket to, UnaryOperator<String> passed) {
    Thread.startVirtualThread(() -> {
      try (from;
          to) {
        to.setTcpNoDelay(true);
        byte[] bytes = new byte[65_536];
        for (int count; (count = from.getInputStream().read(bytes)) > 0; ) {
          String text = passed.apply(new String(bytes, 0, count, StandardCharsets.ISO_8859_1));
          if (text.isEmpty()) {
            return;
          }
          to.getOutputStream().write(text.getBytes(StandardCharsets.ISO_8859_1));
        }
      } catch (IOException e) {
        // One side has closed.
      }
    });
  }

  @Override
  public void close() throws IOException {
    server.close();
  }
}
