package io.blockring.node.admin.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.cluster.ControlException;
import io.blockring.client.credentials.CertificateAuthority;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.credentials.PeerTls;
import io.blockring.client.credentials.Role;
import io.blockring.node.admin.stats.Gatherer;
import io.blockring.node.cluster.membership.Member;
import io.blockring.node.cluster.membership.MemberAddress;
import io.blockring.node.cluster.membership.Views;
import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.config.security.EventSecret;
import io.blockring.node.config.security.NodeSecurity;
import io.blockring.node.config.security.PeerAdmission;
import io.blockring.wire.v1.DoctorReport;
import io.blockring.wire.v1.Examination;
import io.blockring.wire.v1.Finding;
import io.blockring.wire.v1.Stats;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Semaphore;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** chaos-tests/doctor-faults plants the faults that need root. */
@Timeout(120)
class DoctorTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir Path directory;

  private static DoctorReport report(int nodes, Gatherer.Query<Examination> examine)
      throws InterruptedException {
    List<Member> all =
        IntStream.range(0, nodes)
            .mapToObj(i -> Views.member("n" + i, Member.Liveness.ALIVE, false))
            .toList();
    return new DoctorHandler(
            new Gatherer(() -> all, (_, _, _) -> Stats.getDefaultInstance()), examine)
        .report(LONG);
  }

  private static Examination answer(Duration ahead, Finding... findings) {
    long now = System.currentTimeMillis() + ahead.toMillis();
    return Examination.newBuilder()
        .setBeginEpochMillis(now)
        .setEndEpochMillis(now)
        .addAllFindings(List.of(findings))
        .build();
  }

  private static List<String> codes(Collection<Finding> findings) {
    return findings.stream().map(Finding::getCode).toList();
  }

  @Test
  void a_thousand_nodes_with_one_fault_are_one_finding_and_a_silent_node_is_another()
      throws Exception {
    List<String> all = IntStream.range(0, 1000).mapToObj(i -> "n" + i).toList();
    Finding closed =
        Diagnosis.OUTER_PORT_UNREACHABLE.of("S3", "").toBuilder().addAllTargets(all).build();
    DoctorReport report =
        report(
            1000,
            (node, _) -> {
              if (node.id().equals("n7")) {
                throw new ControlException(
                    ControlException.Kind.SILENT, "refused", new IOException());
              }
              return answer(Duration.ZERO, closed);
            });

    assertThat(report.getExaminedNodes()).isEqualTo(999);
    assertThat(codes(report.getFindingsList()))
        .containsExactly("node_silent", "outer_port_unreachable");
    assertThat(report.getFindings(0).getNodesList()).containsExactly("n7");
    assertThat(report.getFindings(1).getNodesCount()).isEqualTo(999);
    assertThat(report.getFindings(1).getTargetsCount()).isEqualTo(1000);
  }

  @Test
  void counts_the_findings_beyond_the_limit() throws Exception {
    DoctorReport report =
        report(230, (node, _) -> answer(Duration.ZERO, Diagnosis.DISK_FULL.of(node.id(), "")));
    assertThat(report.getFindingsCount()).isEqualTo(200);
    assertThat(report.getOmittedFindings()).isEqualTo(30);
  }

  @Test
  void names_the_asking_node_when_its_own_clock_is_the_wrong_one() throws Exception {
    DoctorReport report =
        report(3, (node, _) -> answer(Duration.ofHours(node.id().equals("n0") ? 0 : 1)));
    assertThat(codes(report.getFindingsList())).containsExactly("clock_differs");
    assertThat(report.getFindings(0).getNodesList()).containsExactly("n0");
    assertThat(report.getFindings(0).getMessage()).contains("behind");
  }

  @Test
  void a_slow_answer_is_no_wrong_clock() {
    assertThat(new ClockOffset(-5, 19_000).finding(Diagnosis.CLOCK_DIFFERS, "")).isEmpty();
  }

  @Test
  void a_hung_check_is_a_finding_and_is_not_started_again() {
    Semaphore disk = new Semaphore(0);
    LocalChecks checks =
        new LocalChecks(
            Map.of(
                "hung",
                () -> {
                  disk.acquire();
                  return List.of();
                }));
    for (int i = 0; i < 3; i++) {
      assertThat(codes(checks.examine(Duration.ZERO).getFindingsList()))
          .containsExactly("check_incomplete");
    }
    assertThat(Thread.getAllStackTraces().keySet())
        .extracting(Thread::getName)
        .containsOnlyOnce("doctor-hung");
    disk.release();
  }

  @Test
  void names_a_closed_port_with_all_its_members_and_admits_what_was_not_tried() throws Exception {
    try (ServerSocket open = new ServerSocket(0);
        Socket closed = new Socket()) {
      closed.bind(new InetSocketAddress("127.0.0.1", 0));
      int port = open.getLocalPort();
      MemberAddress address =
          new MemberAddress("127.0.0.1", closed.getLocalPort(), port, port, port, 0);
      Map<String, MemberAddress> members = Map.of("a", address, "b", address);

      List<Finding> found = List.copyOf(PortChecks.run(members, LONG));
      assertThat(codes(found)).containsExactly("port_unreachable");
      assertThat(found.getFirst().getSubject()).startsWith("block port");
      assertThat(found.getFirst().getTargetsList()).containsExactlyInAnyOrder("a", "b");
      assertThat(codes(PortChecks.run(members, Duration.ZERO))).containsExactly("check_incomplete");
    }
  }

  @Test
  void follows_certificates_through_their_life() throws Exception {
    Instant now = Instant.now();
    CertificateAuthority authority = new CertificateAuthority(directory);
    Path ca = authority.init(now.plus(Duration.ofDays(400)));
    Path own = authority.issue(Role.MEMBER, "n", List.of("gpu-1"), now.plus(Duration.ofDays(40)));
    PeerTls tls = PeerTls.open(own, authority.key("n"), ca);
    NodeSecurity security =
        new NodeSecurity(
            ApiKeys::none,
            tls.identity(),
            PeerCredentials.none(),
            new PeerAdmission.ByCertificate(tls),
            EventSecret.NONE);
    String invalid = "certificate_invalid";
    String expiring = "certificate_expiring";
    Map<Integer, List<String>> byDay =
        Map.of(
            -1,
            List.of(invalid, invalid, invalid),
            25,
            List.of(),
            35,
            List.of(expiring, expiring),
            380,
            List.of(invalid, invalid, expiring));

    for (var day : byDay.entrySet()) {
      Instant then = now.plus(Duration.ofDays(day.getKey()));
      assertThat(codes(CertificateChecks.run(security, "gpu-1", then)))
          .as("day %d", day.getKey())
          .isEqualTo(day.getValue())
          .isEqualTo(codes(CertificateChecks.dueForRenewal(security, then)));
    }
    assertThat(codes(CertificateChecks.run(security, "fd00::1", now)))
        .containsExactly("certificate_lacks_host");
  }

  @Test
  void compares_kernel_releases_as_numbers() {
    assertThat(HostChecks.kernel("6.12.3-generic", 1024)).isEmpty();
    assertThat(codes(HostChecks.kernel("5.15.0", 128)))
        .containsExactly("kernel_old", "kernel_backlog_low");
  }

  @Test
  void the_page_explains_every_code() throws IOException {
    String page = Files.readString(Path.of("../docs/operate/diagnose.md"));
    for (Diagnosis diagnosis : Diagnosis.values()) {
      assertThat(page).contains("`" + diagnosis.of("", "").getCode() + "`");
    }
  }
}
