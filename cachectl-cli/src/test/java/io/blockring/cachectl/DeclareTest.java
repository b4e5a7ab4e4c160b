package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.FakeNode.Reply;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What {@code apply}, {@code diff} and {@code export} ask, show and end with. */
@Timeout(120)
class DeclareTest {
  private static final String MODELS =
      """
      owner: platform
      volumes:
        models:
          origin: {url: s3://acme-models/prod}
          replicas: 2
      """;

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

  private Cli.Run run(String yaml, String... arguments) throws IOException {
    Path file = Files.writeString(directory.resolve("cluster.yaml"), yaml);
    String[] all = new String[arguments.length + 2];
    System.arraycopy(arguments, 0, all, 0, arguments.length);
    all[arguments.length] = "-f";
    all[arguments.length + 1] = file.toString();
    return cli.run(all);
  }

  @Test
  void apply_checks_all_and_then_changes_it() throws Exception {
    Cli.Run run = run(MODELS, "apply");
    assertThat(run.err()).isEmpty();
    assertThat(run.code()).isZero();
    assertThat(run.out())
        .isEqualTo(
            """
            KIND    NAME    OWNER     CHANGE   KEY       BEFORE  AFTER
            volume  models  platform  changed  replicas  3       2
            """);
    String body =
        "{\"owner\":\"platform\",\"settings\":{\"origin.url\":\"s3://acme-models/prod\",\"replicas\":\"2\"}}";
    assertThat(node.requests)
        .containsExactly(
            "PUT /api/v1/volumes/models?dry-run=true " + body,
            "PUT /api/v1/volumes/models " + body);
  }

  @Test
  void the_old_section_mounts_is_refused() throws Exception {
    Cli.Run run = run(MODELS + "mounts: {}", "apply");
    assertThat(run.code()).isEqualTo(64);
    assertThat(run.err()).contains("'mounts'; there is owner, volumes");
    assertThat(node.requests).isEmpty();
  }

  @Test
  void warm_sets_are_declared_beside_volumes() throws Exception {
    Cli.Run run = run("owner: a\nwarmSets: {sd: {paths: [/models/sd, '/models/a, b']}}", "diff");
    assertThat(run.out()).contains("warm_set  sd").contains("created  paths");
    assertThat(node.requests.getFirst())
        .isEqualTo(
            "PUT /api/v1/declared/warm-sets/sd?dry-run=true"
                + " {\"owner\":\"a\",\"settings\":{\"paths\":\"/models/sd\\n/models/a, b\"}}");
  }

  @Test
  void prune_removes_what_only_this_owner_declared() throws Exception {
    String others = "owner: platform\nvolumes: {sets: {origin: {url: s3://sets}}}";
    node.script("PUT /api/v1/volumes/sets", Reply.json(node.example("PUT /api/v1/volumes/models")));
    run(others, "apply");
    assertThat(node.requests).noneMatch(request -> request.startsWith("DELETE"));
    run(others.replace("platform", "team-b"), "apply", "--prune");
    assertThat(node.requests).noneMatch(request -> request.startsWith("DELETE"));
    run(others, "apply", "--prune", "--dry-run");
    assertThat(node.requests.getLast())
        .isEqualTo("DELETE /api/v1/volumes/models?owner=platform&dry-run=true");
    run(others, "apply", "--prune");
    assertThat(node.requests.getLast()).isEqualTo("DELETE /api/v1/volumes/models?owner=platform");
  }

  @Test
  void diff_ends_with_0_when_nothing_differs_and_with_1_when_something_does() throws Exception {
    assertThat(run(MODELS, "diff").code()).isEqualTo(1);
    String same = node.example("PUT /api/v1/volumes/models").replace("changed", "unchanged");
    node.script("PUT /api/v1/volumes/models", Reply.json(same));
    assertThat(run(MODELS, "diff").code()).isZero();
    assertThat(run("owner: platform", "diff").out()).contains("volume  models  platform  removed");
    assertThat(node.requests).allMatch(request -> request.matches("GET .*|.*dry-run=true.*"));
  }

