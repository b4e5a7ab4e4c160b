package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.FakeNode.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What each command asks, shows and ends with. */
@Timeout(120)
class CommandsTest {
  @TempDir Path directory;
  private final Cli cli = new Cli();
  private FakeNode node;

  @BeforeEach
  void start() throws IOException {
    node = new FakeNode();
    cli.variables.put("CACHECTL_ADDRESS", node.address());
    cli.variables.put("XDG_CONFIG_HOME", directory.toString());
  }

  @AfterEach
  void stop() {
    node.close();
  }

  private String lastRequest() {
    return node.requests.getLast();
  }

  @Test
  void status_prints_what_is_degraded_and_ends_with_1() {
    Cli.Run run = cli.run("status");
    assertThat(run.code()).isEqualTo(1);
    assertThat(run.err()).isEmpty();
    assertThat(run.out())
        .isEqualTo(
            """
            cluster models: degraded
              nodes        2 of 3 alive
              ring         epoch 7, 5f0c2a91d37be644
              answered by  gpu-01, version 0.1.0, up 1 d 2 h
              store        200.0 GiB of 2.0 TiB used, 1.8 TiB left, 51200 blocks
              of that      0 B pinned, 0 B local copies
              hit rate     93.75 % of 7.5 GiB delivered
              names        12 waits for the origin, 3 s in all
              errors       5 failed reads, 2 of them in mounts
              without      gpu-03
            degraded: gpu-03: unseen for 42 s; its blocks are read from the next owners (node_away)
            """);
  }

  @Test
  void stat_of_a_folder_says_how_warm_it_is_under_the_buckets_own_name() {
    node.script("GET /api/v1/stat", Reply.error(404, "not_found"));

    Cli.Run run = cli.run("stat", "s3://acme-models/prod/sd");

    assertThat(run.out()).contains("3, with 10.0 MiB", "80");
    assertThat(lastRequest()).contains("residency", "models").doesNotContain("acme");
    node.script(
        "GET /api/v1/residency",
        Reply.json(
            node.example("GET /api/v1/residency").replace("\"objects\": 3", "\"objects\": 0")));
    assertThat(cli.run("stat", "/models/typo/").code()).isEqualTo(66);
  }

  private Reply gate(String state) {
    return Reply.json(node.example("GET /api/v1/gate").replace("complete", state));
  }

  @Test
  void gate_waits_through_a_busy_node_and_logs_each_change_once() {
    node.script(
        "GET /api/v1/gate",
        Reply.error(503, "busy"),
        gate("checking"),
        gate("fits"),
        gate("fits"),
        gate("incomplete"),
        gate("complete"));
    Cli.Run run = cli.run("gate", "/models/sd", "--exclude", "*.a", "--exclude", "*.b");
    assertThat(run.code()).isZero();
    assertThat(run.out().lines())
        .hasSize(3)
        .endsWith("open: /models/sd is 100 % resident, 400.0 MiB of 400.0 MiB");
    assertThat(lastRequest()).contains("exclude=*.a%0A*.b");
  }

  @Test
  void gate_says_when_it_goes_by_old_names() {
    String answer = node.example("GET /api/v1/gate").replaceAll("\"hasStaleNames\": ?false,?", "");
    node.script(
        "GET /api/v1/gate", Reply.json(answer.replaceFirst("\\{", "{\"hasStaleNames\": true,")));

    assertThat(cli.run("gate", "/models/sd").out())
        .contains("open: ", "a new upload is not counted");
  }

  @Test
  void gate_opens_for_no_state_but_complete() {
    for (String state : List.of("fits", "does_not_fit", "incomplete", "checking", "unheard_of")) {
      node.script("GET /api/v1/gate", gate(state));
      assertThat(cli.run("gate", "/models/sd", "--timeout", "1ms").code()).as(state).isEqualTo(3);
    }
    node.script("GET /api/v1/gate", Reply.error(403, "forbidden"));
    assertThat(cli.run("gate", "/models/sd").code()).isEqualTo(77);
  }

  @Test
  void audit_prints_one_row_for_each_change_and_names_the_silent_nodes() {
    Cli.Run run = cli.run("audit", "/models/sd", "--action", "rename");

    assertThat(lastRequest()).contains("action=rename");
    assertThat(run.out().replaceAll(" +", " ").lines())
        .containsExactly(
            "TIME KEY ADDRESS HOST USER ACTION OUTCOME SIZE PATH DETAIL",
            "2026-03-01T14:02:11Z mounts 10.0.4.17 gpu-17 1001 rename done 2.0 KiB /models/sd/two\\nlines to /models/sd/unet.pt",
            "The lines of gpu-03 are missing: away");
  }

  @Test
  void why_prints_the_verdict_its_evidence_and_the_blocks() {
    Cli.Run run = cli.run("why", "/models/sd", "--client", "10.0.4.17");

    assertThat(run.code()).isZero();
    assertThat(lastRequest()).contains("client=10.0.4.17");
    assertThat(run.out())
        .isEqualTo(
            """
            The disk /ssd1 of gpu-02 is slow.
              10.0.4.17 read 200.0 MiB at 20.0 MiB/s, until 42 s ago.
              For 91 % of the time, the reader waited for blocks of this disk.
              No answer from gpu-03: away
            Next: Run `iostat -x 1` on gpu-02.

            TIME  WENT TO
            91 %  a disk of gpu-02 /ssd1

            READER     BLOCK  TIER  FROM                 BYTES    TOOK  PATH
            10.0.4.17     49  peer  gpu-02 via gpu-01  4.0 MiB  395 ms  /models/sd/unet.safetensors
            """);
  }

