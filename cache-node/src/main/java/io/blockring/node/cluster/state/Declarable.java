package io.blockring.node.cluster.state;

import io.blockring.node.config.SettingsException;
import io.blockring.wire.v1.DeclaredObject.Difference;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** One kind of things that can be declared, each by a name and the texts of its settings. */
public interface Declarable {

  /** All that there are now, by name. */
  SortedMap<String, Map<String, String>> all();

  /**
   * Refuses what cannot be.
   *
   * @throws SettingsException naming every problem
   */
  void check(String name, Map<String, String> settings) throws SettingsException;

  /**
   * What the second means that the first does not; both were checked, by this version or another.
   *
   * @param before null for what was not there
   */
  List<Difference> differences(
      String name, @Nullable Map<String, String> before, Map<String, String> after);

  /** One of {@link #differences}. */
  static Difference difference(String key, String before, String after) {
    return Difference.newBuilder().setKey(key).setBefore(before).setAfter(after).build();
  }

  /** Makes or replaces one that was checked. */
  void put(String name, Map<String, String> settings);

  /** Removes one; no matter if there is none. */
  void remove(String name);
}
