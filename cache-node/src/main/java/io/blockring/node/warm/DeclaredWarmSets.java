package io.blockring.node.warm;

import com.google.protobuf.Descriptors.FieldDescriptor;
import io.blockring.client.units.ByteSize;
import io.blockring.client.units.Durations;
import io.blockring.node.cluster.state.Declarable;
import io.blockring.node.config.SettingsException;
import io.blockring.node.volumes.OperationException;
import io.blockring.warmup.WarmSetEntry;
import io.blockring.warmup.WarmSets;
import io.blockring.wire.v1.DeclaredObject.Difference;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Shows and changes the named warm sets as documents declare them: with the fields of {@link
 * WarmSet} as texts. Times and sizes are written with their units, and so {@code ttlSeconds} is
 * {@code ttl}.
 */
public final class DeclaredWarmSets implements Declarable {
  private static final WarmSet DEFAULTS =
      WarmSet.newBuilder().setReplicas(1).setPriority("normal").setKeep(true).build();

  /** The fields that a document may set, by their keys there. */
  private static final Map<String, FieldDescriptor> FIELDS = new LinkedHashMap<>();

  static {
    for (FieldDescriptor field : WarmSet.getDescriptor().getFields()) {
      FIELDS.put(field.getJsonName().replaceFirst("Seconds$", ""), field);
    }
    FIELDS.remove("name");
    FIELDS.remove("dryRun");
    FIELDS.remove("verify");
  }

  private final StoredWarmSets sets;

  public DeclaredWarmSets(StoredWarmSets sets) {
    this.sets = sets;
  }

  @Override
  public SortedMap<String, Map<String, String>> all() {
    SortedMap<String, Map<String, String>> all = new TreeMap<>();
    for (WarmSetEntry entry : sets.all()) {
      WarmSet set = entry.set();
      // A cancelled set counts as absent, so that applying the document again restarts it.
      boolean isWanted = entry.goal().compareTo(Goal.CANCEL) < 0;
      if (entry.id().equals(set.getName()) && isWanted) {
        all.put(set.getName(), settings(set));
      }
    }
    return all;
  }

  /** Returns the settings that differ from their defaults. */
  private static Map<String, String> settings(WarmSet set) {
    Map<String, String> settings = new LinkedHashMap<>();
    FIELDS.forEach(
        (key, field) -> {
          Object value = set.getField(field);
          if (!value.equals(DEFAULTS.getField(field))) {
            settings.put(key, text(field, value));
          }
        });
    return settings;
  }

  private static String text(FieldDescriptor field, Object value) {
    return switch (value) {
      case List<?> lines -> String.join("\n", lines.stream().map(String::valueOf).toList());
      case Long seconds when isTime(field) -> Durations.format(Duration.ofSeconds(seconds));
      case Long bytes -> new ByteSize(bytes).toString();
      default -> value.toString();
    };
  }

  private static Object value(FieldDescriptor field, String text) {
    if (field.isRepeated()) {
      return text.lines().map(String::strip).filter(line -> !line.isEmpty()).toList();
    }
    return switch (field.getJavaType()) {
      case INT -> {
        if (!text.matches("\\d{1,9}")) {
          throw new IllegalArgumentException("'" + text + "' is not a whole number");
        }
        yield Integer.valueOf(text);
      }
      case LONG -> isTime(field) ? Durations.parse(text).toSeconds() : ByteSize.parse(text).bytes();
      case BOOLEAN -> {
        if (!text.equals("true") && !text.equals("false")) {
          throw new IllegalArgumentException("'" + text + "' is not true or false");
        }
        yield text.equals("true");
      }
      default -> text;
    };
  }

  private static boolean isTime(FieldDescriptor field) {
    return field.getName().endsWith("_seconds");
  }

  @Override
  public void check(String name, Map<String, String> settings) throws SettingsException {
    set(name, settings);
  }

  private static WarmSet set(String name, Map<String, String> settings) throws SettingsException {
    WarmSet.Builder set = DEFAULTS.toBuilder().setName(name);
    List<String> problems = new ArrayList<>();
    String at = "warmSets." + name + ".";
    settings.forEach(
        (key, text) -> {
          FieldDescriptor field = FIELDS.get(key);
          if (field == null) {
            problems.add("no setting is called " + at + key + "; there is " + FIELDS.keySet());
            return;
          }
          try {
            set.setField(field, value(field, text));
          } catch (IllegalArgumentException e) {
            problems.add(at + key + ": " + e.getMessage());
          }
        });
    if (problems.isEmpty()) {
      try {
        return WarmSets.checked(set.build());
      } catch (IllegalArgumentException e) {
        problems.add(at + e.getMessage());
      }
    }
    throw new SettingsException(problems);
  }

  @Override
  public List<Difference> differences(
      String name, @Nullable Map<String, String> before, Map<String, String> after) {
    Map<String, String> then = before == null ? Map.of() : normalized(name, before);
    Map<String, String> now = normalized(name, after);
    return FIELDS.keySet().stream()
        .map(
            key ->
                Declarable.difference(key, then.getOrDefault(key, ""), now.getOrDefault(key, "")))
        .filter(one -> !one.getBefore().equals(one.getAfter()))
        .toList();
  }

  /** Spells the given settings as {@link #all} does, so that they can be compared. */
  private static Map<String, String> normalized(String name, Map<String, String> given) {
    try {
      return settings(set(name, given));
    } catch (SettingsException e) {
      return given; // They come from a release that knows other keys.
    }
  }

  @Override
  public void put(String name, Map<String, String> settings) {
    try {
      sets.put(set(name, settings), true);
    } catch (SettingsException | OperationException e) {
      throw new IllegalStateException("warm set " + name + " was checked before", e);
    }
  }

  @Override
  public void remove(String name) {
    sets.setGoal(name, Goal.REMOVE);
  }
}
