package io.blockring.benchmarks.members;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.client.cluster.ControlAddress;
import io.blockring.client.cluster.ControlClient;
import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.node.cluster.MemberClient;
import io.blockring.node.cluster.membership.Cluster;
import io.blockring.node.cluster.membership.HazelcastGroup;
import io.blockring.node.cluster.membership.HazelcastMembership;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.state.ClusterState;
import io.blockring.node.config.ClusterSettings;
import io.blockring.node.config.StartException;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.node.serve.control.ControlServer;
import io.blockring.node.serve.control.ControlService;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.wire.v1.Stats;
import io.blockring.wire.v1.Warmup;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;

/**
 * A JVM with many members. It answers each line of its input with a {@link Report}, and ends with
 * its input.
 */
public final class MemberHost {
  private static final String HOST = "127.0.0.1";
  private static final int CONTROL_PORTS = 20_000;
  private static final int HAZELCAST_PORTS = 25_000;

  /** What a host is asked to do before it reports. */
  enum Command {
    LOOK,
    START_MEMBER,
    COLLECT_GARBAGE,
    FORGET_AWAY,
    STOP_LAST_MEMBER
  }

  /**
   * @param inGroup for each member of this host, how many Hazelcast reports to it
   * @param alive for each member of this host, how many it takes for alive
   * @param everAway the numbers of all whom a member of this host has taken for away
   * @param heapBytes the heap in use, less that before the first member
   */
  record Report(
      List<Integer> inGroup,
      List<Integer> alive,
      List<Integer> everAway,
      long hazelcastCpuNanos,
      long threads,
      long heapBytes) {

    String line() {
      return "%s;%s;%s;%d;%d;%d"
          .formatted(inGroup, alive, everAway, hazelcastCpuNanos, threads, heapBytes);
    }

    static Report parse(String line) {
      String[] parts = line.split(";", -1);
      return new Report(
          numbers(parts[0]),
          numbers(parts[1]),
          numbers(parts[2]),
          Long.parseLong(parts[3]),
          Long.parseLong(parts[4]),
          Long.parseLong(parts[5]));
    }

    private static List<Integer> numbers(String text) {
      return Pattern.compile("\\d+")
          .matcher(text)
          .results()
          .map(found -> Integer.valueOf(found.group()))
          .toList();
    }
  }

  private record Running(Cluster cluster, ControlServer server) {}

  private final List<Running> members = new ArrayList<>();
  private final Set<Integer> everAway = ConcurrentHashMap.newKeySet();
  private final Path folder;
  private final int first;
  private final long emptyHeapBytes;

  private MemberHost(Path folder, int first) {
    this.folder = folder;
    this.first = first;
    ManagementFactory.getMemoryMXBean().gc();
    emptyHeapBytes = heapBytes();
  }

  /** The arguments are the folder and the number of the first member. */
  public static void main(String[] arguments) throws IOException, StartException {
    MemberHost host = new MemberHost(Path.of(arguments[0]), Integer.parseInt(arguments[1]));
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      host.obey(Command.valueOf(line));
      System.out.println(host.report().line());
    }
    Runtime.getRuntime().halt(0);
  }

  private void start(int number) throws IOException, StartException {
    String id = Integer.toString(number);
    CertificateAuthority files = new CertificateAuthority(folder);
    PeerCredentials credentials =
        PeerCredentials.ofCertificate(
            files.certificate("member"), files.key("member"), files.certificate("ca"));
    MemberClient client = new MemberClient(credentials, ControlClient.SILENCE);
    int port = HAZELCAST_PORTS + number;
    Cluster cluster =
        new Cluster(
            new ClusterSettings("bench", List.of(), port, Duration.ofMinutes(10), 10),
            ClusterState.open(folder.resolve(id + ".cluster-state"), id),
            new HazelcastMembership(new HazelcastGroup("bench", HOST, HOST, port), client),
            client::exchange,
            () -> List.of(new ControlAddress(HOST, CONTROL_PORTS)),
            Duration.ofSeconds(2),
            () -> false,
            System::nanoTime,
            System::currentTimeMillis);
    cluster.onChange(view ->
        view.members().stream()
            .filter(member -> !member.isAlive())
            .forEach(member -> everAway.add(Integer.valueOf(member.id()))));
    ControlService service =
        new ControlService(
            cluster,
            new VolumeTable(),
            _ -> Stats.getDefaultInstance(),
            _ -> Warmup.getDefaultInstance());
    ControlServer server =
        new ControlServer(
            HOST,
            CONTROL_PORTS + number,
            PeerAdmission.of(credentials),
            ControlServer.Limits.of(1000),
            service);
    cluster.start(() -> 1, "", new MemberAddress(HOST, 1, server.start(), 1, 1, port));
    members.add(new Running(cluster, server));
  }

  private void obey(Command command) throws IOException, StartException {
    switch (command) {
      case LOOK -> {}
      case START_MEMBER -> start(first + members.size());
      case COLLECT_GARBAGE -> ManagementFactory.getMemoryMXBean().gc();
      case FORGET_AWAY -> everAway.clear();
      case STOP_LAST_MEMBER -> {
        Running last = members.removeLast();
        last.server().close();
        last.cluster().close();
      }
    }
  }

  private Report report() {
    ThreadMXBean meter = ManagementFactory.getThreadMXBean();
    List<Long> hazelcast =
        Arrays.stream(meter.getThreadInfo(meter.getAllThreadIds()))
            .filter(thread -> thread != null && thread.getThreadName().startsWith("hz."))
            .map(ThreadInfo::getThreadId)
            .toList();
    return new Report(
        members.stream().map(one -> one.cluster().membership.present().size()).toList(),
        members.stream()
            .map(one -> one.cluster().view().members().stream().filter(Member::isAlive).toList())
            .map(List::size)
            .toList(),
        List.copyOf(everAway),
        hazelcast.stream().mapToLong(id -> Math.max(0, meter.getThreadCpuTime(id))).sum(),
        meter.getThreadCount(),
        heapBytes() - emptyHeapBytes);
  }

  private static long heapBytes() {
    return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
  }
}
