package io.blockring.node.serve.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import com.google.common.collect.ObjectArrays;
import io.blockring.client.credentials.PeerAuthority;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TierName;
import io.blockring.node.TestedNode;
import io.blockring.node.config.security.Certificates;
import io.blockring.store.disk.DiskFile;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordingFile;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Hits from a real store: on the event loop, by sendfile or over TLS, and after damage on the
 * device.
 */
@Timeout(180)
@ParameterizedClass(name = "TLS: {0}")
@MethodSource("encryptions")
@SuppressWarnings("NullAway.Init") // JUnit calls start before each run of the class.
class S3HitsTest {
  private static final int BLOCK = 4 << 20;
  private static final byte[] CONTENT = new byte[2 * BLOCK + 1_000_000];

  @TempDir static Path folders;
  private static Path folder;
  private static @Nullable SSLContext tls;
  @Parameter boolean isEncrypted;
  private static TestedNode node;

  /** TLS takes six times as long in the JVM of the tests. */
  static List<Boolean> encryptions() {
    return Boolean.getBoolean("long") ? List.of(false, true) : List.of(false);
  }

  @BeforeParameterizedClassInvocation
  static void start(boolean isEncrypted) throws Exception {
    folder = Files.createTempDirectory(folders, "node");
    String security = "";
    tls = null;
    if (isEncrypted) {
      Certificates ours = new Certificates(folder.resolve("certificates"));
      security =
          "\nsecurity: {tls: {certificate: %s, key: %s}}".formatted(ours.issue("n"), ours.key("n"));
      tls = SSLContext.getInstance("TLS");
      tls.init(null, new TrustManager[] {PeerAuthority.open(ours.ca)}, null);
    }
    new Random(1).nextBytes(CONTENT);
    Path bucket = Files.createDirectory(folder.resolve("bucket"));
    Files.write(bucket.resolve("k"), CONTENT);
    Path settings =
        Files.writeString(
            folder.resolve("node.yaml"),
            "store: {disks: [{path: %s, budget: 1GiB, freeSpaceFloor: 0}]}"
                    .formatted(folder.resolve("disk"))
                + security);
    node =
        new TestedNode(
            folder,
            "--config=" + settings,
            "--volumes.m.origin.url=" + bucket.toUri(),
            "--memory.size=0",
            "--volumes.m.freshness=immutable");
  }

  @AfterParameterizedClassInvocation
  static void stop() {
    node.close();
  }

  @BeforeEach
  void warmUp() throws Exception {
    try (RawHttp http = connect(new Socket())) {
      for (int at = 0; at < CONTENT.length; at += BLOCK) {
        awaitResident(http, at);
      }
    }
  }

  private static void awaitResident(RawHttp http, int offset) throws Exception {
    while (!http.get("/m/k", range(offset, BLOCK)).header("x-cache").equals(TierName.SSD.label())) {
      Thread.sleep(20);
    }
  }

  private static String range(int offset, int length) {
    return "Range: bytes=" + offset + "-" + (offset + length - 1);
  }

  private static void assertRight(RawHttp.Response response, int offset, int length) {
    assertThat(
            Arrays.mismatch(response.body(), Arrays.copyOfRange(CONTENT, offset, offset + length)))
        .as("first wrong byte of %d+%d", offset, length)
        .isEqualTo(-1);
  }

  @Test
  void pipelined_ranges_of_every_kind_come_right_and_in_order() throws IOException {
    int[][] ranges = {
      {7, 1},
      {0, CONTENT.length},
      {4_000, 5_000},
      {1_001, 65_536},
      {BLOCK - 10, 20},
      {BLOCK - 9_000, BLOCK + 20_000},
      {2 * BLOCK, 70_000},
      {BLOCK + 5, BLOCK + 70_000},
      {5, BLOCK - 5}
    };
    try (RawHttp http = connect(new Socket())) {
      for (int[] range : ranges) {
        http.send("GET", "/m/k", range(range[0], range[1]));
      }
      for (int[] range : ranges) {
        assertRight(http.receive(false), range[0], range[1]);
      }
    }
  }

