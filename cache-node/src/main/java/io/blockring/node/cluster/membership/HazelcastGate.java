package io.blockring.node.cluster.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.hazelcast.internal.networking.ChannelInitializer;
import com.hazelcast.nio.MemberSocketInterceptor;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.node.cluster.MemberClient;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.SequencedMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Keeps everyone but members away from Hazelcast, which reads nothing from a connection before its
 * other end has proved the role member.
 *
 * <p>With certificates, the handshake of {@link HazelcastTls} is that proof. Without them, the
 * accepting node sends its id and a random challenge, and the connecting node returns the challenge
 * on the control port (ADR 0031).
 */
final class HazelcastGate implements MemberSocketInterceptor {
  /** This many connections may wait to be admitted. One more closes the oldest. */
  static final int MAX_WAITING = 32;

  private static final Duration DEADLINE = Duration.ofSeconds(3);

  final String nodeId;
  private final Supplier<Map<String, MemberAddress>> members;
  private final MemberClient control;
  private final @Nullable HazelcastTls tls;

  /** The waiting connections by challenge, oldest first. */
  @GuardedBy("this")
  private final SequencedMap<String, CompletableFuture<Boolean>> waiting = new LinkedHashMap<>();

  HazelcastGate(String nodeId, Supplier<Map<String, MemberAddress>> members, MemberClient control) {
    this.nodeId = nodeId;
    this.members = members;
    this.control = control;
    this.tls =
        control.credentials() instanceof PeerCredentials.Mtls(PeerTls certificates)
            ? new HazelcastTls(certificates)
            : null;
  }

  /** Adds encryption to Hazelcast's connections, if the members have certificates. */
  ChannelInitializer secure(ChannelInitializer hazelcast) {
    return tls == null ? hazelcast : tls.below(hazelcast);
  }

  /** Returns the Hazelcast ports of the other members. Blocks while names are looked up. */
  List<InetSocketAddress> others() {
    return members.get().entrySet().stream()
        .filter(member -> !member.getKey().equals(nodeId) && member.getValue().clusterPort() > 0)
        .map(member -> hazelcastPort(member.getValue()))
        .filter(address -> !address.isUnresolved())
        .toList();
  }

  private static InetSocketAddress hazelcastPort(MemberAddress member) {
    return new InetSocketAddress(member.host(), member.clusterPort());
  }

  @Override
  public void onAccept(Socket socket) {
    String challenge = UUID.randomUUID().toString();
    CompletableFuture<Boolean> verdict = enqueue(challenge);
    CompletableFuture<Void> enforced = enforce(verdict, socket);
    try {
      if (tls == null) {
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        out.writeUTF(nodeId);
        out.writeUTF(challenge);
      } else {
        tls.handshake(socket, /* isCaller= */ false);
        decide(challenge, true);
      }
    } catch (IOException e) {
      decide(challenge, false);
    }
    enforced.join();
    decide(challenge, false); // A verdict that came by the deadline is still in the queue.
  }

  /**
   * Ends a socket's input unless the verdict is true in time. That ends a handshake too. Hazelcast
   * then finds the end of the stream, and cleans up as after any closed connection.
   */
  private static CompletableFuture<Void> enforce(
      CompletableFuture<Boolean> verdict, Socket socket) {
    return verdict
        .completeOnTimeout(false, DEADLINE.toMillis(), TimeUnit.MILLISECONDS)
        .thenAccept(isAdmitted -> {
          try {
            if (!isAdmitted) {
              socket.shutdownInput();
            }
          } catch (IOException e) {
            // The socket is closed, so it has no input either.
          }
        });
  }

  private synchronized CompletableFuture<Boolean> enqueue(String challenge) {
    if (waiting.size() == MAX_WAITING) {
      decide(waiting.firstEntry().getKey(), false);
    }
    return waiting.computeIfAbsent(challenge, _ -> new CompletableFuture<>());
  }

  /** See {@link Membership#admit}. */
  boolean admit(String challenge) {
    return decide(challenge, true);
  }

  private synchronized boolean decide(String challenge, boolean isAdmitted) {
    CompletableFuture<Boolean> verdict = waiting.remove(challenge);
    return verdict != null && verdict.complete(isAdmitted);
  }

  @Override
  public void onConnect(Socket socket) throws IOException {
    if (tls == null) {
      vouchFor(socket);
      return;
    }
    CompletableFuture<Boolean> verdict = new CompletableFuture<>();
    CompletableFuture<Void> enforced = enforce(verdict, socket);
    tls.handshake(socket, /* isCaller= */ true);
    verdict.complete(true);
    enforced.join();
  }

  private void vouchFor(Socket socket) throws IOException {
    socket.setSoTimeout((int) DEADLINE.toMillis());
    DataInputStream in = new DataInputStream(socket.getInputStream());
    MemberAddress member = members.get().get(in.readUTF());
    // A stranger on a dead member's port could pass on the challenge that a live member gave it.
    if (member == null || !hazelcastPort(member).equals(socket.getRemoteSocketAddress())) {
      throw new IOException(socket.getRemoteSocketAddress() + " is not the member that it names");
    }
    control.admit(member.control(), in.readUTF(), DEADLINE);
    socket.setSoTimeout(0);
  }

  @Override
  public void init(Properties properties) {}
}
