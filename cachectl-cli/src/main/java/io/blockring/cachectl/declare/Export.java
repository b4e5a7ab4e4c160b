package io.blockring.cachectl.declare;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.declare.Declared.Kind;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** Writes what a cluster has as documents that would change nothing. */
public final class Export {
  /** The owner of everything that was not declared by a document. */
  private static final String NOBODY = "by-hand";

  private Export() {}

  /** Returns the owner of an object in the answer of {@code GET /api/v1/declared}. */
  public static String ownerOf(Json object) throws CommandFailure {
    return object.text("owner").isEmpty() ? NOBODY : object.text("owner");
  }

  /** Returns a document for each owner, sorted. Without objects, it is that of the asked owner. */
  public static String yaml(List<Json> objects, String asked) throws CommandFailure {
    Map<String, Map<String, Object>> documents = new TreeMap<>();
    for (Json object : objects) {
      String owner = ownerOf(object);
      for (Kind kind : Kind.values()) {
        if (kind.label.equals(object.text("kind")) && !object.text("state").equals("missing")) {
          Map<String, Object> things =
              below(documents.computeIfAbsent(owner, o -> new TreeMap<>()), kind.section);
          things.put(object.text("name"), tree(object.object("settings")));
        }
      }
    }
    if (documents.isEmpty()) {
      documents.put(asked.isEmpty() ? NOBODY : asked, new TreeMap<>());
    }
    DumperOptions block = new DumperOptions();
    block.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
    documents.forEach((owner, document) -> document.put("owner", owner)); // It sorts first.
    return new Yaml(block).dumpAll(documents.values().iterator());
  }

  private static Map<String, Object> tree(Json settings) throws CommandFailure {
    Map<String, Object> tree = new TreeMap<>();
    for (String key : settings.names()) {
      Map<String, Object> at = tree;
      String[] parts = key.split("\\.", -1);
      for (int i = 0; i < parts.length - 1; i++) {
        at = below(at, parts[i]);
      }
      String text = settings.text(key);
      at.put(parts[parts.length - 1], text.contains("\n") ? text.lines().toList() : text);
    }
    return tree;
  }

  @SuppressWarnings("unchecked") // Only maps are stored under the names of sections.
  private static Map<String, Object> below(Map<String, Object> tree, String name) {
    return (Map<String, Object>) tree.computeIfAbsent(name, n -> new TreeMap<String, Object>());
  }
}
