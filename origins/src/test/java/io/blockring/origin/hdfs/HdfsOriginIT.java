package io.blockring.origin.hdfs;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ObjectChecksum;
import io.blockring.origin.ObjectChecksum.Algorithm;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginContract;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfEnvironmentVariable;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.Logger;

/** Reads from Hadoop's mini cluster, whose superuser is somebody else. */
@Tag("long")
@EnabledIfEnvironmentVariable(
    named = "HADOOP_TEST_JARS",
    matches = ".+",
    disabledReason = "run origins/test-emulators")
class HdfsOriginIT extends OriginContract {
  private static final byte[] NOTHING = {};

  @TempDir static Path folder;
  private static Process cluster;
  private static String nameNode;

  private final String root = UUID.randomUUID() + "/";

  @BeforeAll
  static void startCluster() throws Exception {
    String jars = System.getenv("HADOOP_TEST_JARS") + "/*";
    var slf4j = Logger.class.getProtectionDomain().getCodeSource().getLocation().toURI();
    ProcessBuilder command =
        new ProcessBuilder(
            System.getProperty("java.home") + "/bin/java",
            "-XX:TieredStopAtLevel=1",
            "-cp",
            jars + ":" + Path.of(slf4j),
            "src/test/resources/hdfs/MiniCluster.java",
            folder.resolve("data").toString());
    command.environment().put("HADOOP_USER_NAME", "owner");
    cluster = command.redirectErrorStream(true).start();
    nameNode = "localhost:" + answer();
    Files.writeString(
        folder.resolve("core-site.xml"),
        """
        <configuration>
          <property><name>fs.defaultFS</name><value>hdfs://lake</value></property>
          <property><name>dfs.nameservices</name><value>lake</value></property>
          <property><name>dfs.ha.namenodes.lake</name><value>a,b</value></property>
          <property><name>dfs.namenode.rpc-address.lake.a</name><value>localhost:1</value></property>
          <property><name>dfs.namenode.rpc-address.lake.b</name><value>%s</value></property>
          <property><name>dfs.client.failover.proxy.provider.lake</name><value>%s</value></property>
        </configuration>
        """
            .formatted(
                nameNode,
                "org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider"));
    ((HdfsProvider) Origins.providerOf("hdfs://"))
        .use(Map.of("HADOOP_CLASSPATH", jars, "HADOOP_CONF_DIR", folder.toString()));
  }

  @AfterAll
  static void stopCluster() throws InterruptedException {
    cluster.destroyForcibly().waitFor();
  }

  @Override
  protected OriginSettings settings() {
    return OriginSettings.at("hdfs://" + nameNode + "/" + root, "", Map.of());
  }

  @Override
  protected OriginSettings missingSettings() {
    return OriginSettings.at("hdfs://" + nameNode + "/nowhere", "", Map.of());
  }

  @Override
  protected void put(String key, byte[] bytes) throws IOException {
    tell("put", key, bytes);
  }

  @Override
  protected void delete(String key) throws IOException {
    tell("delete", key, NOTHING);
  }

  @Override
  protected boolean allowsColons() {
    return false;
  }

  @Test
  void an_append_or_overwrite_during_a_read_gives_out_no_byte() throws Exception {
    for (String change : new String[] {"append", "put"}) {
      try (Origin.Body body = origin.getFirst("model.safetensors", SIZE, in(60_000))) {
        tell(change, "model.safetensors", new byte[SIZE]);
        assertFails(Kind.CHANGED, () -> body.read(ByteBuffer.allocate(1)));
      }
    }
    assertThat(counters.inFlight.sum()).isZero();
  }

  @Test
  void a_file_that_is_being_written_keeps_its_bytes_as_long_as_its_identity() throws Exception {
    tell("write", "growing", CONTENT);
    ObjectMetadata early = origin.head("growing", in(60_000));
    assertThat(early.size()).isEqualTo(SIZE);
    tell("write", "growing", new byte[100]);
    try (Origin.Body body = origin.getFirst("growing", 2 * SIZE, in(60_000))) {
      assertThat(body.metadata()).isEqualTo(early);
      assertThat(readAll(body)).isEqualTo(CONTENT);
    }
    assertThat(origin.checksum("growing", identity(early), in(60_000))).isNull();

    tell("close", "growing", NOTHING);
    assertThat(origin.head("growing", in(60_000)).size()).isEqualTo(SIZE + 100);
    assertFails(
        Kind.CHANGED, () -> origin.getRange("growing", identity(early), SIZE, 0, 1, in(60_000)));
  }