  @Test
  void problems_are_told_with_their_lines_and_nothing_is_changed() throws Exception {
    node.script(
        "PUT /api/v1/volumes/models",
        Reply.of(
            400,
            """
            {"error": {"code": "invalid", "traceId": "f00d", "message":
            "no setting is called volumes.models.replicas\\nvolumes: origin is odd"}}\
            """
                .getBytes(java.nio.charset.StandardCharsets.UTF_8)));
    Cli.Run run = run(MODELS, "apply");
    assertThat(run.code()).isEqualTo(64);
    assertThat(run.err())
        .contains("nothing is changed")
        .contains("cluster.yaml:5: no setting is called volumes.models.replicas")
        .contains("cluster.yaml:4: volumes: origin is odd");
    assertThat(node.requests).hasSize(1);
  }

  @Test
  void what_another_owner_declared_is_a_conflict_and_no_mistake_in_the_file() throws Exception {
    node.script("PUT /api/v1/volumes/models", Reply.error(409, "conflict"));
    Cli.Run run = run(MODELS, "apply");
    assertThat(run.code()).isEqualTo(65);
    assertThat(run.err()).contains("nothing is changed").contains("because of 42");
  }

  @Test
  void a_volume_of_two_owners_in_one_file_is_refused_before_any_change() throws Exception {
    Cli.Run run = run(MODELS + "---\n" + MODELS.replace("platform", "team-b"), "apply");
    assertThat(run.code()).isEqualTo(64);
    assertThat(run.err()).contains(":10: models is declared by platform and by team-b");
    assertThat(run(MODELS + "---\n" + MODELS, "apply").err()).contains("has two documents");
    assertThat(node.requests).isEmpty();
  }

  @Test
  void empty_documents_are_left_out() throws Exception {
    assertThat(run("---\n# no volume\n---\n" + MODELS + "---\n", "apply").code()).isZero();
    assertThat(node.requests).hasSize(2);
  }

  @Test
  void a_file_that_says_something_else_is_refused_with_what_there_is() throws Exception {
    assertThat(run("owner: a\nvolume: {}", "apply").err())
        .contains(
            "cluster.yaml:2: nothing is declared by 'volume'; there is owner, volumes, warmSets");
    assertThat(run("volumes: {}", "diff").err()).contains("owner is not set");
    assertThat(run("owner: a\nvolumes: [x]", "diff").err()).contains(":2: volumes takes keys");
    assertThat(run("owner: a\nowner: b", "diff").err()).contains("owner is given twice");
    assertThat(run("owner: {", "diff").code()).isEqualTo(64);
    assertThat(run("", "apply").code()).isEqualTo(64);
    assertThat(cli.run("apply", "-f", directory.resolve("none").toString()).code()).isEqualTo(64);
    assertThat(node.requests).isEmpty();
  }

  @Test
  void what_is_exported_is_what_is_applied() throws Exception {
    Cli.Run exported = cli.run("export");
    assertThat(exported.out())
        .isEqualTo(
            """
            owner: platform
            volumes:
              models:
                origin:
                  url: s3://acme-models/prod
                replicas: '3'
            """);
    run(exported.out(), "diff");
    assertThat(node.requests)
        .contains(
            "PUT /api/v1/volumes/models?dry-run=true {\"owner\":\"platform\",\"settings\":"
                + "{\"origin.url\":\"s3://acme-models/prod\",\"replicas\":\"3\"}}");
  }

  @Test
  void an_export_of_nothing_can_be_applied() throws Exception {
    String exported = cli.run("export", "--owner", "team-b").out();

    assertThat(exported).isEqualTo("owner: team-b\n");
    assertThat(run(exported, "apply").err()).isEmpty();
    assertThat(cli.run("export", "--owner", "team-b", "-o", "json").out())
        .isEqualTo("{\"objects\":[]}\n");
  }
}
