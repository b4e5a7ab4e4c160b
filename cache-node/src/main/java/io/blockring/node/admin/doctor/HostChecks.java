package io.blockring.node.admin.doctor;

import com.sun.management.UnixOperatingSystemMXBean;
import io.blockring.client.flow.HostShare;
import io.blockring.client.units.Human;
import io.blockring.node.config.Amount;
import io.blockring.node.config.MemoryPlan;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.serve.http.HttpPort;
import io.blockring.wire.v1.Finding;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/** Compares what the kernel grants this process with what the node's settings need. */
public final class HostChecks {
  private static final Path MAX_BACKLOG = Path.of("/proc/sys/net/core/somaxconn");
  private static final int[] RELEASE_FOR_MOUNTS = {6, 9};

  private static final String CONTAINER = "the limit of the node's container or unit";

  private HostChecks() {}

  /** Checks open files, memory and processors. The JVM takes cgroups into account. */
  public static List<Finding> limits(NodeSettings settings, MemoryPlan memory) throws IOException {
    UnixOperatingSystemMXBean system =
        ManagementFactory.getPlatformMXBean(UnixOperatingSystemMXBean.class);
    List<Finding> findings = new ArrayList<>();
    long allowedFiles = system.getMaxFileDescriptorCount();
    long neededFiles = settings.openFilesNeeded();
    if (allowedFiles >= 0 && allowedFiles < neededFiles) {
      String message =
          "the node may open %d files, but may need %d".formatted(allowedFiles, neededFiles);
      findings.add(Diagnosis.OPEN_FILES_LOW.of("", message));
    }
    long hostBytes = HostShare.current().hostBytes();
    long nodeBytes = memory.totalBytes();
    if (nodeBytes > hostBytes / 4 * 3) {
      String message =
          "the node may take %s of %s, which leaves the page cache less than a quarter"
              .formatted(Human.bytes(nodeBytes), Human.bytes(hostBytes));
      findings.add(Diagnosis.MEMORY_LOW.of("limits.memory", message));
    }
    int processors = system.getAvailableProcessors();
    int cpu = settings.limits().cpu();
    if (cpu > processors) {
      String message = "limits.cpu is %d, but the node gets only %d".formatted(cpu, processors);
      findings.add(Diagnosis.PROCESSORS_LOW.of("limits.cpu", message));
    }
    findings.addAll(heldBack(settings, memory, HostShare.current(), wholeHost()));
    return findings;
  }

  /**
   * Names each limit that leaves the node at most half of its default share of a large host.
   *
   * @param seen what the JVM sees
   * @param whole what the host has outside a container
   */
  static List<Finding> heldBack(
      NodeSettings settings, MemoryPlan memory, HostShare seen, HostShare whole) {
    List<Finding> findings = new ArrayList<>();
    int processors = settings.limits().processors(seen);
    if (whole.processors() > HostShare.BASE_PROCESSORS && processors <= whole.processors() / 2) {
      boolean isSet = settings.limits().cpu() > 0;
      String limit =
          isSet ? "limits.cpu" : processors < seen.processors() ? "limits.memory" : CONTAINER;
      String allowed = "threads for %d processors".formatted(processors);
      findings.add(heldBack(limit, allowed, whole.processors()));
    }
    if (whole.bufferBytes() > HostShare.BASE_BUFFER_BYTES
        && memory.inFlightBytes() <= whole.bufferBytes() / 2) {
      boolean isSet = settings.limits().bytesInFlight().unit() != Amount.Unit.AUTO;
      boolean isSqueezed = memory.inFlightBytes() < seen.bufferBytes();
      String limit = isSet ? "limits.bytesInFlight" : isSqueezed ? "limits.memory" : CONTAINER;
      String allowed = Human.bytes(memory.inFlightBytes()) + " in flight";
      findings.add(heldBack(limit, allowed, Human.bytes(whole.bufferBytes())));
    }
    return findings;
  }

  private static Finding heldBack(String limit, String allowed, Object usual) {
    return Diagnosis.HOST_HELD_BACK.of(
        limit,
        "%s allows %s, but the default share of this host is %s".formatted(limit, allowed, usual));
  }

  /** Linux shows a container the processors and the memory of its host in these files. */
  private static HostShare wholeHost() throws IOException {
    long processors =
        Files.readAllLines(Path.of("/proc/stat")).stream()
            .filter(line -> line.matches("cpu\\d.*"))
            .count();
    String total = Files.readAllLines(Path.of("/proc/meminfo")).getFirst();
    long bytes = 1024 * Long.parseLong(total.replaceAll("\\D", ""));
    HostShare seen = HostShare.current();
    return new HostShare(
        Math.max((int) processors, seen.hostProcessors()), Math.max(bytes, seen.hostBytes()));
  }

  /** Checks the kernel's release and settings. */
  public static List<Finding> kernel() throws IOException {
    // Files.readString gets only the first byte of a sysctl.
    int backlog = Integer.parseInt(Files.readAllLines(MAX_BACKLOG).getFirst().strip());
    return kernel(System.getProperty("os.version"), backlog);
  }

  static List<Finding> kernel(String release, int backlog) {
    List<Finding> findings = new ArrayList<>();
    int[] version =
        Arrays.stream(release.split("\\D+"), 0, 2).mapToInt(Integer::parseInt).toArray();
    if (Arrays.compare(version, RELEASE_FOR_MOUNTS) < 0) {
      String message =
          "on Linux " + release + " a mount has no passthrough, and ends with its daemon";
      findings.add(Diagnosis.KERNEL_OLD.of("", message));
    }
    if (backlog < HttpPort.BACKLOG) {
      String message =
          "net.core.somaxconn is %d, but the ports ask for %d waiting connections"
              .formatted(backlog, HttpPort.BACKLOG);
      findings.add(Diagnosis.KERNEL_BACKLOG_LOW.of("net.core.somaxconn", message));
    }
    return findings;
  }
}
