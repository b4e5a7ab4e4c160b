package io.blockring.benchmarks.hitpath;

import io.blockring.benchmarks.Fleet;
import io.blockring.client.CacheClient;
import io.blockring.client.CacheClientSettings;
import io.blockring.client.credentials.PeerCredentials;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Version;
import io.blockring.client.peer.BlockWire;
import io.blockring.client.peer.WireText;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.demo.Await;
import io.blockring.demo.BufferSink;
import io.blockring.demo.ClusterPlan;
import io.blockring.demo.LocalCluster;
import io.blockring.demo.LocalNode;
import io.blockring.demo.SampleFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A node alone, as a process, with the object on its SSD, and the ways to read it. */
record ServingNode(LocalCluster cluster, CacheClient client, OpenObject object, OpenObject cold)
    implements AutoCloseable {
  static final String VOLUME = "data";
  static final String SECRET = "a-secret-for-this-benchmark-only";
  private static final Duration READY = Duration.ofSeconds(60);
  private static final int CHECKSUM_BYTES = Integer.BYTES;

  /** Starts it and reads the whole object through it. */
  static ServingNode start(
      Path folder, ClusterPlan plan, SampleFile file, PeerCredentials credentials)
      throws IOException, InterruptedException, ReadException {
    LocalCluster cluster = LocalCluster.start(folder, plan);
    cluster.awaitReady(READY);
    CacheClient client =
        Fleet.connect(
            CacheClientSettings.of(cluster.node(1).controlAddress()).withCredentials(credentials));
    OpenObject object = client.open("/" + VOLUME + "/" + file.path(), scope());
    OpenObject cold = client.open("/" + VOLUME + "/" + Servers.COLD_OBJECT, scope());
    ServingNode node = new ServingNode(cluster, client, object, cold);
    Await.until("all blocks are resident", READY, () -> node.missing(file));
    return node;
  }

  private static ReadScope scope() {
    return ReadScope.forReader(30_000);
  }

  /** Reads and compares all of it; returns what still came from the bucket. */
  private @Nullable String missing(SampleFile file) {
    int bytes = version().blockBytes();
    ByteBuffer block = ByteBuffer.allocateDirect(bytes);
    String missing = null;
    for (long at = 0; at < file.size(); at += bytes) {
      try {
        TierName tier = client.read(object, at, bytes, new BufferSink(block.clear()), scope());
        missing = tier == TierName.ORIGIN ? "the block at byte " + at : missing;
      } catch (ReadException | IOException e) {
        return e.toString();
      }
      if (file.firstDifference(at, block.flip()) >= 0) {
        throw new IllegalStateException("the block at byte " + at + " is wrong");
      }
    }
    return missing;
  }

  LocalNode node() {
    return cluster.node(1);
  }

  List<Long> pids() {
    return List.of(node().pid());
  }

  private Version version() {
    return Objects.requireNonNull(object.version());
  }

  /** The block port's verified form, its checksums not compared. */
  RangeReader.Source verified() {
    return new HttpReader.Source(
        Wire.plain(node().ports().blocks()),
        (offset, bytes) ->
            request(offset, bytes)
                + "x-blockring-form: verified\r\nx-blockring-kind: peek\r\n"
                + "x-blockring-trace: 0f4be8a2c1d94d7e\r\nx-blockring-class: read\r\n"
                + "x-blockring-deadline: 30000\r\n\r\n",
        CHECKSUM_BYTES);
  }

  /** The block port as curl reads it: the node verifies the bytes. */
  RangeReader.Source plain() {
    return new HttpReader.Source(
        Wire.plain(node().ports().blocks()),
        (offset, bytes) -> request(offset, bytes) + "x-blockring-kind: peek\r\n\r\n",
        0);
  }

  private String request(long offset, int bytes) {
    Version version = version();
    return "GET %s%s/%d/%s HTTP/1.1\r\nhost: 127.0.0.1\r\n%sx-blockring-identity: %s\r\nx-blockring-size: %d\r\n"
        .formatted(
            BlockWire.PATH,
            version.name().volume(),
            offset / version.blockBytes(),
            WireText.escapeKey(version.name().key()),
            HttpReader.range(offset % version.blockBytes(), bytes),
            WireText.escapeValue(version.identity().toString()),
            version.size());
  }

  RangeReader.Source overS3(Wire.Dial dial) {
    return HttpReader.file(dial, "/" + VOLUME + "/" + object.name().key());
  }

  /** The S3 port with SigV4. Each range has its own signature, which is good for 15 minutes. */
  RangeReader.Source signed() {
    return new HttpReader.Source(Wire.plain(node().ports().s3()), this::signedRequest, 0);
  }

  private String signedRequest(long offset, int bytes) {
    String now = Instant.now().toString().replaceAll("[-:]|\\.\\d+", "");
    String scope = now.substring(0, 8) + "/us-east-1/s3/aws4_request";
    String path = "/" + VOLUME + "/" + object.name().key();
    String names = "host;range;x-amz-content-sha256;x-amz-date";
    String fields =
        "host:127.0.0.1\nrange:bytes=%s-%s\nx-amz-content-sha256:UNSIGNED-PAYLOAD\nx-amz-date:%s\n"
            .formatted(offset, offset + bytes - 1, now);
    String canonical = String.join("\n", "GET", path, "", fields, names, "UNSIGNED-PAYLOAD");
    String hash =
        HexFormat.of()
            .formatHex(
                Digest.algorithm("SHA-256").digest(canonical.getBytes(StandardCharsets.UTF_8)));
    byte[] key = ("AWS4" + SECRET).getBytes(StandardCharsets.UTF_8);
    for (String part : scope.split("/", -1)) {
      key = Digest.hmac(key, part.getBytes(StandardCharsets.UTF_8));
    }
    byte[] signed =
        String.join("\n", "AWS4-HMAC-SHA256", now, scope, hash).getBytes(StandardCharsets.UTF_8);
    return "GET %s HTTP/1.1\n%sauthorization: AWS4-HMAC-SHA256 Credential=BENCH/%s, SignedHeaders=%s, Signature=%s\n\n"
        .formatted(path, fields, scope, names, HexFormat.of().formatHex(Digest.hmac(key, signed)))
        .replace("\n", "\r\n");
  }

  /** What applications use: checks every byte, and can send credentials. */
  RangeReader.Source javaClient() {
    return ranges -> new JavaClientReader(this, ranges);
  }

  @Override
  public void close() {
    client.close();
    cluster.close();
  }

  /** Ranges through {@link CacheClient}, without local memory. */
  private record JavaClientReader(ServingNode node, Ranges ranges, ByteBuffer bytes)
      implements RangeReader {
    JavaClientReader(ServingNode node, Ranges ranges) {
      this(node, ranges, ByteBuffer.allocateDirect(ranges.bytes));
    }

    @Override
    public void read(int number) throws IOException {
      try {
        node.client.read(node.object, ranges.offset(number), bytes.clear(), scope());
      } catch (ReadException e) {
        throw new IOException(e.kind() + ": " + e.getMessage(), e);
      }
      bytes.flip();
    }

    @Override
    public void close() {
      // The client belongs to the node.
    }
  }
}
