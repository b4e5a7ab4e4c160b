package io.blockring.benchmarks.hitpath;

import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.read.ReadException;
import io.blockring.demo.Certificates;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.ClusterPlan.VolumePlan;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.SampleFile;
import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;

/** Everything that is read from, all of it serving the same folder. */
final class Servers implements AutoCloseable {
  static final String OBJECT = "object.bin";

  /** All zeros, and no blocks on the disk: only there to be fetched. */
  static final String COLD_OBJECT = "cold.bin";

  static final long COLD_BYTES = 16L << 30;

  /**
   * The node's block port and its S3 port have that many event loops, and nginx as many workers:
   * one, for the one processor that servers get. Two would be kept waiting by each other.
   */
  private static final int LOOPS = 1;

  private final Deque<AutoCloseable> open = new ArrayDeque<>();
  private final Path folder;
  private final Path data;
  private final SampleFile file;
  private final Certificates certificates;
  private final Path certificate;
  private final String processor;

  /**
   * @param processor where servers run, empty for anywhere
   */
  Servers(Path folder, long megabytes, String processor) throws IOException {
    this.folder = folder;
    this.processor = processor;
    this.data = Files.createDirectories(folder.resolve("data"));
    this.file = SampleFile.ofBytes(OBJECT, megabytes << 20, 1);
    add(file);
    try (RandomAccessFile cold = new RandomAccessFile(data.resolve(COLD_OBJECT).toFile(), "rw")) {
      cold.setLength(COLD_BYTES);
    }
    this.certificates = new Certificates(folder.resolve("certificates"));
    this.certificate = certificates.issue("node");
  }

  /**
   * Puts a file into the served folder. Large writes give nginx the large pages that a node has.
   */
  void add(SampleFile added) throws IOException {
    Path path = data.resolve(added.path());
    if (Files.notExists(path)) {
      try (InputStream bytes = added.open();
          OutputStream out =
              new BufferedOutputStream(new FileOutputStream(path.toFile()), 4 << 20)) {
        bytes.transferTo(out);
      }
    }
  }

  VolumePlan volume() {
    return new VolumePlan("file://" + data, Map.of("freshness", "immutable"));
  }

  SampleFile file() {
    return file;
  }

  Nginx nginx(Nginx.Tuning tuning) throws IOException, InterruptedException {
    Nginx nginx =
        Nginx.start(
            folder.resolve(tuning.name()),
            data,
            tuning,
            LOOPS,
            certificate,
            certificates.key("node"));
    open.push(nginx);
    pin(nginx.pids());
    return nginx;
  }

  ServingNode plainNode() throws IOException, InterruptedException, ReadException {
    return node("plain", plan(1), PeerCredentials.none());
  }

  ServingNode tokenNode() throws IOException, InterruptedException, ReadException {
    Path secret = Files.writeString(folder.resolve("secret"), "0123456789abcdef0123456789abcdef\n");
    Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
    return node(
        "token",
        plan(1).withSetting("security.cluster.tokenFile", secret.toString()),
        PeerCredentials.ofToken(secret));
  }

  ServingNode keyedNode() throws IOException, InterruptedException, ReadException {
    Path keys =
        Files.writeString(
            folder.resolve("keys.yaml"),
            "keys: {bench: {accessKeyId: BENCH, secretAccessKey: %s, paths: [/%s]}}"
                .formatted(ServingNode.SECRET, ServingNode.VOLUME));
    Files.setPosixFilePermissions(keys, PosixFilePermissions.fromString("rw-------"));
    return node(
        "keyed", plan(1).withSetting("security.keysFile", keys.toString()), PeerCredentials.none());
  }

  ServingNode tlsNode(String name) throws IOException, InterruptedException, ReadException {
    String key = certificates.key("node").toString();
    return node(
        name,
        plan(1)
            .withSetting("security.tls.certificate", certificate.toString())
            .withSetting("security.tls.key", key)
            .withSetting("security.mtls.certificate", certificate.toString())
            .withSetting("security.mtls.key", key)
            .withSetting("security.mtls.ca", certificates.ca.toString()),
        PeerCredentials.ofCertificate(certificate, certificates.key("node"), certificates.ca));
  }

  void pin(List<Long> pids) throws IOException {
    Processor.pin(pids, processor);
  }

  SSLContext trust() throws IOException {
    return LocalCluster.trusting(certificates.ca);
  }

  ClusterPlan plan(Integer... weights) {
    return ClusterPlan.ofWeights(weights)
        .withVolume(ServingNode.VOLUME, volume())
        .withSetting("memory.size", "0")
        .withSetting("limits.cpu", "" + LOOPS)
        .withSetting("limits.connections", "4096")
        .withStoreBudget("6GiB");
  }

  private ServingNode node(String name, ClusterPlan plan, PeerCredentials credentials)
      throws IOException, InterruptedException, ReadException {
    ServingNode node = ServingNode.start(folder.resolve(name), plan, file, credentials);
    open.push(node);
    pin(node.pids());
    return node;
  }

  /**
   * Reads the start of the cold object into the page cache: a bucket's memory is not this host's,
   * and to give it new pages would hold up the one processor that servers have for milliseconds.
   */
  void readColdObject(long bytes) throws IOException {
    ByteBuffer piece = ByteBuffer.allocateDirect(4 << 20);
    try (FileChannel cold = FileChannel.open(data.resolve(COLD_OBJECT))) {
      while (cold.position() < bytes && cold.read(piece.clear()) >= 0) {}
    }
  }

  void printEnvironment() throws IOException {
    System.out.printf(
        """
        processors: %d for the load generator
        servers pinned to: %s
        workers and event loops: %d
        object: %d MiB, in the page cache
        load average at the start: %s\
        """,
        Runtime.getRuntime().availableProcessors(),
        processor.isEmpty() ? "nothing" : "processor " + processor,
        LOOPS,
        file.size() >> 20,
        Files.readString(Path.of("/proc/loadavg")));
  }

  @Override
  public void close() throws Exception {
    while (!open.isEmpty()) {
      open.pop().close();
    }
  }
}
