package io.blockring.client.peer;

import io.blockring.client.flow.WorkerPool;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Looks up host names within a deadline. The platform's look-up has none, so it runs on a few
 * threads of ours. A name that cannot be looked up now keeps its last known address.
 */
final class PeerNames implements AutoCloseable {
  private static final int THREADS = 2;
  private static final int QUEUE = 256;

  private final ConcurrentMap<String, InetAddress> lastKnown = new ConcurrentHashMap<>();
  private final WorkerPool lookups =
      WorkerPool.onPlatformThreads("blockring-peer-names-", THREADS, QUEUE)
          .endingIdleThreadsAfter(Duration.ofSeconds(10));

  InetSocketAddress resolve(PeerAddress peer, long timeoutNanos) throws PeerFault {
    InetAddress literal = NetUtil.createInetAddressFromIpAddressString(peer.host());
    return new InetSocketAddress(
        literal != null ? literal : lookUp(peer.host(), timeoutNanos), peer.port());
  }

  private InetAddress lookUp(String host, long timeoutNanos) throws PeerFault {
    String trouble;
    try {
      Future<InetAddress> lookup = lookups.submit(() -> InetAddress.getByName(host));
      InetAddress found = lookup.get(timeoutNanos, TimeUnit.NANOSECONDS);
      lastKnown.put(host, found);
      return found;
    } catch (ExecutionException e) {
      trouble = String.valueOf(e.getCause());
    } catch (TimeoutException e) {
      trouble = "no answer within " + timeoutNanos / 1_000_000 + " ms";
    } catch (RejectedExecutionException e) {
      trouble = QUEUE + " look-ups are waiting";
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new PeerFault(PeerFault.Kind.GIVEN_UP, "interrupted while looking up " + host);
    }
    InetAddress known = lastKnown.get(host);
    if (known == null) {
      throw PeerFault.broken("cannot look up " + host + ": " + trouble);
    }
    return known;
  }

  @Override
  public void close() {
    lookups.shutdown();
  }
}
