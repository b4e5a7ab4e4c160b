package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.FakeNode.Reply;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What the commands about imports and listings ask, show and end with. */
@Timeout(120)
class ListingCommandsTest {
  private static final String IMPORT = "GET /api/v1/imports/i-1";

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

  private Reply ended(String state, String... replacements) {
    String json = node.example(IMPORT).replace("\"listing\"", "\"" + state + "\"");
    for (int i = 0; i < replacements.length; i += 2) {
      assertThat(json).contains(replacements[i]);
      json = json.replace(replacements[i], replacements[i + 1]);
    }
    return Reply.json(json);
  }

  @Test
  void import_follows_to_the_end_and_says_what_changed() {
    node.script(IMPORT, Reply.json(node.example(IMPORT)), ended("done"));
    Cli.Run run = cli.run("import", "/models");
    assertThat(node.requests.getFirst()).isEqualTo("POST /api/v1/imports {\"path\":\"/models\"}");
    assertThat(run.out())
        .isEqualTo(
            "/models/: done: 120000 objects, 1.0 TiB; 2000 new, 3 changed, 1 deleted, in 4 s\n");
    assertThat(run.err()).startsWith("listed 0, 0 keys/s");
    assertThat(run.code()).isZero();
  }

  @Test
  void import_says_when_nothing_changed_and_when_the_bucket_broke_off() {
    node.script(
        IMPORT,
        ended(
            "done",
            "\"added\": 2000, \"changed\": 3, \"deleted\": 1",
            "\"added\": 0, \"changed\": 0, \"deleted\": 0"),
        ended("failed", "\"reason\": \"\"", "\"reason\": \"the page after 'sd/': 500\""));
    Cli.Run same = cli.run("import", "/models");
    assertThat(same.code()).isZero();
    assertThat(same.out()).startsWith("/models/: nothing changed: ");
    Cli.Run broken = cli.run("import", "/models");
    assertThat(broken.code()).isEqualTo(69);
    assertThat(broken.err()).contains("cachectl: the page after 'sd/': 500");
  }

  @Test
  void du_adds_up_the_parts_of_a_bucket() {
    String part =
        """
        {"path": "/models/sd/", "objects": 2, "sizeBytes": 3072, "nextStartAfter": "%s",
         "asOfEpochMillis": 0, "directories": [{"path": "/models/sd/a/", "objects": 1, "sizeBytes": 1024}]}
        """;
    node.script(
        "GET /api/v1/usage", Reply.json(part.formatted("sd/a/1")), Reply.json(part.formatted("")));
    Cli.Run run = cli.run("du", "/models/sd", "--depth", "1", "--from", "bucket");
    assertThat(run.out())
        .isEqualTo("2.0 KiB  2 objects  /models/sd/a/\n6.0 KiB  4 objects  /models/sd/\n");
    assertThat(run.err()).isEmpty();
    assertThat(node.requests)
        .containsExactly(
            "GET /api/v1/usage?path=%2Fmodels%2Fsd%2F&depth=1&from=bucket",
            "GET /api/v1/usage?path=%2Fmodels%2Fsd%2F&depth=1&from=bucket&start-after=sd%2Fa%2F1");
  }

  @Test
  void ls_prints_each_entry_of_a_large_page_as_it_came_and_says_how_old_it_is() {
    String entry =
        "{\"path\":\"/m/ä}\",\"isPrefix\":false,\"sizeBytes\":1,\"lastModifiedEpochMillis\":0}";
    String page = "{\"entries\":[%s],\"nextStartAfter\":\"\",\"asOfEpochMillis\":1794996400000}";
    node.script("GET /api/v1/list", Reply.json(page.formatted((entry + ",").repeat(999) + entry)));
    Cli.Run run = cli.run("ls", "/m", "-o", "json");
    assertThat(run.out()).isEqualTo((entry + "\n").repeat(1000));
    assertThat(run.err()).isEqualTo("as of 2026-11-18T10:06:40Z; --from bucket asks the bucket\n");
  }
}