  @Test
  void a_name_cannot_forge_a_line() {
    for (String route : List.of("GET /api/v1/reads", "GET /api/v1/list")) {
      node.script(route, Reply.json(node.example(route).replace("/models/", "/models/\\nforged")));
    }
    for (Cli.Run run : List.of(cli.run("top"), cli.run("ls", "/models", "--limit", "1"))) {
      assertThat(run.out()).contains("/models/\\nforged").doesNotContain("\nforged");
    }
  }

  @Test
  void top_prints_one_plain_report_without_a_terminal_unless_more_are_wanted() {
    assertThat(cli.run("top").out())
        .startsWith("20.0 MiB/s from 1 of 2 nodes")
        .contains(
            "memory 0 %, ssd 25 %, peer 75 %, bucket 0 %",
            "No answer from gpu-03", "10.0.4.17  20.0 MiB/s  slow disk")
        .doesNotContain("\033");
    assertThat(node.requests).hasSize(1);

    cli.run("top", "--count", "3", "-o", "json");
    assertThat(node.requests).hasSize(4);
    assertThat(cli.run("top", "--interval", "10ms").code()).isEqualTo(64);
  }

  @Test
  void status_ends_with_0_when_well_and_2_when_readers_notice() {
    String example = node.example("GET /api/v1/status");
    String well = "\"health\": \"degraded\"";
    node.script(
        "GET /api/v1/status",
        Reply.json(example.replace(well, "\"health\": \"ok\"")),
        Reply.json(example.replace(well, "\"health\": \"readers_affected\"")));
    assertThat(cli.run("status").code()).isEqualTo(0);
    assertThat(cli.run("status").code()).isEqualTo(2);
  }

  @Test
  void status_before_the_first_read_has_no_hit_rate() {
    node.script(
        "GET /api/v1/status",
        Reply.json(
            node.example("GET /api/v1/status")
                .replace("\"deliveredBytes\": 8000000000", "\"deliveredBytes\": 0")));
    assertThat(cli.run("status").out()).contains("hit rate     - of");
  }

  @Test
  void json_output_is_the_nodes_own_answer_to_the_digit() {
    for (var command :
        Map.of(
                "status", "GET /api/v1/status",
                "nodes", "GET /api/v1/nodes",
                "volumes", "GET /api/v1/volumes")
            .entrySet()) {
      assertThat(cli.run(command.getKey(), "-o", "json").out())
          .isEqualTo(node.example(command.getValue()) + "\n");
    }
  }

  @Test
  void a_frozen_node_is_marked_while_it_still_counts_as_alive() {
    String nodes = "GET /api/v1/nodes";
    node.script(nodes, Reply.json(node.example(nodes).replace("\"away\"", "\"alive\"")));
    assertThat(cli.run("nodes").out()).containsPattern("gpu-03 +alive .* no answer");
  }

  @Test
  void a_drained_node_is_listed_as_safe_to_stop() {
    String nodes = "GET /api/v1/nodes";
    String draining = node.example(nodes).replaceFirst("(\"draining\": ?)false", "$1true");
    node.script(nodes, Reply.json(draining));
    node.script(
        "GET /api/v1/nodes/gpu-01/handoff",
        Reply.json(handoff("moving", 0)),
        Reply.error(403, "forbidden"),
        Reply.json(handoff("safe_to_stop", 0)),
        Reply.json(handoff("safe_to_stop", 3)));

    assertThat(cli.run("nodes").out()).containsPattern("gpu-01 .* draining\n");
    assertThat(cli.run("nodes").out()).containsPattern("gpu-01 .* draining\n");
    assertThat(cli.run("nodes").out()).containsPattern("gpu-01 .*7073  safe to stop\n");
    assertThat(cli.run("nodes").out()).contains("safe to stop but 3 blocks stay behind");
  }

  @ParameterizedTest
  @CsvSource({
    "mounts, cachectl volumes",
    "init --mount=data, --volume",
    "get /m/a ., cachectl cat",
    "find /m --name x, cachectl ls -r",
    "pin /m, cachectl warmup",
    "origin probe /m, cachectl doctor"
  })
  void what_is_gone_names_its_successor(String line, String successor) {
    Cli.Run run = cli.run(line.split(" "));
    assertThat(run.code()).isEqualTo(64);
    assertThat(run.err()).contains("is gone. Use " + successor);
  }

  @Test
  void nodes_and_volumes_are_tables() {
    assertThat(cli.run("nodes").out())
        .isEqualTo(
            """
            NODE    STATE  ZONE      WEIGHT     OWNS      HOLDS       OF  VERSION  ADMIN          NOTE
            gpu-01  alive  a           1024  66.66 %  100.0 GiB  1.0 TiB  0.2.0    10.0.0.1:7073
            gpu-03  away   b     512 manual  33.33 %          -        -           10.0.0.3:7073  unseen for 42 s, asked last by gpu-01: no keep-alive for 1500 ms; for 3 s
            """);
    assertThat(cli.run("volumes").out())
        .isEqualTo(
            """
            VOLUME   LOCATION                ENDPOINT                  BLOCK  FRESHNESS  WRITES     BYPASS
            /models  s3://acme-models/prod/  https://s3.example.com  4.0 MiB  ttl: 30s   passed on  off
            """);
  }

