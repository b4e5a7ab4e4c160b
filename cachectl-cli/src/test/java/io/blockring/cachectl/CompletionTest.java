package io.blockring.cachectl;

import static org.assertj.core.api.Assertions.assertThat;

import io.blockring.cachectl.admin.Json;
import java.io.BufferedReader;
import java.io.IOException;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
class CompletionTest {
  private final Cli cli = new Cli();
  private FakeNode node;

  @TempDir Path directory;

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

  /** The lines of the answer; bash replaces what follows the last space, equals sign or quote. */
  private List<String> tab(String line) {
    cli.variables.put("CACHECTL_LINE", "cachectl " + line);
    cli.variables.put("CACHECTL_WORD", line.replaceFirst(".*[ =\"]", ""));
    Cli.Run run = cli.run("__complete", "bash");
    assertThat(run.err()).isEmpty();
    return run.out().lines().dropWhile("words"::equals).toList();
  }

  private List<String> patientTab(String line) {
    return tab("--timeout 1m " + line);
  }

  private void list(List<String> paths, String next) {
    var entries = paths.stream().map(path -> Map.of("path", path)).toList();
    node.script(
        "GET /api/v1/list",
        FakeNode.Reply.json(Json.object("entries", entries, "nextStartAfter", next)));
  }

  @Test
  void knows_commands_options_and_their_values_without_the_cluster() {
    assertThat(tab("mo")).containsExactly("mount");
    assertThat(tab("node ma")).containsExactly("maintenance");
    assertThat(tab("node drain x --fo")).containsExactly("--force");
    assertThat(tab("status --output=j")).containsExactly("json");
    assertThat(tab("apply -f ")).containsExactly("files");
    assertThat(node.requests).isEmpty();
  }

  @Test
  void knows_nodes_volumes_and_contexts() {
    assertThat(patientTab("node drain --rate 1GB/s --wait g")).contains("gpu-01");
    assertThat(patientTab("ls /mod")).containsExactly("/models/");
    cli.run("context", "set", "prod", "127.0.0.1:1");
    assertThat(patientTab("context use ")).containsExactly("prod");
    assertThat(patientTab("status --context p")).containsExactly("prod");
    assertThat(patientTab("--context prod node drain ")).as("its cluster is away").isEmpty();
  }

  @Test
  void gives_up_on_a_node_that_never_answers() throws IOException {
    try (ServerSocket silent = new ServerSocket(0)) {
      assertThat(tab("--address 127.0.0.1:" + silent.getLocalPort() + " ls /")).isEmpty();
    }
  }

  @Test
  void reads_the_options_of_a_mount_from_its_help() throws IOException {
    Path launcher =
        Files.writeString(
            directory.resolve("launcher"), "#!/bin/sh\ncat ../docs/reference/cachectl-mount.md\n");
    assertThat(launcher.toFile().setExecutable(true)).isTrue();
    cli.variables.put("CACHECTL_LAUNCHER", launcher.toString());
    assertThat(tab("mount --file")).contains("--file-cache-dir", "--file-cache-size");
    assertThat(tab("mount --allow-other --uid 7 /models ")).containsExactly("files");
  }

  @Test
  void bash_reads_hostile_names_as_themselves() throws Exception {
    List<String> names =
        List.of("/m/$(echo x)", "/m/`echo x`", "/m/a b;echo x", "/m/'\"\\!", "/m/{a,b}*&|<#");
    list(names, "");
    String line = "printf '%s\\n' " + String.join(" ", patientTab("cat /m/"));
    try (BufferedReader out =
        new ProcessBuilder("bash", "-c", line).start().inputReader(StandardCharsets.UTF_8)) {
      assertThat(out.lines()).containsExactlyInAnyOrderElementsOf(names);
    }
    assertThat(patientTab("cat \"/m/")).containsExactly("/m/a b;echo x", "/m/{a,b}*&|<#");
  }

  @Test
  void leaves_out_names_with_control_characters() {
    list(List.of("/m/a\nreboot", "/m/\033[2J", "/m/ok"), "");
    assertThat(patientTab("cat /m/")).containsExactly("/m/ok");
  }

  @Test
  void a_first_page_does_not_lengthen_the_word() {
    list(List.of("/m/a1", "/m/a2"), "a2");
    assertThat(patientTab("cat /m/")).containsExactly("/m/", "/m/a1", "/m/a2");
  }

  @Test
  void prints_a_script_for_each_shell() {
    assertThat(cli.run("completion", "bash").out()).contains("complete -F _cachectl cachectl");
    assertThat(cli.run("completion", "zsh").out()).startsWith("#compdef cachectl");
  }
}
