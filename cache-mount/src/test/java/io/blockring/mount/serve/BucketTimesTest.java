package io.blockring.mount.serve;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.names.ObjectMetadata;
import io.blockring.mount.kernel.FuseRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The times in a writable volume, as doubles, which is how Python sees them. */
class BucketTimesTest {
  private static final long NOW = 1_800_000_000_000L;

  private final FakeCluster cluster = new FakeCluster();
  private ScriptedKernel kernel = new ScriptedKernel(cluster);

  @BeforeEach
  void start() {
    cluster.showsWrites = true;
    cluster.listedEpochMillis = NOW;
  }

  @AfterEach
  void end() throws Exception {
    kernel.end();
  }

  @ParameterizedTest
  @ValueSource(longs = {-60_000, -900, 0, 60_000})
  void folders_of_one_second_sort_as_they_were_made_whatever_the_clocks(long skew)
      throws Exception {
    make("b", NOW + skew);
    cluster.put("b/more", 1, "1");
    make("a", NOW + skew + 2);
    double first = time("b");
    assertThat(first).isLessThan(time("a")).isBetween(NOW / 1e3, NOW / 1e3 + 1);

    kernel.end();
    kernel = new ScriptedKernel(cluster);
    assertThat(time("b")).isEqualTo(first);
  }

  @Test
  void only_a_change_moves_a_time_and_an_outage_keeps_it() throws Exception {
    make("d", NOW);
    double first = time("d");
    long folder = kernel.find("d");
    kernel.list(folder);
    pass(3_600);
    assertThat(time("d")).isEqualTo(first);

    cluster.put("d/new", 1, "1");
    cluster.unanswered.set(2); // One question is for the owner, and one for the time.
    pass(1);
    assertThat(time(folder)).isEqualTo(first);
    pass(1);
    assertThat(time(folder)).isGreaterThan(first);
  }

  @Test
  void a_folder_of_a_data_set_is_not_listed_but_its_reader_notices_new_names() throws Exception {
    cluster.freshness = Duration.ofSeconds(30);
    cluster.put("d/f", 1, "1");
    double first = time("d");
    pass(5);
    assertThat(time("d")).isEqualTo(first);
    assertThat(cluster.lists).hasValue(0);
    assertThat(cluster.intents).as("one question for the owner, and one for the time").hasSize(2);

    kernel.list(kernel.find("d"));
    cluster.put("d/g", 1, "1");
    pass(30);
    assertThat(time("d")).isGreaterThan(first);
  }

  @Test
  void a_file_has_the_second_of_its_last_save_even_with_the_same_bytes() throws Exception {
    cluster.put("f", 1, "1");
    cluster.listedEpochMillis = 5_900;
    assertThat(time("f")).isEqualTo(5);
    cluster.listedEpochMillis = 6_100;
    assertThat(time("f")).isEqualTo(6);
  }

  private void make(String name, long epochMillis) {
    cluster.put(name + "/", 0, "0");
    cluster.headers.put(name + "/", Map.of(ObjectMetadata.MADE, "" + epochMillis));
    cluster.put(name + "/model", 1, "1");
  }

  private void pass(int seconds) {
    cluster.nanos.addAndGet(TimeUnit.SECONDS.toNanos(seconds));
  }

  private double time(String path) throws InterruptedException {
    return time(kernel.find(path));
  }

  private double time(long inode) throws InterruptedException {
    ByteBuffer reply = kernel.ask(new FuseRequest.GetAttributes(kernel.header(inode))).bytes();
    return (double) reply.getLong(48) + reply.getInt(68) / 1e9;
  }
}