  @Test
  void node_commands_send_what_was_asked() {
    assertThat(cli.run("node", "weight", "gpu 7/a", "0").code()).isZero();
    assertThat(lastRequest()).isEqualTo("POST /api/v1/nodes/gpu%207%2Fa/weight {\"weight\":0}");
    assertThat(cli.run("node", "maintenance", "gpu-01", "--for", "30m").out())
        .contains("maintenance until 2026-11-18T11:36:40Z");
    assertThat(lastRequest())
        .isEqualTo("POST /api/v1/nodes/gpu-01/maintenance {\"forSeconds\":1800}");
    assertThat(cli.run("node", "remove", "gpu-03").out()).isEqualTo("removed gpu-03\n");
    assertThat(lastRequest()).isEqualTo("POST /api/v1/nodes/gpu-03/remove {}");
    assertThat(cli.run("node", "isolate", "gpu-01", "--because", "its disk lies").out())
        .contains("isolated: its disk lies");
    assertThat(lastRequest())
        .isEqualTo("POST /api/v1/nodes/gpu-01/isolate {\"because\":\"its disk lies\"}");
    assertThat(cli.run("node", "readmit", "gpu-01").out()).doesNotContain("isolated");
    assertThat(lastRequest()).isEqualTo("POST /api/v1/nodes/gpu-01/readmit {}");
  }

  private Cli.Run drain(String finalAnswer, String... more) {
    String moving = node.example("GET /api/v1/nodes/{node}/handoff").replace("{node}", "gpu-01");
    node.script(
        "GET /api/v1/nodes/gpu-01/handoff",
        Reply.json(moving),
        Reply.json(moving),
        Reply.json(finalAnswer));
    List<String> arguments = new ArrayList<>(List.of("node", "drain", "gpu-01", "--wait"));
    arguments.addAll(List.of(more));
    return cli.run(arguments.toArray(new String[0]));
  }

  private String handoff(String phase, int leftBlocks) {
    return node.example("GET /api/v1/nodes/{node}/handoff")
        .replace("\"moving\"", "\"" + phase + "\"")
        .replace("\"leftBlocks\": 1", "\"leftBlocks\": " + leftBlocks);
  }

  @Test
  void a_drain_that_is_waited_for_ends_as_it_ended() {
    Cli.Run done = drain(handoff("safe_to_stop", 0), "--rate", "2GB/s");
    assertThat(done.code()).isZero();
    assertThat(node.requests)
        .contains(
            "POST /api/v1/nodes/gpu-01/drain {\"bytesPerSecond\":2000000000,\"force\":false}");
    assertThat(done.err())
        .isEqualTo(
            """
            starting
            moving 40 %, 160.0 MiB of 400.0 MiB, 40.0 MiB/s, 5 s left
            """);
    assertThat(done.out())
        .isEqualTo("safe to stop: 160.0 MiB handed over, 120.0 MiB of it moved in 3 s\n");

    Cli.Run left = drain(handoff("safe_to_stop", 1));
    assertThat(left.code()).isEqualTo(4);
    assertThat(left.out())
        .endsWith("left behind: 1 blocks, 4.0 MiB: block 1 is larger than any there\n");

    Cli.Run late = drain(handoff("safe_to_stop", 0), "--timeout", "0s");
    assertThat(late.code()).isEqualTo(3);
    assertThat(late.out()).endsWith("the drain goes on; cachectl node undrain gpu-01 ends it\n");

    Cli.Run ended =
        drain(handoff("moving", 0).replace("\"draining\": true", "\"draining\": false"));
    assertThat(ended.code()).isEqualTo(3);
    assertThat(ended.out()).startsWith("ended before it was done");

    assertThat(cli.run("node", "drain", "gpu-01", "--rate", "fast").code()).isEqualTo(64);
    assertThat(cli.run("node", "undrain", "gpu-01").out())
        .isEqualTo("gpu-01 is not drained any more\n");
    cli.run("node", "drain", "gpu-01", "--dry-run");
    assertThat(lastRequest()).isEqualTo("GET /api/v1/ring/plan?drain=gpu-01");
  }

  @Test
  void a_drain_does_not_show_the_figures_of_the_handoff_before_it() {
    node.script("POST /api/v1/nodes/gpu-01/drain", Reply.json(handoff("idle", 0)));
    cli.isTerminal = true;
    assertThat(drain(handoff("safe_to_stop", 0)).err())
        .startsWith("\r[....................] starting");
  }

  @Test
  void a_drain_warns_at_once_when_its_timeout_cannot_suffice() {
    String plan =
        node.example("GET /api/v1/ring/plan")
            .replaceAll("\"bytesToMove\": \\d+", "\"bytesToMove\": 49000000000000")
            .replaceAll("\"rateBytesPerSecond\": \\d+", "\"rateBytesPerSecond\": 6250000000");
    node.script("GET /api/v1/ring/plan", Reply.json(plan));
    String done = handoff("safe_to_stop", 0);

    assertThat(drain(done, "--timeout", "1800s").err())
        .startsWith("warning: gpu-01 has ")
        .contains("about 22 %");
    assertThat(cli.run("node", "drain", "gpu-01", "--dry-run", "--timeout", "30m").err())
        .contains("about 22 %");
    assertThat(drain(done, "--timeout", "3h").err()).doesNotContain("warning");
    assertThat(drain(done, "--timeout", "3h", "--rate", "1GB/s").err()).contains("about 22 %");
  }

