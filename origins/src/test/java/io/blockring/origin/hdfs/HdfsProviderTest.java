package io.blockring.origin.hdfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.blockring.client.read.OriginException;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginLocation;
import io.blockring.origin.OriginSettings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What needs no Hadoop: URLs, and how the host's client is found. */
class HdfsProviderTest {
  @TempDir Path home;

  @Test
  void a_place_has_one_url() {
    assertThat(OriginLocation.parse("hdfs://nn:8020/a/b").url()).isEqualTo("hdfs://nn:8020/a/b/");
    assertThat(OriginLocation.parse("hdfs://lake")).isEqualTo(OriginLocation.parse("hdfs://lake/"));
    assertThat(OriginLocation.parse("hdfs:///a/").prefix()).isEqualTo("a/");
    for (String url : List.of("hdfs://nn/a/../b", "hdfs://me@nn/a", "hdfs://nn/.reserved/raw")) {
      assertThatThrownBy(() -> OriginLocation.parse(url)).hasMessageStartingWith("url: ");
    }
  }

  @Test
  void a_missing_client_gets_one_sentence() {
    Map<String, String> environment = Map.of("HADOOP_HOME", home.toString());
    OriginSettings settings = OriginSettings.at("hdfs://nn/a", "", Map.of());
    try (Origin origin =
        new HdfsOrigin(
            settings,
            new OriginCounters(),
            new HdfsSession(settings, () -> Hadoop.find(environment)))) {
      assertThatThrownBy(() -> origin.head("key", System.nanoTime() + 60_000_000_000L))
          .isInstanceOf(OriginException.class)
          .hasMessageContaining("needs a Hadoop client on this host: set HADOOP_HOME")
          .hasMessageContaining(home + "/bin/hadoop");
    }
  }

  @Test
  void the_hadoop_command_is_asked_when_the_variable_has_only_additions() throws Exception {
    Files.createDirectories(home.resolve("lib/org/apache/hadoop/hdfs/DFSClient.class"));
    Files.createFile(Files.createDirectory(home.resolve("etc")).resolve("core-site.xml"));
    Path program = Files.createDirectory(home.resolve("bin")).resolve("hadoop");
    Files.writeString(
        program, "#!/bin/sh\necho WARNING >&2\necho $HADOOP_HOME/etc:$HADOOP_HOME/lib:/none/*\n");
    assertThat(program.toFile().setExecutable(true)).isTrue();

    try (Hadoop found =
        Hadoop.find(Map.of("HADOOP_HOME", home.toString(), "HADOOP_CLASSPATH", "/tez/*"))) {
      assertThat(found.configurationFolder()).isEqualTo(home + "/etc");
      assertThatThrownBy(() -> found.loadClass(Origin.class.getName()))
          .isInstanceOf(ClassNotFoundException.class);
    }
  }
}
