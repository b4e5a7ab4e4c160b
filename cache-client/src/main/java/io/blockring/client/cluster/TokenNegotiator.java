package io.blockring.client.cluster;

import io.blockring.client.credentials.Role;
import io.blockring.client.credentials.TokenHandshake;
import io.blockring.client.peer.TokenHandshakeHandler;
import io.grpc.Attributes;
import io.grpc.Status;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalProtocolNegotiationEvent;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.ProtocolNegotiationEvent;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AsciiString;
import java.net.InetSocketAddress;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link TokenHandshake} before gRPC's first byte, at the place where gRPC runs TLS.
 *
 * @param handshakes begins the handshake for a local and a remote address
 */
public record TokenNegotiator(
    BiFunction<InetSocketAddress, InetSocketAddress, TokenHandshake> handshakes)
    implements InternalProtocolNegotiator.ProtocolNegotiator {
  /** The role of the other end of a connection; absent when it has proved none. */
  public static final Attributes.Key<Role> ROLE = Attributes.Key.create("io.blockring.role");

  /** The {@link TokenHandshake#name} of the other end; present when {@link #ROLE} is. */
  public static final Attributes.Key<String> NAME = Attributes.Key.create("io.blockring.name");

  @Override
  public AsciiString scheme() {
    return AsciiString.of("http");
  }

  @Override
  public ChannelHandler newHandler(GrpcHttp2ConnectionHandler grpc) {
    return InternalProtocolNegotiators.waitUntilActiveHandler(
        new Negotiation(grpc), grpc.getNegotiationLogger());
  }

  @Override
  public void close() {}

  private final class Negotiation extends InternalProtocolNegotiators.ProtocolNegotiationHandler {
    Negotiation(GrpcHttp2ConnectionHandler grpc) {
      super(InternalProtocolNegotiators.grpcNegotiationHandler(grpc), grpc.getNegotiationLogger());
    }

    @Override
    protected void protocolNegotiationEventTriggered(ChannelHandlerContext context) {
      TokenHandshake handshake =
          handshakes.apply(
              (InetSocketAddress) context.channel().localAddress(),
              (InetSocketAddress) context.channel().remoteAddress());
      ChannelHandler handler =
          new TokenHandshakeHandler(handshake, role -> end(context, role, handshake.name()));
      context.pipeline().addBefore(context.name(), null, handler);
    }

    private void end(ChannelHandlerContext context, @Nullable Role role, String name) {
      if (role != null) {
        ProtocolNegotiationEvent event = getProtocolNegotiationEvent();
        Attributes known = InternalProtocolNegotiationEvent.getAttributes(event);
        replaceProtocolNegotiationEvent(
            InternalProtocolNegotiationEvent.withAttributes(
                event, known.toBuilder().set(ROLE, role).set(NAME, name).build()));
      }
      fireProtocolNegotiationEvent(context);
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      context.fireExceptionCaught(
          Status.UNAVAILABLE
              .withDescription(cause.getMessage())
              .withCause(cause)
              .asRuntimeException());
    }
  }
}