  @Test
  void a_drain_on_a_terminal_is_a_bar_and_as_json_a_document_for_each_state() {
    Cli.Run json = drain(handoff("safe_to_stop", 0), "-o", "json");
    assertThat(json.out().split("\"node\"", -1)).hasSize(4);
    cli.isTerminal = true;
    assertThat(drain(handoff("safe_to_stop", 0)).err())
        .contains("\r[########............] moving 40 %")
        .endsWith("\r");
  }

  @Test
  void what_does_not_fit_can_be_forced_and_looked_at_before() {
    cli.run("node", "weight", "gpu-01", "0", "--force");
    assertThat(lastRequest())
        .isEqualTo("POST /api/v1/nodes/gpu-01/weight {\"weight\":0,\"force\":true}");
    cli.run("node", "remove", "gpu-03", "--force");
    assertThat(lastRequest()).isEqualTo("POST /api/v1/nodes/gpu-03/remove {\"force\":true}");
    cli.run("node", "weight", "gpu-01", "0", "--dry-run");
    assertThat(lastRequest()).isEqualTo("GET /api/v1/ring/plan?weight=gpu-01%3D0");
    cli.run("node", "remove", "gpu-03", "--dry-run");
    assertThat(lastRequest()).isEqualTo("GET /api/v1/ring/plan?remove-now=gpu-03");
  }

  @Test
  void repair_is_started_and_never_by_accident() {
    assertThat(cli.run("repair").code()).isEqualTo(64);
    assertThat(cli.run("repair", "--start").out()).isEqualTo("not waited for any longer: gpu-03\n");
    assertThat(lastRequest()).isEqualTo("POST /api/v1/repair/start {}");
    node.script("POST /api/v1/repair/start", Reply.json("{\"nodes\": []}"));
    assertThat(cli.run("repair", "--start").out()).startsWith("all nodes are alive");
  }

  @Test
  void ring_is_a_table() {
    assertThat(cli.run("ring").out())
        .isEqualTo(
            """
            epoch 7, 262144 slots, ring 5f0c2a91d37be644
            NODE    WEIGHT   SLOTS     OWNS      HOLDS    FILL  EXPECTED         TO MOVE
            gpu-01    1024  174800  66.67 %  100.0 GiB  9.76 %   13.02 %  240.0 MiB, 5 s
            gpu-03     512   87344  33.31 %          -       -         -               -
            """);
    node.script(
        "GET /api/v1/ring",
        Reply.json(node.example("GET /api/v1/ring").replace("419430400", "167772160")));
    assertThat(cli.run("ring").out()).contains("13.02 %  96 slots");
  }

  @Test
  void ring_plan_asks_for_the_whole_change_and_ends_with_65_when_it_would_be_refused() {
    Cli.Run run =
        cli.run(
            "ring",
            "plan",
            "--add",
            "gpu-04:512:b",
            "--add",
            "gpu-05:1",
            "--remove",
            "gpu-02",
            "--weight",
            "gpu-01=512");
    assertThat(lastRequest())
        .isEqualTo(
            "GET /api/v1/ring/plan?add=gpu-04%3A512%3Ab%2Cgpu-05%3A1&remove=gpu-02"
                + "&weight=gpu-01%3D512");
    assertThat(run.code()).isZero();
    assertThat(run.out())
        .isEqualTo(
            """
            33.57 % of the slots change owners: 50.0 GiB to move, 53 s at 953.7 MiB/s each
            NODE         WEIGHT                OWNS      HOLDS       OUT        IN         OF    FILL
            gpu-01  1024 -> 512  66.67 % -> 33.33 %  100.0 GiB  50.0 GiB       0 B    1.0 TiB  4.88 %
            gpu-03          512             33.33 %          -         -         -          -       -
            gpu-04     0 -> 512      0 % -> 33.33 %        0 B       0 B  50.0 GiB  512.0 GiB  9.76 %
            """);
    node.script(
        "GET /api/v1/ring/plan",
        Reply.json(
            node.example("GET /api/v1/ring/plan")
                .replace("\"refusal\": \"\"", "\"refusal\": \"no room\"")
                .replace("\"bytesToFetch\": 0", "\"bytesToFetch\": 1024")));
    Cli.Run refused = cli.run("ring", "plan", "--weight", "gpu-01=512");
    assertThat(refused.code()).isEqualTo(65);
    assertThat(refused.out())
        .contains("; 1.0 KiB to read again from buckets\n")
        .endsWith("would be refused: no room\n");
  }

  @Test
  void bypass_needs_a_time_to_be_switched_on() {
    assertThat(cli.run("bypass", "models", "on", "--for", "10m").code()).isZero();
    assertThat(lastRequest())
        .isEqualTo("POST /api/v1/volumes/models/bypass {\"on\":true,\"forSeconds\":600}");
    assertThat(cli.run("bypass", "/models", "off").code()).isZero();
    assertThat(lastRequest()).isEqualTo("POST /api/v1/volumes/models/bypass {\"on\":false}");
    Cli.Run run = cli.run("bypass", "models", "on");
    assertThat(run.code()).isEqualTo(64);
    assertThat(run.err()).contains("--for");
  }

