package io.blockring.node.config;

import io.blockring.wire.v1.DeclaredObject.Difference;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A volume that is declared for the whole cluster. Its keys are those of {@code volumes.NAME} in a
 * node's settings, but for credentials: those stay with the nodes.
 */
public final class DeclaredVolume {
  private static final String NODES_OWN = "(?s).+\\.credentials\\.(?!entry$|anonymous$).*";

  /** A document with this volume only. */
  private record Document(Map<String, VolumeSettings> volumes) {
    @SuppressWarnings("UnusedMethod") // The binder of settings calls it.
    Document {
      volumes.keySet().forEach(VolumeSettings::checkName);
    }
  }

  private DeclaredVolume() {}

  /**
   * Reads what was declared.
   *
   * @param texts by keys such as {@code origin.url}
   * @throws SettingsException naming every mistake, in the words for a node's settings
   */
  public static VolumeSettings read(String name, Map<String, String> texts)
      throws SettingsException {
    Map<String, String> ours = new TreeMap<>(texts);
    ours.keySet().removeIf(key -> key.matches(NODES_OWN));
    List<String> problems = new ArrayList<>();
    for (String key : new TreeSet<>(texts.keySet())) {
      if (!ours.containsKey(key)) {
        problems.add(
            "volumes.%s.%s stays with the nodes: name an entry of their section credentials by %s.entry"
                .formatted(name, key, key.substring(0, key.lastIndexOf('.'))));
      }
    }
    return Objects.requireNonNull(
        Settings.readDeclared(Document.class, name, ours, problems).volumes().get(name));
  }

  /**
   * Keys that were changed; none when the volume means the same as before.
   *
   * @param before null for what was not there: everything had its default
   */
  public static List<Difference> changes(
      @Nullable Map<String, String> before, Map<String, String> after) {
    if (before != null && isSame(before, after)) {
      return List.of();
    }
    Map<String, String> old = before == null ? Map.of() : before;
    return differences(old, after, key -> Settings.defaultOfVolume(key).asText());
  }

  /** Returns the keys whose texts differ, in order. A missing key has its default. */
  public static List<Difference> differences(
      Map<String, String> old, Map<String, String> after, UnaryOperator<String> defaults) {
    return Stream.concat(old.keySet().stream(), after.keySet().stream())
        .distinct()
        .sorted()
        .map(key -> {
          String otherwise = defaults.apply(key);
          return Difference.newBuilder()
              .setKey(key)
              .setBefore(old.getOrDefault(key, otherwise))
              .setAfter(after.getOrDefault(key, otherwise))
              .build();
        })
        .filter(one -> !one.getBefore().equals(one.getAfter()))
        .toList();
  }

  /** Compares the meaning, not the spelling: {@code 1024KiB} is {@code 1MiB}. */
  private static boolean isSame(Map<String, String> before, Map<String, String> after) {
    try {
      return read("any", before).equals(read("any", after));
    } catch (SettingsException e) {
      return before.equals(after); // Another release wrote keys that this one lacks.
    }
  }
}
