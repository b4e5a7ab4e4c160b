package io.blockring.node.cluster.state;

import io.blockring.node.config.SettingsException;
import io.blockring.wire.v1.DeclaredObject.Difference;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/**
 * A kind of thing that operators declare, such as volumes. Each has a name and settings as text.
 */
public interface Declarable {

  /** Returns the settings of each declared thing, by name. */
  SortedMap<String, Map<String, String>> all();

  /**
   * Refuses settings that are not valid.
   *
   * @throws SettingsException naming every problem
   */
  void check(String name, Map<String, String> settings) throws SettingsException;

  /**
   * Returns the settings whose meaning differs. Both were checked, maybe by another release.
   *
   * @param before null if the thing is new
   */
  List<Difference> differences(
      String name, @Nullable Map<String, String> before, Map<String, String> after);

  /** Creates or replaces a thing whose settings were checked. */
  void put(String name, Map<String, String> settings);

  /** Removes a thing, if it exists. */
  void remove(String name);
}
