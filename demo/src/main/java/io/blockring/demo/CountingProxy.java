package io.blockring.demo;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.util.concurrent.CountDownLatch;
import java.util.function.Function;

/**
 * Stands before a bucket, counts every request and every body byte, and breaks those that a script
 * names. Passes messages on unchanged, so signatures stay valid. Loopback only. Safe for many
 * threads.
 */
public final class CountingProxy implements AutoCloseable {
  private final InetSocketAddress bucket;
  private final LoopbackServer server;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final TrafficCounter traffic = new TrafficCounter();
  private volatile Function<OriginRequest, OriginFault> faults = _ -> OriginFault.NONE;

  private CountingProxy(InetSocketAddress bucket) throws IOException {
    this.bucket = bucket;
    this.server = LoopbackServer.start(InetAddress.getLoopbackAddress(), 0, this::serve);
  }

  /** Listens on a free port of loopback for requests to this bucket. */
  public static CountingProxy start(InetSocketAddress bucket) throws IOException {
    return new CountingProxy(bucket);
  }

  private void serve(Socket reader) throws IOException {
    try (ProxiedConnection connection = new ProxiedConnection(this, reader)) {
      connection.serve();
    }
  }

  /** What readers are given instead of the bucket's own endpoint. */
  public URI endpoint() {
    return URI.create("http://127.0.0.1:" + server.port());
  }

  /** Everything since the start. */
  public OriginTraffic traffic() {
    return traffic.now();
  }

  /** Asks the script for the fault of each request from now on. Called on many threads. */
  public void breakWith(Function<OriginRequest, OriginFault> script) {
    faults = script;
  }

  /** Nothing breaks any more. What hangs goes on hanging. */
  public void heal() {
    faults = _ -> OriginFault.NONE;
  }

  @Override
  public void close() throws IOException {
    closed.countDown();
    server.close();
  }

  /** Counts a request and says what should go wrong with it. */
  OriginFault arrived(OriginRequest request) {
    traffic.request(request.operation());
    return faults.apply(request);
  }

  void delivered(OriginRequest request, int bytes) {
    traffic.bytes(request.operation(), bytes);
  }

  /** Released when the proxy closes: what hangs waits here. */
  CountDownLatch closed() {
    return closed;
  }

  InetSocketAddress bucket() {
    return bucket;
  }

  /** Breaks every request but the nodes' probes, so that no node sees an outage. */
  public void breakExceptProbes(OriginFault fault) {
    breakWith(
        request -> request.operation() == OriginRequest.Operation.PROBE ? OriginFault.NONE : fault);
  }
}