  /** A cold stream leaves from the buffers of its fills, and other fills want those buffers. */
  @Test
  void a_reader_that_pauses_in_a_cold_object_gets_its_own_bytes() throws IOException {
    byte[] paused = new byte[3 * BLOCK];
    new Random(2).nextBytes(paused);
    Files.write(folder.resolve("bucket/paused"), paused);
    Files.write(folder.resolve("bucket/other"), new byte[6 * BLOCK]);
    int pauseAt = BLOCK + 100_000;

    try (RawHttp slow = connect(new Socket());
        RawHttp other = connect(new Socket())) {
      slow.send("GET", "/m/paused");
      slow.receiveHead();
      ByteBuffer got = ByteBuffer.allocate(paused.length).put(slow.readFully(pauseAt));
      assertThat(Arrays.mismatch(other.get("/m/other").body(), new byte[6 * BLOCK])).isEqualTo(-1);
      got.put(slow.readFully(got.remaining()));

      assertThat(Arrays.mismatch(got.array(), paused)).isEqualTo(-1);
    }
  }

  @Test
  void the_headers_of_one_read_do_not_reach_the_next() throws IOException {
    try (RawHttp http = connect(new Socket())) {
      RawHttp.Response overridden = http.get("/m/k?response-content-type=text/x", range(0, 9));
      RawHttp.Response plain = http.get("/m/k", range(5, 3));

      assertThat(overridden.header("content-type")).isEqualTo("text/x");
      assertThat(plain.header("content-type")).isEqualTo("binary/octet-stream");
      assertThat(plain.header("content-range")).isEqualTo("bytes 5-7/" + CONTENT.length);
      assertThat(plain.header("etag")).isNotEmpty().isEqualTo(overridden.header("etag"));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {4_096, 65_536, 2 * BLOCK})
  void a_block_that_rots_after_it_was_verified_is_fetched_again(int length) throws IOException {
    rot(0);
    try (RawHttp http = connect(new Socket())) {
      assertRight(http.get("/m/k", range(0, length)), 0, length);
      assertRight(http.get("/m/k"), 0, CONTENT.length);
    }
  }

  /** Half a block is the largest page of the cache. */
  @Test
  void a_block_that_rots_while_it_is_sent_is_finished_from_the_bucket() throws IOException {
    try (RawHttp http = slowReader()) {
      http.get("/m/k", range(0, BLOCK));
      http.send("GET", "/m/k", range(0, BLOCK));
      RawHttp.Response head = http.receiveHead();

      rot(BLOCK / 2);

      assertRight(new RawHttp.Response(206, head.headers(), http.readFully(BLOCK)), 0, BLOCK);
      assertRight(http.get("/m/k", range(7, 9)), 7, 9);
    }
  }

  /** The store has not yet noticed that the later blocks are rotten. */
  @ParameterizedTest
  @ValueSource(ints = {1, 2})
  void a_hit_goes_on_from_the_bucket_behind_its_last_good_block(int goodBlocks) throws Exception {
    rot(0);
    try (RawHttp http = connect(new Socket())) {
      for (int block = 0; block < goodBlocks; block++) {
        awaitResident(http, block * BLOCK);
      }

      assertRight(http.get("/m/k", range(9, CONTENT.length - 9)), 9, CONTENT.length - 9);
      assertRight(http.get("/m/k", range(7, 9)), 7, 9);
    }
  }

  /** A hit needs a thread for as long as one of its blocks is unverified, so the test retries. */
  @Test
  void a_hit_of_several_blocks_takes_no_thread() throws IOException {
    assumeFalse(isEncrypted, "only sendfile needs no permit");
    assertThat(takesThread("/m/k?response-content-type=text/x", CONTENT.length)).isTrue();
    Instant deadline = Instant.now().plusSeconds(90);
    while (takesThread("/m/k", CONTENT.length)) {
      assertThat(Instant.now()).as("every hit took a thread").isBefore(deadline);
    }
  }

  /** A read needs a thread when the lease of its name has ended, so the test retries. */
  @Test
  void a_small_hit_from_the_disk_takes_no_thread() throws Exception {
    Instant deadline = Instant.now().plusSeconds(90);
    do {
      assertThat(Instant.now()).as("every hit took a thread").isBefore(deadline);
      dropPages();
    } while (takesThread("/m/k", 110_000, range(0, 110_000)));
  }

  /** Only an answer that begins anew can open the object again. */
  @Test
  void a_small_range_that_rots_after_an_overwrite_fails_once_and_is_then_of_the_new_version()
      throws Exception {
    byte[] old = Arrays.copyOfRange(CONTENT, BLOCK, 2 * BLOCK);
    Path object = Files.write(folder.resolve("bucket/overwritten"), old);
    Files.setLastModifiedTime(object, FileTime.fromMillis(0));
    try (RawHttp http = connect(new Socket())) {
      while (!http.get("/m/overwritten").header("x-cache").equals(TierName.SSD.label())) {
        Thread.sleep(20);
      }
      Files.write(object, CONTENT);
      RawHttp.Response response;
      do { // The old block may still be on its way to the disk.
        rot(0);
        response = http.get("/m/overwritten", range(0, 110_000));
      } while (Arrays.equals(response.body(), Arrays.copyOf(old, 110_000)));

      assertThat(response.status()).isEqualTo(412);
      assertRight(http.get("/m/overwritten", range(0, 110_000)), 0, 110_000);
    }
  }

  @Test
  void an_overwrite_fails_only_a_part_whose_ends_may_come_from_the_old_size() throws Exception {
    var statuses = Map.of("0-98", 412, "50-98", 412, "0-200", 206, "-8", 206, "50-", 206);
    try (RawHttp http = connect(new Socket())) {
      for (var expected : statuses.entrySet()) {
        String name = "grown" + expected.getKey();
        Path object = Files.write(folder.resolve("bucket/" + name), new byte[99]);
        Files.setLastModifiedTime(object, FileTime.fromMillis(0));
        assertThat(http.exchange("HEAD", "/m/" + name).header("Content-Length")).isEqualTo("99");
        Files.write(object, Arrays.copyOf(CONTENT, 120));

        assertThat(http.get("/m/" + name, "Range: bytes=" + expected.getKey()).status())
            .as(name)
            .isEqualTo(expected.getValue());
      }
    }
  }

  /** The kernel keeps a page that is dirty, or that a socket holds. */
  private static void dropPages() throws Exception {
    String script = "sync \"$0\"; dd if=\"$0\" iflag=nocache count=0";
    String file = folder.resolve("disk/segment-000000").toString();
    assertThat(new ProcessBuilder("sh", "-ec", script, file).start().waitFor()).isZero();
  }

  /** A thread dump would be simpler, but can crash the JVM (JDK-8364343). */
  private static boolean takesThread(String target, int length, String... headers)
      throws IOException {
    String trace = ReadScope.newTraceId();
    Path starts = folder.resolve("threads.jfr");
    try (Recording recording = new Recording();
        RawHttp http = connect(new Socket())) {
      recording.enable("jdk.VirtualThreadStart");
      recording.start();
      assertRight(
          http.get(target, ObjectArrays.concat(headers, "x-blockring-trace: " + trace)), 0, length);
      recording.dump(starts);
    }
    return RecordingFile.readAllEvents(starts).stream()
        .anyMatch(start -> start.getThread().getJavaName().equals("s3-" + trace));
  }

  /** The sockets to this reader hold less than half a block. */
  private static RawHttp slowReader() throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(64 << 10);
    return connect(socket);
  }

  private static RawHttp connect(Socket socket) throws IOException {
    int port = node.address.s3Port();
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
    return new RawHttp(
        tls == null
            ? socket
            : tls.getSocketFactory().createSocket(socket, "localhost", port, true));
  }

  /** Zeroes every extent from this byte on. */
  private static void rot(int from) throws IOException {
    try (DiskFile file = DiskFile.open(folder.resolve("disk/segment-000000"))) {
      for (long extent = BLOCK; extent < file.size(); extent += BLOCK) {
        // Unlike a write, this takes the pages out of the page cache even if a socket holds them.
        file.punch(extent + from, BLOCK - from);
      }
    }
  }
}
