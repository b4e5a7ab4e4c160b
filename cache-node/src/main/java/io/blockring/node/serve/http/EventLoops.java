package io.blockring.node.serve.http;

import com.google.common.collect.ImmutableList;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.ServerChannel;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/** The threads that move the bytes of one port, and the kind of socket that fits them. */
public record EventLoops(EventLoopGroup group, boolean isEpoll) implements AutoCloseable {
  /**
   * @param count 0 for Netty's default, which a node sets to the size of the control port's pool
   */
  public EventLoops(String name, int count, boolean isEpoll) {
    this(
        new MultiThreadIoEventLoopGroup(
            count,
            new DefaultThreadFactory(name, true),
            isEpoll ? EpollIoHandler.newFactory() : NioIoHandler.newFactory()),
        isEpoll);
  }

  public ServerChannel newListener() {
    return isEpoll ? new EpollServerSocketChannel() : new NioServerSocketChannel();
  }

  /** One executor for each loop. */
  public List<Executor> executors() {
    return ImmutableList.copyOf(group);
  }

  /** Closes the remaining connections, and waits at most 2 s for the threads to end. */
  @Override
  public void close() {
    group.shutdownGracefully(0, 1, TimeUnit.SECONDS).awaitUninterruptibly(2, TimeUnit.SECONDS);
  }
}
