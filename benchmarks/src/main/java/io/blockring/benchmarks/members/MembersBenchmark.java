package io.blockring.benchmarks.members;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockring.benchmarks.Goal;
import io.blockring.benchmarks.members.MemberHost.Command;
import io.blockring.benchmarks.members.MemberHost.Report;
import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.Role;
import io.blockring.demo.Await;
import io.blockring.demo.Programs;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;

/** See {@code benchmarks/members.sh}. */
public final class MembersBenchmark implements AutoCloseable {
  private static final int HOSTS = 3;

  /** All members share this machine, which cannot do the handshakes of more at once. */
  private static final int MAX_JOINING = 2;

  private static final Duration SOON = Duration.ofMinutes(3);
  private static final Duration SETTLING = Duration.ofSeconds(15);
  private static final Duration MEASURED = Duration.ofSeconds(20);

  /** These are the counters of all hosts together. */
  private record Totals(long nanos, long cpuNanos, long hazelcastCpuNanos, long bytes) {}

  private final List<Process> hosts = new ArrayList<>();
  private final int perHost;
  private final int members;

  private MembersBenchmark(int wanted) {
    perHost = Math.ceilDiv(wanted, HOSTS);
    members = perHost * HOSTS;
  }

  public static void main(String[] arguments) throws IOException, InterruptedException {
    for (String wanted : List.of(arguments).subList(1, arguments.length)) {
      try (MembersBenchmark benchmark = new MembersBenchmark(Integer.parseInt(wanted))) {
        benchmark.start(Files.createTempDirectory(Path.of(arguments[0]), "members"));
        benchmark.idle();
        benchmark.stopOneAndHangAThird();
      }
    }
  }

  /** The first host forms its group first, so it has Hazelcast's master. */
  private void start(Path folder) throws IOException, InterruptedException {
    CertificateAuthority authority = new CertificateAuthority(folder);
    authority.init(Instant.now().plus(Duration.ofDays(2)));
    authority.issue(Role.MEMBER, "member", List.of(), Instant.now().plus(Duration.ofDays(1)));
    List<String> flags =
        List.of(
            "-Xmx2g",
            "-XX:+UseSerialGC",
            "-XX:TieredStopAtLevel=1", // The second compiler would work through the whole run.
            "--enable-native-access=ALL-UNNAMED",
            "--sun-misc-unsafe-memory-access=allow",
            "-Dlogback.configurationFile=blockring-logback.xml");
    long begun = System.nanoTime();
    for (int first = 0; first < members; first += perHost) {
      List<String> command =
          Programs.java(flags, MemberHost.class.getName(), folder.toString(), "" + first);
      hosts.add(
          new ProcessBuilder(command)
              .redirectError(folder.resolve(first + ".log").toFile())
              .start());
    }
    for (int number = 0; number < members; number++) {
      ask(hosts.get(number / perHost), Command.START_MEMBER);
      int joined = number + 1 - MAX_JOINING;
      Await.until(
          "a group of " + joined,
          SOON,
          () -> {
            List<Integer> sizes = ask(hosts.getFirst(), Command.LOOK).inGroup();
            return Collections.max(sizes) >= joined ? null : "the groups have " + sizes;
          });
    }
    secondsUntil("one group", report -> report.inGroup().stream().allMatch(n -> n == members));
    double seconds = (System.nanoTime() - begun) / 1e9;
    System.out.printf(Locale.ROOT, "%d members are one group after %.0f s%n", members, seconds);
  }

