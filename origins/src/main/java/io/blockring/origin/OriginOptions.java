package io.blockring.origin;

import java.util.HashMap;
import java.util.Map;
import java.util.TreeSet;

/** The values of the keys that providers bring, as texts. A missing key is empty or false. */
public record OriginOptions(Map<String, String> values) {
  public static final OriginOptions NONE = new OriginOptions(Map.of());

  public OriginOptions {
    values = Map.copyOf(values);
  }

  public String text(String key) {
    return values.getOrDefault(key, "");
  }

  public boolean flag(String key) {
    return text(key).equals("true");
  }

  public OriginOptions with(String key, Object value) {
    Map<String, String> changed = new HashMap<>(values);
    changed.put(key, value.toString());
    return new OriginOptions(changed);
  }

  /** Shows only the keys, because values may be secrets. */
  @Override
  public String toString() {
    return new TreeSet<>(values.keySet()).toString();
  }
}
