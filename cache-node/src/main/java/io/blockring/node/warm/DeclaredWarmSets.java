package io.blockring.node.warm;

import io.blockring.client.units.ByteSize;
import io.blockring.node.cluster.state.Declarable;
import io.blockring.node.config.DeclaredVolume;
import io.blockring.node.config.Settings;
import io.blockring.node.config.SettingsException;
import io.blockring.node.volumes.OperationException;
import io.blockring.warmup.WarmSetEntry;
import io.blockring.warmup.WarmSets;
import io.blockring.wire.v1.DeclaredObject.Difference;
import io.blockring.wire.v1.WarmSet;
import io.blockring.wire.v1.WarmSetRecord.Goal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Shows and changes the named warm sets as documents declare them, by the keys of section {@code
 * warmSets}.
 */
public record DeclaredWarmSets(StoredWarmSets sets) implements Declarable {
  private record Document(Map<String, Declared> warmSets) {}

  private record Declared(
      List<String> paths,
      List<String> include,
      List<String> exclude,
      int replicas,
      boolean pin,
      String freshness,
      String priority,
      ByteSize bytesPerSecond,
      String schedule,
      boolean keep) {}

  private static final Map<String, String> DEFAULTS =
      texts(WarmSet.newBuilder().setReplicas(1).setPriority("normal").setKeep(true).build());

  @Override
  public SortedMap<String, Map<String, String>> all() {
    SortedMap<String, Map<String, String>> all = new TreeMap<>();
    for (WarmSetEntry entry : sets.all()) {
      WarmSet set = entry.set();
      // A cancelled set counts as absent, so that applying the document again restarts it.
      // So does one that a command gave a ttl, because a declared set stays.
      boolean isWanted = entry.goal().compareTo(Goal.CANCEL) < 0 && set.getTtlSeconds() == 0;
      if (entry.id().equals(set.getName()) && isWanted) {
        all.put(set.getName(), settings(set));
      }
    }
    return all;
  }

  /** Returns the settings that differ from their defaults. */
  private static Map<String, String> settings(WarmSet set) {
    Map<String, String> settings = new TreeMap<>(texts(set));
    settings.entrySet().removeAll(DEFAULTS.entrySet());
    return settings;
  }

  private static Map<String, String> texts(WarmSet set) {
    return Map.of(
        "paths", String.join("\n", set.getPathsList()),
        "include", String.join("\n", set.getIncludeList()),
        "exclude", String.join("\n", set.getExcludeList()),
        "replicas", Integer.toString(set.getReplicas()),
        "pin", Boolean.toString(set.getPin()),
        "freshness", set.getFreshness(),
        "priority", set.getPriority(),
        "bytesPerSecond", new ByteSize(set.getBytesPerSecond()).toString(),
        "schedule", set.getSchedule(),
        "keep", Boolean.toString(set.getKeep()));
  }

  @Override
  public void check(String name, Map<String, String> settings) throws SettingsException {
    set(name, settings);
  }

  private static WarmSet set(String name, Map<String, String> settings) throws SettingsException {
    Document document = Settings.readDeclared(Document.class, name, settings, List.of());
    Declared set = Objects.requireNonNull(document.warmSets().get(name));
    try {
      return WarmSets.checked(
          WarmSet.newBuilder()
              .setName(name)
              .addAllPaths(set.paths())
              .addAllInclude(set.include())
              .addAllExclude(set.exclude())
              .setReplicas(set.replicas())
              .setPin(set.pin())
              .setFreshness(set.freshness())
              .setPriority(set.priority())
              .setBytesPerSecond(set.bytesPerSecond().bytes())
              .setSchedule(set.schedule())
              .setKeep(set.keep())
              .build());
    } catch (IllegalArgumentException e) {
      throw new SettingsException(List.of("warmSets." + name + "." + e.getMessage()));
    }
  }

  @Override
  public List<Difference> differences(
      String name, @Nullable Map<String, String> before, Map<String, String> after) {
    Map<String, String> then = before == null ? Map.of() : normalized(name, before);
    Map<String, String> now = normalized(name, after);
    return DeclaredVolume.differences(then, now, _ -> "").stream()
        .filter(one -> DEFAULTS.containsKey(one.getKey()))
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
