package io.blockring.demo;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;

/** What must hold of the files in docker/ whether or not there is a Docker to run them. */
class DockerFilesTest {
  private static final Path REPOSITORY = Path.of("..");
  private static final Path DOCKER = REPOSITORY.resolve("docker");

  @Test
  void every_module_reaches_the_build() throws Exception {
    String ignore = Files.readString(REPOSITORY.resolve(".dockerignore"));
    Matcher module =
        Pattern.compile("<module>(.*)</module>")
            .matcher(Files.readString(REPOSITORY.resolve("pom.xml")));
    while (module.find()) {
      assertThat(ignore.lines()).as(".dockerignore").contains("!" + module.group(1));
    }
  }

  @Test
  void the_image_runs_as_a_user_of_its_own_and_its_scripts_are_there() throws Exception {
    String dockerfile = Files.readString(DOCKER.resolve("Dockerfile"));
    List<String> stages =
        Pattern.compile("(?m)^FROM .*$")
            .matcher(dockerfile)
            .results()
            .map(MatchResult::group)
            .toList();
    assertThat(stages)
        .isNotEmpty()
        .allMatch(stage -> stage.matches("FROM (scratch |.*:[0-9]+\\.[0-9._]+-).*"));
    assertThat(stages.getLast()).as("the default target").endsWith(" AS node");
    assertThat(dockerfile.substring(dockerfile.indexOf(stages.getLast())).lines())
        .contains(
            "USER 10001:10001",
            "STOPSIGNAL SIGTERM",
            "ENTRYPOINT [\"/opt/blockring/bin/cachectl\"]");
    assertThat(REPOSITORY.resolve("packaging/bin/cachectl")).isExecutable();
    assertThat(REPOSITORY.resolve("packaging/bin/healthcheck")).isExecutable();
  }

  @Test
  void nodes_start_with_the_same_flags_everywhere() throws Exception {
    Matcher flags =
        Pattern.compile("<blockring.jvm.flags>(.*)</blockring.jvm.flags>")
            .matcher(Files.readString(REPOSITORY.resolve("pom.xml")));
    assertThat(flags.find()).isTrue();
    assertThat(Files.readString(REPOSITORY.resolve("packaging/bin/cachectl")))
        .contains(flags.group(1));
  }

  @Test
  void compose_publishes_on_loopback_only_and_pins_every_image() throws Exception {
    Map<String, Map<String, Map<String, Object>>> compose =
        new Yaml(new SafeConstructor(new LoaderOptions()))
            .load(Files.readString(DOCKER.resolve("compose.yaml")));
    Map<String, Map<String, Object>> services = compose.getOrDefault("services", Map.of());
    assertThat(services).hasSize(7);
    for (Map<String, Object> service : services.values()) {
      assertThat(texts(service.get("ports"))).allMatch(port -> port.startsWith("127.0.0.1:"));
      assertThat(service.get("image")).asString().matches(".+:(v?[0-9][0-9.]*|local)");
      assertThat(services.keySet()).containsAll(texts(service.get("depends_on")));
      for (String volume : texts(service.get("volumes"))) {
        String source = volume.split(":", -1)[0];
        assertThat(!source.startsWith(".") || Files.exists(DOCKER.resolve(source)))
            .as(volume)
            .isTrue();
      }
    }
  }

  /** Returns the texts of a list, or the keys of a section. */
  private static List<String> texts(@Nullable Object value) {
    return switch (value) {
      case null -> List.of();
      case Map<?, ?> section -> section.keySet().stream().map(String::valueOf).toList();
      case List<?> items -> items.stream().map(String::valueOf).toList();
      default -> List.of(value.toString());
    };
  }
}