  @Test
  void ls_shows_a_directory_page_after_page() {
    String page = node.example("GET /api/v1/list");
    node.script(
        "GET /api/v1/list",
        Reply.json(page.replace("\"nextStartAfter\": \"\"", "\"nextStartAfter\": \"sd/u&x\"")),
        Reply.json("{\"path\":\"/models/sd/\",\"entries\":[],\"nextStartAfter\":\"\"}"));
    assertThat(cli.run("ls", "/models/sd").out())
        .isEqualTo(
            """
                     -  -                     /models/sd/text/
              10.0 MiB  2026-11-18T11:06:40Z  /models/sd/unet.safetensors
            """);
    assertThat(node.requests)
        .containsExactly(
            "GET /api/v1/list?path=%2Fmodels%2Fsd%2F&limit=1000&delimiter=%2F&from=index",
            "GET /api/v1/list?path=%2Fmodels%2Fsd%2F&limit=1000&delimiter=%2F&from=index&start-after=sd%2Fu%26x");
  }

  @Test
  void ls_stops_at_the_limit_and_prints_exact_sizes_as_json() {
    assertThat(cli.run("ls", "-r", "/models/sd/", "--limit", "2", "-o", "json").out())
        .contains(
            "}\n{\"path\": \"/models/sd/unet.safetensors\", \"isPrefix\": false, \"sizeBytes\": 10485760");
    assertThat(lastRequest())
        .isEqualTo("GET /api/v1/list?path=%2Fmodels%2Fsd%2F&limit=2&from=index");
  }

  @Test
  void ls_of_an_object_shows_it_and_of_nothing_ends_with_66() {
    String nothing = "{\"path\":\"x\",\"entries\":[],\"nextStartAfter\":\"\"}";
    node.script(
        "GET /api/v1/list",
        Reply.json(nothing),
        Reply.json(
            "{\"path\":\"x\",\"entries\":[{\"path\":\"/models/a\",\"isPrefix\":false,\"sizeBytes\":7,"
                + "\"etag\":\"\",\"lastModifiedEpochMillis\":0}],\"nextStartAfter\":\"a\"}"));
    assertThat(cli.run("ls", "/models/a").out())
        .isEqualTo("       7 B  -                     /models/a\n");
    node.script("GET /api/v1/list", Reply.json(nothing));
    Cli.Run run = cli.run("ls", "/models/b");
    assertThat(run.code()).isEqualTo(66);
    assertThat(run.err()).isEqualTo("cachectl: nothing is at or below /models/b\n");
    assertThat(cli.run("ls", "/models").code()).as("an empty volume").isZero();
  }

  @Test
  void stat_shows_the_residency_and_who_did_not_answer() {
    assertThat(cli.run("stat", "/models/sd/unet.safetensors").out())
        .isEqualTo(
            """
            path      /models/sd/unet.safetensors
            size      10.0 MiB (10485760 bytes)
            identity  e:"9b2cf5"
            modified  2026-11-18T11:06:40Z
            type      application/octet-stream
            blocks    3 of 4.0 MiB
            resident  2 blocks, 8.0 MiB, 80 %

            NODE    BLOCKS     SIZE  SHARE
            gpu-01       2  8.0 MiB   80 %
            not counted: gpu-03 (no answer within 500 ms)
            """);
  }

  @Test
  void a_warmup_that_is_not_waited_for_is_only_started() {
    Cli.Run run = cli.run("warmup", "/models/sd", "/models/llm");
    assertThat(run.code()).isZero();
    assertThat(run.out()).contains("w-1").contains("waiting");
    assertThat(node.requests)
        .containsExactly("POST /api/v1/warmups {\"paths\":[\"/models/sd\",\"/models/llm\"]}");
  }

  @Test
  void a_warmup_that_is_waited_for_also_waits_for_its_turn() {
    String complete =
        node.example("GET /api/v1/warmups/w-1").replace("\"fetching\"", "\"complete\"");
    Reply busy = Reply.error(503, "busy");
    node.script("POST /api/v1/warmups", busy, busy, busy, Reply.json(complete));
    assertThat(cli.run("warmup", "/models/sd").code()).isEqualTo(75);
    assertThat(cli.run("warmup", "/models/sd", "--wait").code()).isZero();
  }

  @Test
  void a_dry_run_is_followed_and_says_whether_the_rest_fits() {
    String running = node.example("GET /api/v1/warmups/w-1");
    node.script(
        "GET /api/v1/warmups/w-1",
        Reply.json(running),
        Reply.json(running.replace("\"fetching\"", "\"fits\"")));
    Cli.Run run = cli.run("warmup", "/models/sd", "--dry-run", "--exclude", "*.bin");
    assertThat(run.out()).startsWith("fits: 4 of 10 objects, 160.0 MiB of 400.0 MiB resident");
    assertThat(run.code()).isZero();
    assertThat(node.requests.getFirst())
        .isEqualTo(
            "POST /api/v1/warmups"
                + " {\"paths\":[\"/models/sd\"],\"exclude\":[\"*.bin\"],\"dryRun\":true}");
  }

  @ParameterizedTest
  @CsvSource({"verified, 0", "different, 1", "incomplete, 3", "no_checksum, 6"})
  void a_verification_is_followed_and_ends_with_what_it_found(String state, int status) {
    String running = node.example("GET /api/v1/warmups/w-1");
    node.script(
        "GET /api/v1/warmups/w-1",
        Reply.json(running),
        Reply.json(running.replace("\"fetching\"", "\"" + state + "\"")));
    assertThat(cli.run("verify", "/models/sd").code()).isEqualTo(status);
    assertThat(node.requests.getFirst())
        .isEqualTo("POST /api/v1/warmups {\"paths\":[\"/models/sd\"],\"verify\":true}");
  }

