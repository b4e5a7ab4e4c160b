package io.blockring.node.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.blockring.client.units.ByteSize;
import io.blockring.client.units.Durations;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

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
    Settings.read(List.of("--volumes.any.origin.url=s3://bb", "--" + key + "=" + value), Map.of());
  }

  private static String moved(String limit, int by) {
    return limit.matches("\\d+(ms|s|m)")
        ? Durations.parse(limit).toMillis() + by + "ms"
        : Long.toString(ByteSize.parse(limit).bytes() + by);
  }
}
