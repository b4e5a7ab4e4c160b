package io.blockring.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.client.flow.Permits;
import io.blockring.client.read.TierName;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.Settings;
import io.blockring.node.read.fill.TierCounts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What a whole node with a mirror shows at {@code /metrics}. */
class NodeMetersTest {
  private static final Path PAGE = Path.of("../docs/reference/metrics.md");
  private static final String RULE = "|---|---|---|---|\n";

  @TempDir static Path folder;
  private static String scrape;

  @BeforeAll
  static void scrapeANode() throws Exception {
    List<String> flags =
        new ArrayList<>(
            List.of(
                "--node.stateDir=" + folder.resolve("state"),
                "--cluster.port=0",
                "--memory.size=128MiB",
                "--timeouts.shutdownDelay=0s",
                "--volumes.models.source.url=file://" + folder,
                "--volumes.models.origin.url=s3://near",
                "--volumes.models.origin.endpoint=http://127.0.0.1:1",
                "--volumes.models.origin.region=us-east-1",
                "--volumes.models.origin.credentials.anonymous=true"));
    Stream.of("s3", "blocks", "control", "admin")
        .forEach(port -> flags.add("--ports." + port + "=0"));
    Closeables closeables = new Closeables();
    try {
      NodeParts node = new NodeParts(Settings.read(flags, Map.of(), _ -> {}), closeables);
      AdminParts admin = new AdminParts(node);
      node.liveVolumes.start();
      new Ports(node, admin).open(new AtomicBoolean());
      TierCounts fetched = node.fillCounters.fetched;
      fetched.add(TierName.ORIGIN, TrafficClass.READ, 5);
      fetched.add(TierName.SOURCE_REGION, TrafficClass.READ_AHEAD, 7);
      fetched.add(TierName.ORIGIN, TrafficClass.WARM_UP, 1000);
      fetched.add(TierName.PEER, TrafficClass.READ, 2000);
      node.store.counters().evictedBlocks.add(4);
      NodeMeters.readTimes(node.metrics, TierName.SSD).accept(Duration.ofMillis(3));
      Permits pool = new Permits("test", 2);
      List<Permits.Permit> permits =
          Stream.generate(() -> pool.request(new Permits.Holder("key", "host"), 1))
              .limit(6)
              .toList();
      permits.subList(3, 6).forEach(Permits.Permit::close);
      NodeMeters.pool(node.metrics, pool);
      NodeMeters.pool(node.metrics, pool); // As for a volume that is opened again.
      System.gc(); // Micrometer's references are weak.
      scrape = node.metrics.scrape();
    } finally {
      closeables.close();
    }
  }

  @Test
  void sums_the_two_figures_of_the_hit_rate_over_readers_classes_only() {
    assertThat(scrape.lines())
        .contains(
            "blockring_reader_origin_bytes_total 12.0",
            "blockring_fill_bytes_total{class=\"warm-up\",tier=\"origin\"} 1000.0");
  }

  @Test
  void counts_a_read_under_the_bounds_it_took() {
    assertThat(scrape.lines())
        .contains(
            "blockring_read_seconds_bucket{tier=\"ssd\",le=\"0.0025\"} 0",
            "blockring_read_seconds_bucket{tier=\"ssd\",le=\"0.005\"} 1",
            "blockring_read_seconds_count{tier=\"ssd\"} 1");
  }

  @Test
  void shows_the_store_and_its_disk() {
    assertThat(scrape)
        .contains("blockring_store_evicted_blocks_total 4.0")
        .containsPattern("blockring_disk_healthy\\{disk=\"/.*\"} 1.0")
        .doesNotContain("NaN");
  }

  @Test
  void shows_a_pool() {
    assertThat(scrape.lines())
        .contains(
            "blockring_pool_in_use{pool=\"test\"} 2.0",
            "blockring_pool_limit{pool=\"test\"} 2.0",
            "blockring_pool_waiting{pool=\"test\"} 1.0",
            "blockring_pool_refused_total{pool=\"test\"} 3.0");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "dashboards/blockring-cluster.json",
        "prometheus/rules/blockring-alerts.yml",
        "prometheus/rules/blockring-recording.yml"
      })
  void has_every_metric_that_grafana_asks_for(String file) throws IOException {
    assertThat(all("\\b(blockring_\\w+)\\b(?!:)", Files.readString(Path.of("../grafana", file))))
        .isNotEmpty()
        .isSubsetOf(all("(?m)^(\\w+)", scrape));
  }

  @Test
  void the_reference_page_is_what_the_node_shows() throws IOException {
    String old = Files.readString(PAGE);
    StringBuilder page = new StringBuilder(old.substring(0, old.indexOf(RULE)) + RULE);
    Matcher meter =
        Pattern.compile("# HELP (\\w+)(?<!_max) (.*)\n# TYPE \\w+ (\\w+)\n(.*)").matcher(scrape);
    while (meter.find()) {
      String labels = String.join(", ", all("[{,](?!le=)(\\w+)=", meter.group(4)));
      page.append(
          "| `%s` | %s | %s | %s |\n"
              .formatted(meter.group(1), meter.group(3), labels, meter.group(2)));
    }
    if (Boolean.getBoolean("blockring.pages.write")) {
      Files.writeString(PAGE, page);
    }
    assertThat(Files.readString(PAGE))
        .as("run the cache-node tests with -Dblockring.pages.write=true and commit the page")
        .isEqualTo(page.toString());
  }

  private static List<String> all(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .map(one -> one.group(1))
        .distinct()
        .toList();
  }
}
