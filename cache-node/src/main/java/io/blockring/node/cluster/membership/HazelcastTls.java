package io.blockring.node.cluster.membership;

import com.hazelcast.internal.networking.ChannelInitializer;
import com.hazelcast.internal.networking.HandlerStatus;
import com.hazelcast.internal.networking.InboundHandler;
import com.hazelcast.internal.networking.OutboundHandler;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.Role;
import io.blockring.client.peer.TlsChannel;
import io.blockring.client.peer.TlsEngines;
import io.blockring.client.read.ByteSink;
import java.io.EOFException;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;

/**
 * Encrypts Hazelcast's connections with the members' certificates (ADR 0056). The handshake blocks
 * a thread of the {@link HazelcastGate}, so it delays no heartbeat. After it, two handlers sit
 * between the socket and Hazelcast's own.
 */
final class HazelcastTls {
  /** Both ends send records of at most this size, because each connection buffers three. */
  private static final int RECORD_BYTES = 4096;

  /** A finished handshake, and the encrypted bytes that arrived behind it. */
  private record Session(SSLEngine engine, ByteBuffer unread) {}

  private final Supplier<SSLEngine> callers;
  private final Supplier<SSLEngine> servers;

  /** The keys are weak, because Hazelcast may drop a socket between its two calls. */
  private final Map<Socket, Session> sessions = Collections.synchronizedMap(new WeakHashMap<>());

  HazelcastTls(PeerTls tls) {
    this.callers = TlsEngines.ofJdk(tls, true);
    this.servers = TlsEngines.ofJdk(tls, false);
  }

  /**
   * Blocks until the handshake is over or the socket's input is shut down.
   *
   * @throws IOException when the other end does not prove the role member
   */
  void handshake(Socket socket, boolean isCaller) throws IOException {
    SSLEngine engine = isCaller ? callers.get() : servers.get();
    SSLParameters parameters = engine.getSSLParameters();
    parameters.setMaximumPacketSize(RECORD_BYTES);
    engine.setSSLParameters(parameters);
    TlsChannel channel = new TlsChannel(socket.getChannel(), engine);
    channel.handshake();
    if (Role.of(engine.getSession()) != Role.MEMBER) {
      throw new SSLException(socket.getRemoteSocketAddress() + " has no certificate of a member");
    }
    sessions.put(socket, new Session(engine, channel.unread()));
  }

  /** Puts TLS below the handlers of Hazelcast. A socket without a handshake carries nothing. */
  ChannelInitializer below(ChannelInitializer hazelcast) {
    return channel -> {
      Session session = sessions.remove(channel.socket());
      if (session == null) {
        // Hazelcast finds the end of the stream and cleans up as after any closed connection.
        channel.socket().getChannel().shutdownInput().shutdownOutput();
        hazelcast.initChannel(channel);
        return;
      }
      channel.inboundPipeline().addLast(new Decoder(session));
      hazelcast.initChannel(channel);
      channel.outboundPipeline().addLast(new Encoder(session.engine()));
    };
  }

  private static void check(SSLEngine engine, SSLEngineResult result) throws EOFException {
    if (result.getStatus() == SSLEngineResult.Status.CLOSED) {
      throw new EOFException("the member has ended the TLS session");
    }
    TlsChannel.runTasks(engine);
  }

  /** Between calls, {@code src} and {@code dst} are ready to be filled. */
  private static final class Decoder extends InboundHandler<ByteBuffer, ByteBuffer> {
    private final SSLEngine engine;

    /** Hazelcast's first handler takes only three bytes, so a record cannot go straight to it. */
    private final ByteBuffer decrypted = ByteBuffer.allocate(RECORD_BYTES).limit(0);

    Decoder(Session session) {
      engine = session.engine();
      int bytes = Math.max(RECORD_BYTES, session.unread().remaining());
      src = ByteBuffer.allocate(bytes).put(session.unread());
    }

    @Override
    public HandlerStatus onRead() throws IOException {
      do {
        ByteSink.move(decrypted, dst);
        if (decrypted.hasRemaining()) {
          return HandlerStatus.DIRTY;
        }
      } while (src.position() > 0 && decrypt());
      return HandlerStatus.CLEAN;
    }

    /** Decrypts one record. Returns false when it has not arrived whole. */
    private boolean decrypt() throws IOException {
      SSLEngineResult result = engine.unwrap(src.flip(), decrypted.clear());
      src.compact();
      decrypted.flip();
      check(engine, result);
      if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
        channel.outboundPipeline().wakeup(); // The member has asked for new keys.
      }
      if (result.getStatus() == SSLEngineResult.Status.BUFFER_OVERFLOW || !src.hasRemaining()) {
        throw new SSLException("a TLS record has more than " + RECORD_BYTES + " bytes");
      }
      return result.getStatus() == SSLEngineResult.Status.OK;
    }
  }

  /** Between calls, {@code src} and {@code dst} are ready to be read. */
  private static final class Encoder extends OutboundHandler<ByteBuffer, ByteBuffer> {
    private final SSLEngine engine;

    Encoder(SSLEngine engine) {
      this.engine = engine;
      dst = ByteBuffer.allocate(engine.getSession().getPacketBufferSize()).limit(0);
    }

    @Override
    public HandlerStatus onWrite() throws IOException {
      if (!dst.hasRemaining() && hasWork()) {
        SSLEngineResult result = engine.wrap(src, dst.clear());
        dst.flip();
        check(engine, result);
      }
      return hasWork() ? HandlerStatus.DIRTY : HandlerStatus.CLEAN;
    }

    private boolean hasWork() {
      return src.hasRemaining() || engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP;
    }
  }
}