  @Test
  void the_checksum_is_the_crc32c_of_the_current_version() throws Exception {
    Identity listed =
        Objects.requireNonNull(
            origin
                .list(new ListPage.Query("", "", "", 1), in(60_000))
                .entries()
                .getFirst()
                .identity());
    ObjectChecksum.Sum sum = Algorithm.CRC32C.begin();
    sum.add(ByteBuffer.wrap(CONTENT));
    assertThat(origin.checksum("model.safetensors", listed, in(60_000)))
        .isEqualTo(new ObjectChecksum(Algorithm.CRC32C, sum.value()));

    tell("append", "model.safetensors", new byte[1]);
    assertThat(origin.checksum("model.safetensors", listed, in(60_000))).isNull();
  }

  @Test
  void what_the_user_may_not_read_is_denied_and_does_not_spoil_its_parent() throws Exception {
    put("secret/file", new byte[1]);
    tell("mkdir", "empty", NOTHING);
    tell("forbid", "secret", NOTHING);
    tell("forbid", "model.safetensors", NOTHING);

    assertFails(Kind.DENIED, () -> origin.getFirst("model.safetensors", 1, in(60_000)), "user=");
    assertFails(Kind.DENIED, () -> origin.head("secret/file", in(60_000)));
    assertFails(
        Kind.DENIED, () -> origin.list(new ListPage.Query("secret/", "", "", 9), in(60_000)));
    assertThat(origin.list(new ListPage.Query("", "/", "", 9), in(60_000)).entries())
        .extracting(ListPage.Entry::name)
        .containsExactly("model.safetensors", "secret/");
  }

  @Test
  void keys_that_name_no_file_are_not_found() throws Exception {
    put("dir/file", new byte[1]);
    String id = identity(origin.head("dir/file", in(60_000))).value().split("-")[0];
    for (String key : List.of("dir", "dir/", "dir//file", "dir/../dir/file", "dir/file/x", "a:b")) {
      assertFails(Kind.NOT_FOUND, () -> origin.head(key, in(60_000)));
    }
    for (String prefix : List.of("/", "dir//", "dir/../", "dir/file/", "dir/file/x/", "a:b/")) {
      assertThat(origin.list(new ListPage.Query(prefix, "", "", 9), in(60_000)).entries())
          .as(prefix)
          .isEmpty();
    }
    try (Origin all =
        Origins.open(OriginSettings.at("hdfs://" + nameNode, "", Map.of()), new OriginCounters())) {
      assertThat(all.head(root + "dir/file", in(60_000)).size()).isOne();
      assertFails(Kind.NOT_FOUND, () -> all.head(".reserved/.inodes/" + id, in(60_000)));
    }
  }

  @Test
  void a_stopped_name_node_is_named_and_is_used_again_when_it_is_back() throws Exception {
    // The default file system has two name nodes, and the first one is always down.
    try (Origin lake =
        Origins.open(OriginSettings.at("hdfs:///" + root, "", Map.of()), new OriginCounters())) {
      ObjectMetadata before = lake.head("model.safetensors", in(60_000));
      tell("stop", "", NOTHING);
      try {
        for (Origin one : List.of(origin, lake)) {
          assertFails(
              Kind.UNAVAILABLE,
              () -> one.head("model.safetensors", in(3_000)),
              nameNode,
              "configuration " + folder,
              "user " + System.getProperty("user.name"));
        }
      } finally {
        tell("start", "", NOTHING);
      }
      assertThat(lake.head("model.safetensors", in(60_000))).isEqualTo(before);
    }
  }

  private void tell(String command, String key, byte[] bytes) throws IOException {
    Base64.Encoder base64 = Base64.getEncoder();
    String path = base64.encodeToString((root + key).getBytes(StandardCharsets.UTF_8));
    cluster.outputWriter().write(command + " " + path + " " + base64.encodeToString(bytes) + "\n");
    cluster.outputWriter().flush();
    answer();
  }

  private static String answer() throws IOException {
    StringBuilder output = new StringBuilder();
    for (String line; (line = cluster.inputReader().readLine()) != null; ) {
      if (line.startsWith("done")) {
        return line.substring("done".length()).strip();
      }
      output.append(line).append('\n');
    }
    throw new IOException("the mini cluster has ended:\n" + output);
  }
}
