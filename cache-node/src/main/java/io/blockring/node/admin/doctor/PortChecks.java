package io.blockring.node.admin.doctor;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.flow.BoundedThreads;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.wire.v1.Finding;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Connects to every port that the other members have published, and sends nothing. */
public final class PortChecks {
  /** With five ports each, this stays within the files that a node reserves for itself. */
  private static final int CONCURRENT_MEMBERS = 48;

  /** Long enough for one lost SYN. */
  private static final int CONNECT_MILLIS = 2_500;

  private record Port(String name, int number, Diagnosis whenClosed) {}

  private PortChecks() {}

  /** Returns one finding for each kind of port and error, with all members that it holds for. */
  public static List<Finding> run(Cluster cluster) throws InterruptedException {
    List<Member> members = cluster.view().members();
    Map<String, MemberAddress> others =
        members.stream()
            .filter(member -> !member.isSelf())
            .collect(Collectors.toMap(Member::id, Member::address));
    List<Finding> findings = new ArrayList<>(run(others, LocalChecks.NETWORK_TIME));
    Map<ControlAddress, String> seeds = cluster.silentSeeds();
    if (!seeds.isEmpty()) {
      String message =
          "no answer from %d of the addresses in cluster.join: %s"
              .formatted(seeds.size(), seeds.values().iterator().next());
      findings.add(Diagnosis.SEED_UNREACHABLE.of("cluster.join", message));
    }
    return findings;
  }

  static Collection<Finding> run(Map<String, MemberAddress> members, Duration time)
      throws InterruptedException {
    long deadlineNanos = System.nanoTime() + time.toNanos();
    List<Map.Entry<String, MemberAddress>> targets = new ArrayList<>(members.entrySet());
    // Otherwise all nodes would connect to the same member at the same moment.
    Collections.shuffle(targets);
    Map<String, Finding> bySubject = new TreeMap<>();
    BoundedThreads.map(
            CONCURRENT_MEMBERS, targets, one -> check(one.getKey(), one.getValue(), deadlineNanos))
        .stream()
        .flatMap(List::stream)
        .forEach(one -> bySubject.merge(one.getSubject(), one, PortChecks::withBothTargets));
    return bySubject.values();
  }

  private static Finding withBothTargets(Finding first, Finding next) {
    return first.toBuilder().addAllTargets(next.getTargetsList()).build();
  }

  private static List<Finding> check(String id, MemberAddress address, long deadlineNanos)
      throws InterruptedException {
    if (System.nanoTime() - deadlineNanos >= 0) {
      return List.of(
          Diagnosis.CHECK_INCOMPLETE.of("ports", "the time ran out before all ports were tried"));
    }
    String host = address.host();
    List<Port> ports = ports(address);
    List<String> errors =
        BoundedThreads.map(ports.size(), ports, port -> connect(host, port.number));
    if (!errors.contains("")) {
      return List.of(finding(Diagnosis.PORT_UNREACHABLE, "all ports", id, host, errors.getFirst()));
    }
    List<Finding> findings = new ArrayList<>();
    for (int i = 0; i < ports.size(); i++) {
      Port port = ports.get(i);
      if (!errors.get(i).isEmpty()) {
        findings.add(
            finding(port.whenClosed, port.name, id, host + ":" + port.number, errors.get(i)));
      }
    }
    return List.copyOf(findings);
  }

  private static Finding finding(
      Diagnosis diagnosis, String port, String target, String address, String error) {
    String message = "%s at %s: %s".formatted(port, address, error);
    return diagnosis.of(port + ": " + error, message).toBuilder().addTargets(target).build();
  }

  private static List<Port> ports(MemberAddress address) {
    return Stream.of(
            new Port("block port", address.blockPort(), Diagnosis.PORT_UNREACHABLE),
            new Port("control port", address.controlPort(), Diagnosis.PORT_UNREACHABLE),
            new Port("Hazelcast port", address.clusterPort(), Diagnosis.HAZELCAST_PORT_UNREACHABLE),
            new Port("S3 port", address.s3Port(), Diagnosis.OUTER_PORT_UNREACHABLE),
            new Port("admin port", address.adminPort(), Diagnosis.OUTER_PORT_UNREACHABLE))
        .filter(port -> port.number > 0)
        .toList();
  }

  /** Returns the error, in the same words for all hosts; empty when the port accepts. */
  private static String connect(String host, int port) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(host, port), CONNECT_MILLIS);
      return "";
    } catch (SocketTimeoutException e) {
      return "no answer within " + CONNECT_MILLIS + " ms";
    } catch (UnknownHostException e) {
      return "unknown host name";
    } catch (IOException e) {
      return String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT);
    }
  }
}
