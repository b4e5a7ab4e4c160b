package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.units.ByteSize;
import io.blockring.client.units.Durations;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

class SettingsReferenceTest {
  private static final Path PAGE = Path.of("../docs/reference/settings.md");

  private static final Pattern KEY =
      Pattern.compile("( *)(\\w+):(?:.*# (?:at least )?(\\w+)(?: to (\\w+))?)?.*");

  @Test
  void committed_page_is_what_the_file_says() throws Exception {
    if (Boolean.getBoolean("blockring.pages.write")) {
      Files.writeString(PAGE, SettingsReference.page());
    }
    assertThat(Files.readString(PAGE))
        .as("run the cache-node tests with -Dblockring.pages.write=true and commit the page")
        .isEqualTo(SettingsReference.page());
  }

  /** Each key of the page that takes a value counts once. Version 0.3.0 had 114. */
  @Test
  void there_are_at_most_90_settings() {
    Set<Object> seen = Collections.newSetFromMap(new IdentityHashMap<>());
    assertThat(count(new Yaml().load(Settings.yaml()), seen))
        .as("a new setting must take the place of another")
        .isBetween(80, 90);
  }

  private static int count(@Nullable Object value, Set<Object> seen) {
    if (value instanceof List<?> list && !list.isEmpty()) {
      return count(list.getFirst(), seen);
    }
    if (value instanceof Map<?, ?> section) {
      return seen.add(section)
          ? section.values().stream().mapToInt(one -> count(one, seen)).sum()
          : 0;
    }
    return 1;
  }

  @Test
  void limits_in_the_comments_are_those_of_the_records() throws Exception {
    List<String> key = new ArrayList<>();
    int limits = 0;
    for (String line : Settings.yaml().lines().toList()) {
      Matcher matcher = KEY.matcher(line);
      if (matcher.matches()) {
        int depth = matcher.group(1).length() / 2;
        key.subList(Math.min(depth, key.size()), key.size()).clear();
        key.add(matcher.group(2).equals("NAME") ? "any" : matcher.group(2));
        if (matcher.group(3) != null && !key.getFirst().equals("warmSets")) {
          requireLimit(String.join(".", key), matcher.group(3), -1);
          limits++;
        }
        if (matcher.group(4) != null && !key.getFirst().equals("warmSets")) {
          requireLimit(String.join(".", key), matcher.group(4), 1);
        }
      }
    }
    assertThat(limits).isGreaterThan(15);
  }

  private static void requireLimit(String key, String limit, int beyond) throws Exception {
    read(key, limit);
    SettingsException refused =
        catchThrowableOfType(SettingsException.class, () -> read(key, moved(limit, beyond)));
    assertThat(refused).as("%s beyond %s", key, limit).isNotNull();
    assertThat(refused.problems()).singleElement().asString().contains(key + ": ");
  }

  private static void read(String key, String value) throws SettingsException {
    Settings.read(
        List.of("--volumes.any.origin.url=s3://bb", "--" + key + "=" + value), Map.of(), _ -> {});
  }

  private static String moved(String limit, int by) {
    return limit.matches("\\d+(ms|s|m)")
        ? Durations.parse(limit).toMillis() + by + "ms"
        : Long.toString(ByteSize.parse(limit).bytes() + by);
  }
}
