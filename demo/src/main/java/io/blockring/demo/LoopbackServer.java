package io.blockring.demo;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Accepts connections on a loopback address, each on a virtual thread of its own, until closed. */
public final class LoopbackServer implements AutoCloseable {
  private static final int BACKLOG = 1024;

  /** What is done with a connection; it is closed afterwards. */
  public interface Handler {
    void serve(Socket reader) throws IOException;
  }

  private final ServerSocket server;
  private final Handler handler;
  private final Set<Socket> open = ConcurrentHashMap.newKeySet();

  private LoopbackServer(ServerSocket server, Handler handler) {
    this.server = server;
    this.handler = handler;
  }

  /**
   * @param port 0 for a free one
   */
  public static LoopbackServer start(InetAddress address, int port, Handler handler)
      throws IOException {
    return start(new ServerSocket(port, BACKLOG, address), handler);
  }

  /** Takes over a socket that is bound. */
  public static LoopbackServer start(ServerSocket bound, Handler handler) {
    LoopbackServer started = new LoopbackServer(bound, handler);
    Thread.ofVirtual().start(started::accept);
    return started;
  }

  public int port() {
    return server.getLocalPort();
  }

  private void accept() {
    while (!server.isClosed()) {
      try {
        Socket reader = server.accept();
        open.add(reader);
        Thread.ofVirtual().start(() -> serve(reader));
      } catch (IOException e) {
        if (!server.isClosed()) {
          throw new IllegalStateException("port " + port() + " can accept no more connections", e);
        }
      }
    }
  }

  /** A broken connection is what happened to its reader; there is nobody else to tell. */
  private void serve(Socket reader) {
    try (reader) {
      reader.setTcpNoDelay(true);
      handler.serve(reader);
    } catch (IOException e) {
      System.getLogger("loopback-server").log(System.Logger.Level.DEBUG, "connection ended", e);
    } finally {
      open.remove(reader);
    }
  }

  @Override
  public void close() throws IOException {
    server.close();
    for (Socket socket : open) {
      socket.close();
    }
  }
}
