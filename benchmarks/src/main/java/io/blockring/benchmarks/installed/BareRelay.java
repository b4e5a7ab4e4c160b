package io.blockring.benchmarks.installed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;

import io.netty.bootstrap.Bootstrap;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The probe of {@code hub.sh}: the least that any cache of the Hub does in a new JVM. It passes
 * each request on, and decrypts, sums, writes and forwards each byte of the answers. It parses
 * nothing, so it follows no redirect.
 */
public final class BareRelay extends ChannelInitializer<Channel> {
  private static final String HUB = "huggingface.co";
  private static final int PORT = 7074;

  private final SslContext tls;
  private final FileChannel file;
  private final CRC32C sum = new CRC32C();

  private BareRelay(File authorities, Path file) throws IOException {
    this.tls =
        SslContextBuilder.forClient()
            .sslProvider(SslProvider.OPENSSL)
            .trustManager(authorities)
            .build();
    this.file = FileChannel.open(file, CREATE, WRITE, TRUNCATE_EXISTING);
  }

  /** Takes the file of trusted authorities, and the file to write. */
  public static void main(String[] arguments) throws IOException, InterruptedException {
    new ServerBootstrap()
        .group(new MultiThreadIoEventLoopGroup(1, EpollIoHandler.newFactory()))
        .channel(EpollServerSocketChannel.class)
        .childHandler(new BareRelay(new File(arguments[0]), Path.of(arguments[1])))
        .bind("127.0.0.1", PORT)
        .sync();
  }

  @Override
  protected void initChannel(Channel reader) {
    ChannelFuture connected =
        new Bootstrap()
            .group(reader.eventLoop())
            .channel(EpollSocketChannel.class)
            .option(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(256 << 10))
            .handler(tls.newHandler(reader.alloc(), HUB, 443))
            .connect(HUB, 443);
    Channel hub = connected.channel();
    hub.pipeline()
        .addLast(
            new SimpleChannelInboundHandler<ByteBuf>() {
              @Override
              protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes)
                  throws IOException {
                sum.update(bytes.nioBuffer());
                file.write(bytes.nioBuffer());
                reader.write(bytes.retain());
              }

              @Override
              public void channelReadComplete(ChannelHandlerContext context) {
                reader.flush();
              }
            });
    reader
        .pipeline()
        .addLast(
            new SimpleChannelInboundHandler<ByteBuf>() {
              @Override
              protected void channelRead0(ChannelHandlerContext context, ByteBuf bytes) {
                String request = bytes.toString(ISO_8859_1).replace("127.0.0.1:" + PORT, HUB);
                connected.addListener(
                    _ -> hub.writeAndFlush(Unpooled.copiedBuffer(request, ISO_8859_1)));
              }
            });
  }
}