  private Cli.Run waitFor(String finalState, String... more) {
    return waitFrom(node.example("GET /api/v1/warmups/w-1"), finalState, more);
  }

  private Cli.Run waitFrom(String running, String finalState, String... more) {
    node.script(
        "GET /api/v1/warmups/w-1",
        Reply.json(running),
        Reply.json(running),
        Reply.json(running.replace("\"fetching\"", "\"" + finalState + "\"")));
    String[] arguments = new String[more.length + 3];
    arguments[0] = "warmup";
    arguments[1] = "/models/sd";
    arguments[2] = "--wait";
    System.arraycopy(more, 0, arguments, 3, more.length);
    return cli.run(arguments);
  }

  @Test
  void a_warmup_that_is_waited_for_ends_as_it_ended() {
    assertThat(waitFor("complete").code()).isEqualTo(0);
    assertThat(waitFor("incomplete").code()).isEqualTo(3);
    assertThat(waitFor("cancelled").code()).isEqualTo(3);
    assertThat(waitFor("does_not_fit").code()).isEqualTo(4);
  }

  @Test
  void the_end_of_another_warmup_that_has_taken_the_name_is_no_success() {
    String running = node.example("GET /api/v1/warmups/w-1");
    Cli.Run run = waitFrom(running.replace("/models/sd", "/models/other"), "complete");
    assertThat(run.code()).isEqualTo(3);
    assertThat(run.err()).contains("a warm-up of other files has taken the name w-1");
    String same = running.replace("\"/models/sd\"", "\"/models/sd/\"");
    assertThat(same).isNotEqualTo(running);
    assertThat(waitFrom(same, "complete").code()).isZero();
  }

  @Test
  void a_typo_in_a_path_is_not_found() {
    Cli.Run run = waitFrom(node.example("GET /api/v1/warmups/w-1"), "not_found");
    assertThat(run.code()).isEqualTo(66);
    assertThat(run.out()).isEmpty();
    assertThat(run.err()).contains("/models/sd/vae.safetensors: ");
  }

  @Test
  void a_script_asks_for_the_end_and_polls_a_node_that_cannot_wait() {
    String running = node.example("GET /api/v1/warmups/w-1");
    node.script(
        "GET /api/v1/warmups/w-1",
        Reply.error(400, "bad_input"),
        Reply.json(running.replace("\"fetching\"", "\"complete\"")));

    assertThat(cli.run("warmup", "/models/sd", "--wait").code()).isZero();
    assertThat(node.requests).filteredOn(one -> one.contains("waitMillis=")).hasSize(1);
  }

  @Test
  void who_waits_is_not_told_the_end_by_a_node_that_restarts() {
    String running = node.example("GET /api/v1/warmups/w-1");
    node.script(
        "GET /api/v1/warmups/w-1",
        Reply.json(running),
        Reply.error(504, "unavailable"),
        Reply.json(running.replace("\"state\": \"fetching\"", "\"state\": \"complete\"")));
    assertThat(cli.run("warmup", "/models/sd", "--wait").code()).isZero();

    node.script("GET /api/v1/warmups/w-1", Reply.error(504, "unavailable"));
    assertThat(cli.run("warmup", "/models/sd", "--wait").code()).isEqualTo(69);
    node.script("GET /api/v1/warmups/w-1", Reply.error(404, "not_found"));
    assertThat(cli.run("warmup", "/models/sd", "--wait").code()).isEqualTo(66);
  }

  @Test
  void a_timeout_is_for_the_end_where_that_is_waited_for() {
    assertThat(waitFor("complete", "--timeout", "15m").code()).isZero();
    assertThat(waitFor("complete", "--timeout", "0s").code()).isEqualTo(3);
    assertThat(cli.run("warmup", "/models/sd", "--timeout", "15m").code()).isEqualTo(64);
  }

  @Test
  void without_a_terminal_progress_is_lines_and_the_end_is_on_standard_output() {
    Cli.Run run = waitFor("incomplete");
    assertThat(cli.pauses).isEqualTo(3);
    assertThat(run.err())
        .isEqualTo(
            """
            waiting 0 %, 0 B of 0 B so far, 0 B/s
            fetching 40 %, 160.0 MiB of 400.0 MiB, 30.0 MiB/s, 8 s left, 1 failed
            """);
    assertThat(run.out())
        .isEqualTo(
            """
            incomplete: 4 of 10 objects, 160.0 MiB of 400.0 MiB resident, 120.0 MiB fetched in 4 s
              /models/sd/vae.safetensors: the bucket refuses our credentials (403)
            """);
  }

  @Test
  void on_a_terminal_progress_is_a_bar_that_is_cleared() {
    cli.isTerminal = true;
    Cli.Run run = waitFor("complete");
    assertThat(run.err())
        .contains("\r[########............] fetching 40 %, 160.0 MiB of 400.0 MiB")
        .endsWith("\r");
    assertThat(run.out()).startsWith("complete: ");
  }

  @Test
  void as_json_each_new_state_is_one_document() throws CommandFailure {
    Cli.Run run = waitFor("complete", "-o", "json");
    assertThat(run.err()).isEmpty();
    List<String> documents = run.out().lines().toList();
    assertThat(documents).hasSize(3);
    assertThat(documents.getLast()).contains("\"complete\"");
  }

