package io.blockring.node.serve.http;

import io.blockring.client.credentials.TlsIdentity;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.HttpHead;
import io.blockring.client.peer.HttpHead.MalformedHeadException;
import io.blockring.client.peer.HttpHead.RequestLine;
import io.blockring.client.peer.TlsEngines;
import io.blockring.client.read.ReadScope;
import io.netty.channel.socket.DuplexChannel;
import java.nio.ByteBuffer;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * A port that serves objects to tools. Its requests begin on the event loop, and may go on on a
 * thread.
 */
public abstract class ObjectPort<R extends HttpReply> extends HttpPort {
  /**
   * The segments that no reply uses. A segment is made only when none is here, so {@link #pool}
   * bounds their number. Hits over TLS pass here, so the queue has no lock.
   */
  final Queue<ByteBuffer> idleSegments = new ConcurrentLinkedQueue<>();

  /**
   * @param tls null for plain HTTP
   */
  protected ObjectPort(String name, PortSettings settings, @Nullable TlsIdentity tls) {
    super(name, "reads", settings, tls == null ? null : TlsEngines.ofS3Port(tls));
  }

  protected abstract R newReply(HttpConnection connection, RequestLine line, String traceId);

  /**
   * Begins the answer, on the event loop. It must not wait. A failure becomes an error document.
   */
  protected abstract void answer(RequestLine line, HttpHead head, R reply) throws Exception;

  @Override
  protected final HttpConnection accept(DuplexChannel socket) {
    return new HttpConnection(this, socket) {
      @Override
      protected void onRequest(byte[] bytes) throws MalformedHeadException {
        HttpHead head = HttpHead.parse(bytes, bytes.length, true);
        RequestLine line = head.requestLine();
        boolean isOld = line.version().equals("HTTP/1.0");
        if (!isOld && !line.version().equals("HTTP/1.1")) {
          throw new MalformedHeadException("the request line does not end in HTTP/1.1");
        }
        if (isOld || head.asksToClose()) {
          closeAfterReply();
        }
        openBody(head);
        R reply = reply(line, head.value(BlockWire.TRACE));
        reply.run(() -> answer(line, head, reply));
      }

      @Override
      protected void onBadHead(RefusedException reason) {
        R reply = reply(new RequestLine("", "", ""), null);
        reply.run(() -> reply.endWithError(reason));
      }

      private R reply(RequestLine line, @Nullable String trace) {
        counters().requests.increment();
        String id = trace != null && BlockWire.isToken(trace) ? trace : ReadScope.newTraceId();
        return begin(newReply(this, line, id));
      }
    };
  }
}
