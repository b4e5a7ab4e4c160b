package io.blockring.node.admin.doctor;

import io.blockring.wire.v1.Finding;
import io.blockring.wire.v1.Finding.Severity;
import java.util.Locale;

/** All that the doctor can find, with what to do. The names in lower case are the stable codes. */
enum Diagnosis {
  NODE_SILENT(
      Severity.FAILURE,
      "Start the node, or read its log. If it runs, cachectl doctor --address HOST shows"
          + " its own view. If it is gone for good, run cachectl node remove NODE."),
  CHECK_INCOMPLETE(
      Severity.WARNING,
      "Mend the other findings, look for a hung disk or an overloaded host, and run the"
          + " doctor again."),
  CLOCK_DIFFERS(
      Severity.WARNING,
      "Turn on time synchronization (timedatectl set-ntp true), with the same time servers"
          + " on all nodes."),
  CLOCK_DIFFERS_FROM_BUCKET(
      Severity.WARNING,
      "Turn on time synchronization (timedatectl set-ntp true). If the nodes have the right"
          + " time, set the store's clock."),
  PORT_UNREACHABLE(
      Severity.FAILURE,
      "Check that the target runs, and that its node.host and ports.host are right. Open"
          + " the port between all nodes in the firewall, security group or NetworkPolicy."),
  HAZELCAST_PORT_UNREACHABLE(
      Severity.WARNING,
      "A node opens this port some seconds after it has joined. If the finding stays, open"
          + " cluster.port between all nodes, and look for Hazelcast in the target's log."),
  OUTER_PORT_UNREACHABLE(
      Severity.NOTE,
      "Nodes do not need this port of each other. Open it if readers or cachectl on these"
          + " hosts use other nodes."),
  SEED_UNREACHABLE(
      Severity.WARNING,
      "Start that node, open its control port and give it this cluster's credentials, or"
          + " take it out of cluster.join."),
  BUCKET_DENIED(
      Severity.FAILURE,
      "Check the volume's credentials on these nodes. They must be allowed to list and to read:"
          + " docs/operate/origins.md has the rights for each kind. A directory must be"
          + " readable for the node's user."),
  BUCKET_UNUSABLE(
      Severity.FAILURE,
      "Check the volume's url and endpoint, for S3 also region and pathStyle, and these nodes' way to the"
          + " store: DNS, proxy, firewall, and caFile for its certificate."),
  BUCKET_READ_UNTRIED(
      Severity.NOTE, "Check the prefix in the volume's url, or read a file with cachectl cat."),
  BUCKET_WRITE_UNTRIED(
      Severity.NOTE,
      "Check that the credentials allow writes and deletions, and that MinIO keeps no versions"
          + " there. docs/operate/origins.md has the rights for each kind, and the reason."),
  NAMES_CHECKED_SINGLY(
      Severity.NOTE,
      "Each name in use costs one request in every period of freshness, and readers may wait for"
          + " it. Allow s3:ListBucket, or use a store that lists in key order with strong ETags."
          + " Otherwise raise freshness, or set it to immutable where files never change."),
  VOLUME_NOT_OPEN(
      Severity.FAILURE,
      "Give these nodes what the message names, or change the volume with cachectl apply."),
  DISK_FAILING(
      Severity.FAILURE,
      "Look at dmesg, smartctl and findmnt. Mount the disk again, or drain the node and"
          + " replace the disk."),
  DISK_FULL(
      Severity.WARNING, "Delete other programs' files there, or lower the budget in store.disks."),
  DISK_OVERCOMMITTED(
      Severity.WARNING,
      "Lower the budget in store.disks, or free space. The node's weight counts on the"
          + " whole budget."),
  INDEX_FULL(
      Severity.WARNING,
      "Give the node more memory: the index may take half of its heap, at 32 bytes a block. Objects"
          + " below 3 KB need a larger budget in store.disks instead."),
  DISK_NOT_LOCAL(
      Severity.WARNING,
      "Use a directory on a local SSD with ext4 or XFS; in a container, a volume of the host."),
  STATE_UNWRITABLE(
      Severity.FAILURE, "Free space in node.stateDir, and make it writable for the node's user."),
  OPEN_FILES_LOW(
      Severity.WARNING,
      "Raise LimitNOFILE or the container's ulimit, or lower limits.connections."),
  MEMORY_LOW(
      Severity.WARNING, "Give the node's container or unit more memory, or lower limits.memory."),
  PROCESSORS_LOW(Severity.WARNING, "Lower limits.cpu, or raise the node's CPU quota."),
  HOST_HELD_BACK(
      Severity.NOTE, "Raise or remove that limit, unless the node is meant to take so little."),
  KERNEL_OLD(
      Severity.NOTE,
      "Upgrade hosts that run cachectl mount to Linux 6.9 or later. Nodes do not need that."),
  KERNEL_BACKLOG_LOW(
      Severity.WARNING,
      "Run sysctl -w net.core.somaxconn=4096, keep it in /etc/sysctl.d, and restart the node."),
  CERTIFICATE_INVALID(
      Severity.FAILURE,
      "Check the node's clock. Then renew it and the readers' certificates, as docs/install.md says."),
  CERTIFICATE_EXPIRING(
      Severity.WARNING,
      "Renew it and the readers' certificates before then, as docs/install.md says. For an"
          + " authority, see Rotate credentials in docs/operate/security.md."),
  CERTIFICATE_LACKS_HOST(
      Severity.NOTE,
      "Clients must use one of the certificate's names. Otherwise issue it again with --host."),
  TLS_SLOW(
      Severity.WARNING,
      "If /tmp is mounted noexec, put -Dio.netty.native.workdir=DIR into BLOCKRING_JAVA_OPTIONS. If"
          + " the key is the cause, issue a certificate with cachectl ca issue.");

  private final Severity severity;
  private final String remedy;

  Diagnosis(Severity severity, String remedy) {
    this.severity = severity;
    this.remedy = remedy;
  }

  /**
   * @param subject must be equal on nodes that have the same fault
   * @param message may contain numbers that differ between nodes
   */
  Finding of(String subject, String message) {
    return Finding.newBuilder()
        .setSeverity(severity)
        .setCode(name().toLowerCase(Locale.ROOT))
        .setSubject(subject)
        .setMessage(message)
        .setRemedy(remedy)
        .build();
  }
}
