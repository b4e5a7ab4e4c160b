package io.blockring.node.cluster.membership;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.hazelcast.nio.MemberSocketInterceptor;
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

/**
 * Keeps everyone but members away from Hazelcast (ADR 0031). The accepting node sends its id and a
 * random challenge. The connecting node returns the challenge on the control port, where it has to
 * prove the role member. Hazelcast reads nothing at either end before that call has succeeded.
 */
final class HazelcastGate implements MemberSocketInterceptor {
  /** This many connections may wait to be admitted. One more closes the oldest. */
  static final int MAX_WAITING = 32;

  private static final Duration DEADLINE = Duration.ofSeconds(3);

  private final String nodeId;
  private final Supplier<Map<String, MemberAddress>> members;
  private final MemberClient control;

  /** The waiting connections by challenge, oldest first. */
  @GuardedBy("this")
  private final SequencedMap<String, CompletableFuture<Boolean>> waiting = new LinkedHashMap<>();

  HazelcastGate(String nodeId, Supplier<Map<String, MemberAddress>> members, MemberClient control) {
    this.nodeId = nodeId;
    this.members = members;
    this.control = control;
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
  public void onAccept(Socket socket) throws IOException {
    if (!isVouchedFor(socket)) {
      // Hazelcast finds the end of the stream and cleans up as after any closed connection.
      socket.shutdownInput();
    }
  }

  private boolean isVouchedFor(Socket socket) {
    String challenge = UUID.randomUUID().toString();
    CompletableFuture<Boolean> verdict = enqueue(challenge);
    try {
      DataOutputStream out = new DataOutputStream(socket.getOutputStream());
      out.writeUTF(nodeId);
      out.writeUTF(challenge);
      return verdict.completeOnTimeout(false, DEADLINE.toMillis(), TimeUnit.MILLISECONDS).join();
    } catch (IOException e) {
      return false;
    } finally {
      decide(challenge, false);
    }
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