  private void idle() throws IOException, InterruptedException {
    Thread.sleep(SETTLING);
    ask(Command.FORGET_AWAY);
    Totals before = totals();
    Thread.sleep(MEASURED);
    Totals after = totals();
    double memberSeconds = members * (after.nanos() - before.nanos()) / 1e9;
    List<Report> reports = ask(Command.COLLECT_GARBAGE);
    System.out.printf(
        Locale.ROOT,
        "each of %d members: CPU %.1f ms/s, of which Hazelcast's threads %.1f; sends %.1f kB/s;"
            + " %.1f threads; %.1f sockets; heap %.1f MB%n",
        members,
        (after.cpuNanos() - before.cpuNanos()) / 1e6 / memberSeconds,
        (after.hazelcastCpuNanos() - before.hazelcastCpuNanos()) / 1e6 / memberSeconds,
        (after.bytes() - before.bytes()) / 1e3 / memberSeconds,
        (double) reports.stream().mapToLong(Report::threads).sum() / members,
        (double) sockets() / members,
        reports.stream().mapToLong(Report::heapBytes).sum() / 1e6 / members);
    Goal.atLeast(
        members + " members: in the smallest group",
        reports.stream().mapToInt(report -> Collections.min(report.inGroup())).min().orElseThrow(),
        members);
  }

  private void stopOneAndHangAThird() throws IOException, InterruptedException {
    long begun = System.nanoTime();
    ask(hosts.getLast(), Command.STOP_LAST_MEMBER);
    secondsUntilAlive(members - 1);
    Goal.atMost(
        members + " members: seconds until all know of a clean stop",
        (System.nanoTime() - begun) / 1e9,
        2);

    Process hanging = hosts.removeFirst();
    try {
      Programs.run("kill", "-STOP", "" + hanging.pid());
      Goal.atMost(
          members + " members: seconds until all know that a third hangs",
          secondsUntilAlive(members - 1 - perHost),
          10);
      Thread.sleep(SETTLING);
      long wronged =
          ask(Command.LOOK).stream()
              .flatMap(report -> report.everAway().stream())
              .filter(number -> number >= perHost && number != members - 1)
              .distinct()
              .count();
      Goal.atMost(
          members + " members: healthy ones that ever counted as away", (double) wronged, 0);
    } finally {
      hanging.destroyForcibly().waitFor();
    }
  }

  private double secondsUntilAlive(int alive) throws InterruptedException {
    return secondsUntil(
        alive + " members are alive", report -> report.alive().stream().allMatch(n -> n == alive));
  }

  private double secondsUntil(String what, Predicate<Report> holds) throws InterruptedException {
    long begun = System.nanoTime();
    Await.until(
        what,
        SOON,
        () -> {
          List<Report> reports = ask(Command.LOOK);
          return reports.stream().allMatch(holds) ? null : reports.toString();
        });
    return (System.nanoTime() - begun) / 1e9;
  }

  private Totals totals() throws IOException {
    String loopback =
        Files.readAllLines(Path.of("/proc/self/net/dev")).stream()
            .map(String::strip)
            .filter(line -> line.startsWith("lo:"))
            .findFirst()
            .orElseThrow();
    return new Totals(
        System.nanoTime(),
        hosts.stream()
            .mapToLong(host -> host.info().totalCpuDuration().orElseThrow().toNanos())
            .sum(),
        ask(Command.LOOK).stream().mapToLong(Report::hazelcastCpuNanos).sum(),
        Long.parseLong(loopback.split("[: ]+", -1)[1]));
  }

  /** Counts the ends of established connections in the namespace. */
  private static long sockets() throws IOException {
    long count = 0;
    for (String table : List.of("tcp", "tcp6")) {
      Path file = Path.of("/proc/self/net", table);
      if (Files.exists(file)) {
        count += Files.readAllLines(file).stream().filter(line -> line.contains(" 01 ")).count();
      }
    }
    return count;
  }

  private List<Report> ask(Command command) throws IOException {
    List<Report> reports = new ArrayList<>();
    for (Process host : hosts) {
      reports.add(ask(host, command));
    }
    return reports;
  }

  private static Report ask(Process host, Command command) throws IOException {
    host.outputWriter(UTF_8).append(command.name()).append('\n').flush();
    String line = host.inputReader(UTF_8).readLine();
    if (line == null) {
      throw new IllegalStateException("a host has ended: " + host);
    }
    return Report.parse(line);
  }

  @Override
  public void close() {
    hosts.forEach(host -> host.destroyForcibly().onExit().join());
  }
}
