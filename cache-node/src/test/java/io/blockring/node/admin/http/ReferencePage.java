package io.blockring.node.admin.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** {@code docs/reference/admin-api.md}: its endpoints and their examples. */
public final class ReferencePage {
  private static final Pattern HEADING = Pattern.compile("^### `([A-Z]+ /[^`]*)`$");
  private static final Pattern FENCE = Pattern.compile("^```(json[ a-z]*)$");

  /**
   * @param request empty when the page shows none, so the other
   */
  record Example(String request, String answer) {}

  private static final Example NONE = new Example("", "");

  final String text;
  final Map<String, Example> endpoints = new LinkedHashMap<>();

  ReferencePage() throws IOException {
    text = Files.readString(Path.of("../docs/reference/admin-api.md"));
    String endpoint = "";
    StringBuilder block = null;
    boolean isRequest = false;
    for (String line : text.lines().toList()) {
      Matcher heading = HEADING.matcher(line);
      Matcher fence = FENCE.matcher(line);
      if (heading.matches()) {
        endpoint = heading.group(1);
        endpoints.put(endpoint, NONE);
      } else if (fence.matches()) {
        block = new StringBuilder();
        isRequest = fence.group(1).equals("json request");
      } else if (line.equals("```") && block != null) {
        if (endpoints.containsKey(endpoint)) {
          Example before = endpoints.get(endpoint);
          String now = block.toString();
          endpoints.put(
              endpoint,
              isRequest ? new Example(now, before.answer) : new Example(before.request, now));
        }
        block = null;
      } else if (block != null) {
        block.append(line).append('\n');
      }
    }
  }

  /**
   * The example request of each endpoint, such as {@code GET /healthz}; empty where it has no body.
   */
  public static Map<String, String> requests() throws IOException {
    Map<String, String> requests = new LinkedHashMap<>();
    new ReferencePage().endpoints.forEach((name, example) -> requests.put(name, example.request));
    return requests;
  }

  /** The same for what a handler returns. */
  public static void assertLike(String endpoint, Object answer) throws IOException {
    assertLike(endpoint, new ObjectMapper().readTree(AdminExchange.encoded(answer)));
  }

  /** Checks that an answer has the fields that the page shows for its endpoint, in their types. */
  public static void assertLike(String endpoint, JsonNode answer) throws IOException {
    String shown = new ReferencePage().endpoints.getOrDefault(endpoint, NONE).answer;
    assertLike(endpoint, new ObjectMapper().readTree(shown), answer);
  }

  private static void assertLike(String at, JsonNode shown, JsonNode answer) {
    if (shown.isNull() || answer.isNull()) {
      return;
    }
    assertThat(answer.getNodeType()).as(at).isEqualTo(shown.getNodeType());
    if (shown.isObject() && !at.endsWith(".settings")) {
      assertThat(answer.fieldNames())
          .as(at)
          .toIterable()
          .containsExactlyInAnyOrderElementsOf(names(shown));
      shown
          .properties()
          .forEach(
              field ->
                  assertLike(
                      at + "." + field.getKey(), field.getValue(), answer.get(field.getKey())));
    } else if (shown.isArray() && !shown.isEmpty() && !answer.isEmpty()) {
      assertLike(at + "[]", shown.get(0), answer.get(0));
    }
  }

  private static List<String> names(JsonNode object) {
    return object.properties().stream().map(Map.Entry::getKey).toList();
  }
}