  @Test
  void everything_that_a_warm_set_may_wish_is_sent() throws Exception {
    Path list = directory.resolve("list.txt");
    Files.writeString(list, "# what the fleet needs\n\n/models/llm/a \n");
    Cli.Run run =
        cli.run(
            "warmup",
            "/models/sd",
            "--name",
            "sd",
            "--keep",
            "--replicas",
            "2",
            "--pin",
            "--ttl",
            "7d",
            "--freshness",
            "24h",
            "--priority",
            "high",
            "--rate",
            "5GB/s",
            "--max-origin-requests",
            "64",
            "--include",
            "*.safetensors",
            "--exclude",
            "*.bin",
            "--schedule",
            "0 3 * * *",
            "--from-file",
            list.toString());
    assertThat(run.code()).as(run.err()).isZero();
    assertThat(node.requests.getFirst())
        .isEqualTo(
            "POST /api/v1/warmups {\"paths\":[\"/models/sd\",\"/models/llm/a\"],\"name\":\"sd\","
                + "\"include\":[\"*.safetensors\"],\"exclude\":[\"*.bin\"],\"replicas\":2,"
                + "\"pin\":true,\"keep\":true,\"schedule\":\"0 3 * * *\",\"ttlSeconds\":604800,"
                + "\"freshness\":\"24h\","
                + "\"priority\":\"high\",\"bytesPerSecond\":5000000000,\"maxOriginRequests\":64}");
  }

  @Test
  void a_warmup_by_the_last_known_names_warns() {
    assertThat(waitFor("complete").err()).doesNotContain("warning");
    String stale =
        node.example("GET /api/v1/warmups/w-1")
            .replace("\"hasStaleNames\": false", "\"hasStaleNames\": true");
    assertThat(waitFrom(stale, "complete").err()).contains("a new upload is not counted");
    String linked = node.example("GET /api/v1/warmups/w-1").replace("\"links\": 0", "\"links\": 2");
    assertThat(waitFrom(linked, "complete").err()).contains("symbolic links were not followed");
  }

  @Test
  void warmups_are_listed_shown_and_changed() {
    String one =
        node.example("GET /api/v1/warmups/w-1")
            .replaceFirst("(\"freshness\": ?\")", "$1immutable")
            .replaceFirst("(\"schedule\": ?\")[^\"]*", "$1@daily")
            .replaceFirst("(\"pin\": ?)\\w+", "$1true")
            .replaceFirst("(\"keep\": ?)\\w+", "$1false");
    node.script("GET /api/v1/warmups", Reply.json("{\"warmups\":[" + one + "]}"));
    node.script("GET /api/v1/warmups/w-1/history", Reply.json("{\"runs\":[" + one + "]}"));
    assertThat(cli.run("warmup", "list").out())
        .contains("CHECKED", "OPTIONS", "pin schedule immutable")
        .containsPattern("w-1   gpu-01  fetching .* ago");
    assertThat(cli.run("warmup", "show", "w-1").out()).contains("vae.safetensors: the bucket");
    for (String action : List.of("pause", "resume", "cancel")) {
      node.script("POST /api/v1/warmups/w-1/" + action, Reply.json(one));
      assertThat(cli.run("warmup", action, "w-1").out()).contains("w-1   gpu-01  fetching");
    }
    node.script("DELETE /api/v1/warmups/w-1", Reply.json(one));
    assertThat(cli.run("warmup", "remove", "w-1").out()).isEqualTo("w-1 is forgotten\n");
  }

  @Test
  void a_wrong_time_is_named_as_it_was_written() {
    assertThat(cli.run("status", "--timeout", "30m").err()).contains("30m", "from 1ms to 5m");
    assertThat(cli.run("status", "--timeout", "5").err())
        .contains("'--timeout': '5' is not a duration")
        .doesNotContain("Exception");
    assertThat(cli.run("bench", "/mnt/models", "--time", "0s").code()).isEqualTo(64);
    assertThat(cli.run("gate", "/models/sd", "--timeout", "999999d").err())
        .contains("'--timeout': '999999d' is more than 99999d");
  }

  @Test
  void mirror_status_shows_the_lag_and_what_went_wrong() {
    Cli.Run run = cli.run("mirror", "status");
    assertThat(run.code()).isZero();
    assertThat(run.out())
        .contains(
            "/models  s3://acme-models/prod/  source fails  gpu-01   12  48.0 MiB  5 min 40 s")
        .contains("own answers, source left alone")
        .contains("sd/vae.safetensors: overwritten while it was read");
    assertThat(cli.run("mirror", "status", "/models", "--output", "json").out())
        .contains("\"rateBytesPerSecond\"");
    assertThat(cli.run("mirror", "status", "other").code()).isEqualTo(66);
  }

  @Test
  void mirror_status_of_a_volume_gives_a_script_no_other_mirror() {
    node.script(
        "GET /api/v1/mirrors",
        Reply.json("{\"mirrors\": [{\"volume\":\"data\"}, {\"volume\":\"models\"}]}"));
    assertThat(cli.run("mirror", "status", "models", "-o", "json").out())
        .isEqualTo("{\"mirrors\":[{\"volume\":\"models\"}]}\n");
  }

