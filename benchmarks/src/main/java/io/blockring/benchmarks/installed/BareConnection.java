package io.blockring.benchmarks.installed;

import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.FixedRecvByteBufAllocator;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.handler.codec.http.DefaultFullHttpRequest;
import io.netty.handler.codec.http.HttpClientCodec;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpObject;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.zip.CRC32C;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

/** One of the probe's connections to the bucket. Its one caller sleeps once for each request. */
final class BareConnection {
  private static final AwsV4HttpSigner SIGNER = AwsV4HttpSigner.create();
  private static final AwsCredentialsIdentity KEY = AwsCredentialsIdentity.create("any", "any");
  private static final int RECEIVE_BYTES = 256 << 10;

  private final Channel channel;
  private volatile ByteBuffer target = ByteBuffer.allocate(0);
  private volatile CompletableFuture<Boolean> answered = new CompletableFuture<>();

  BareConnection(EventLoopGroup loop, SslContext tls, URI bucket) throws InterruptedException {
    channel =
        new Bootstrap()
            .group(loop)
            .channel(EpollSocketChannel.class)
            .option(ChannelOption.RECVBUF_ALLOCATOR, new FixedRecvByteBufAllocator(RECEIVE_BYTES))
            .handler(tls.newHandler(ByteBufAllocator.DEFAULT, bucket.getHost(), bucket.getPort()))
            .connect(bucket.getHost(), bucket.getPort())
            .sync()
            .channel();
    channel
        .pipeline()
        .addLast(
            new HttpClientCodec(new HttpDecoderConfig().setMaxChunkSize(1 << 20), false, false),
            new Answers());
  }

  /** Fills a buffer with a range of an object. */
  void get(URI object, long offset, ByteBuffer into) throws Exception {
    target = into;
    ask(
        SdkHttpRequest.builder()
            .method(SdkHttpMethod.GET)
            .uri(object)
            .putHeader("Range", "bytes=" + offset + "-" + (offset + into.remaining() - 1))
            .build(),
        Unpooled.EMPTY_BUFFER);
  }

  void put(URI object, ByteBuffer body) throws Exception {
    CRC32C crc = new CRC32C();
    crc.update(body.duplicate());
    byte[] checksum = ByteBuffer.allocate(Integer.BYTES).putInt((int) crc.getValue()).array();
    target = ByteBuffer.allocate(0);
    ask(
        SdkHttpRequest.builder()
            .method(SdkHttpMethod.PUT)
            .uri(object)
            .putHeader("x-amz-checksum-crc32c", Base64.getEncoder().encodeToString(checksum))
            .build(),
        Unpooled.wrappedBuffer(body));
  }

  private void ask(SdkHttpRequest head, ByteBuf body) throws Exception {
    var request =
        new DefaultFullHttpRequest(
            HttpVersion.HTTP_1_1,
            HttpMethod.valueOf(head.method().name()),
            head.encodedPath(),
            body);
    SIGNER
        .sign(signing ->
            signing
                .identity(KEY)
                .request(head)
                .putProperty(AwsV4HttpSigner.SERVICE_SIGNING_NAME, "s3")
                .putProperty(AwsV4HttpSigner.REGION_NAME, "us-east-1")
                .putProperty(AwsV4HttpSigner.PAYLOAD_SIGNING_ENABLED, false))
        .request()
        .forEachHeader(request.headers()::add);
    request.headers().setInt("Content-Length", body.readableBytes());
    answered = new CompletableFuture<>();
    channel.writeAndFlush(request);
    answered.get(1, TimeUnit.MINUTES);
  }

  private final class Answers extends SimpleChannelInboundHandler<HttpObject> {
    @Override
    protected void channelRead0(ChannelHandlerContext context, HttpObject message)
        throws IOException {
      if (message instanceof HttpResponse head && head.status().code() >= 300) {
        throw new IOException("the bucket answered " + head.status());
      }
      if (message instanceof HttpContent piece && piece.content().isReadable()) {
        target.put(piece.content().nioBuffer());
      }
      if (message instanceof LastHttpContent) {
        answered.complete(true);
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      answered.completeExceptionally(cause);
    }
  }
}