  @Test
  void a_mirror_of_an_older_node_shows_its_state() {
    String mirrors = "GET /api/v1/mirrors";
    node.script(mirrors, Reply.json(node.example(mirrors).replace("verdict", "other")));
    assertThat(cli.run("mirror", "status").out()).contains("  copying  gpu-01");
  }

  @Test
  void the_doctor_shortens_lists_of_nodes_and_exits_by_the_worst_finding() {
    assertThat(cli.run("doctor").out())
        .startsWith("failure: gpu-01, gpu-02, gpu-03 and 1 more -> gpu-05: block port at")
        .contains("\n  do: Check that");
    String example = node.example("POST /api/v1/doctor");
    List<String> severities = List.of("note", "warning", "failure");
    for (String severity : severities) {
      node.script("POST /api/v1/doctor", Reply.json(example.replace("failure", severity)));
      assertThat(cli.run("doctor", "-o", "json").code()).isEqualTo(severities.indexOf(severity));
    }
  }

  private static String kept(int done, String next) {
    return """
    {"path": "/models/sd", "objects": 3, "absentBlocks": 0,
     "nodes": [{"node": "gpu-01", "done": %d, "doneBytes": 4194304, "absent": 0, "refused": 0, "reason": ""}],
     "unanswered": [], "nextStartAfter": "%s"}
    """
        .formatted(done, next);
  }

  @Test
  void evict_says_what_is_pinned_and_who_did_not_answer() {
    Cli.Run run = cli.run("evict", "/models/sd");
    assertThat(lastRequest()).isEqualTo("POST /api/v1/blocks/evict {\"path\":\"/models/sd\"}");
    assertThat(run.out())
        .isEqualTo(
            """
            /models/sd: evicted 11 blocks, 44.0 MiB, of 3 objects
            refused by gpu-02: 1 blocks: it is pinned
            without gpu-03: away
            """);
    assertThat(run.code()).isEqualTo(4);
  }

  @Test
  void evict_goes_on_page_by_page_and_sums_up() {
    node.script(
        "POST /api/v1/blocks/evict", Reply.json(kept(1, "/models/sd/b")), Reply.json(kept(2, "")));
    Cli.Run run = cli.run("evict", "/models/sd");
    assertThat(run.out()).isEqualTo("/models/sd: evicted 3 blocks, 8.0 MiB, of 6 objects\n");
    assertThat(run.code()).isEqualTo(0);
    assertThat(lastRequest()).contains("\"startAfter\":\"/models/sd/b\"");
  }

  @Test
  void evict_counts_the_refused_blocks_of_all_pages() {
    String pinned = kept(0, "%s").replace("\"refused\": 0", "\"refused\": 3");
    node.script(
        "POST /api/v1/blocks/evict",
        Reply.json(pinned.formatted("/models/sd/b")),
        Reply.json(pinned.formatted("")));
    assertThat(cli.run("evict", "/models/sd").out()).contains("refused by gpu-01: 6 blocks");
  }

  @Test
  void purge_asks_first_and_says_who_had_what() {
    String purge = "POST /api/v1/blocks/purge";
    node.script(purge, Reply.json(kept(1, "/models/sd/b")), Reply.json(kept(1, "")));
    assertThat(cli.run("purge", "/models/sd").code()).as("nobody is there").isEqualTo(64);
    cli.typed = "\n";
    Cli.Run run = cli.run("purge", "/models/sd", "/models/llm");
    assertThat(run.code()).isEqualTo(3);
    assertThat(run.err())
        .startsWith(
            "All nodes would forget everything below /models/sd, /models/llm, pinned or not.")
        .contains("cachectl evict", "Purge? [y/N]")
        .contains("nothing was purged");
    assertThat(node.requests).isEmpty();

    cli.typed = "yes\n";
    run = cli.run("purge", "/models/sd", "/models/llm");
    assertThat(run.code()).as(run.err()).isZero();
    assertThat(run.out())
        .isEqualTo(
            """
            /models/sd /models/llm: purged 3 blocks, 12.0 MiB, of 9 objects
              gpu-01: 3 blocks, 12.0 MiB
            """);
    assertThat(node.requests)
        .containsExactly(
            purge + " {\"path\":\"/models/sd\"}",
            purge + " {\"path\":\"/models/sd\",\"startAfter\":\"/models/sd/b\"}",
            purge + " {\"path\":\"/models/llm\"}");

    cli.typed = null;
    String unanswered = "\"unanswered\": [{\"node\": \"gpu-03\", \"reason\": \"not alive\"}]";
    node.script(purge, Reply.json(kept(1, "").replace("\"unanswered\": []", unanswered)));
    run = cli.run("purge", "/models/sd", "--yes");
    assertThat(run.code()).isEqualTo(3);
    assertThat(run.out()).contains("without gpu-03: not alive");
  }

  @Test
  void unpin_of_everything_needs_no_objects() {
    node.script("POST /api/v1/blocks/unpin", Reply.json(kept(7, "").replace("3,", "0,")));
    Cli.Run run = cli.run("unpin", "/");
    assertThat(run.out()).startsWith("/: unpinned 7 blocks");
    assertThat(run.code()).isEqualTo(0);
  }

  @Test
  void evict_of_nothing_says_so() {
    node.script("POST /api/v1/blocks/evict", Reply.json(kept(0, "").replace("3,", "0,")));
    assertThat(cli.run("evict", "/models/sd").code()).isEqualTo(66);
  }
}
