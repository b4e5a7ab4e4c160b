package io.blockring.node.config;

import java.util.List;
import java.util.Set;

/**
 * Lets a node start with the settings of version 0.3, so that a rolling upgrade needs no new files.
 * {@code retired.yaml} has their keys. A value is ignored, unless a present key can say the same.
 */
final class RetiredSettings {
  /**
   * Without these a node would sign as somebody else, or the pins and the freshness of a warm set
   * would never end.
   */
  static final Set<String> REFUSED = Set.of("roleArn", "accessKeyId", "ttl");

  private RetiredSettings() {}

  /** Gives the value of a retired key to the key that has taken its place. */
  static void carryOver(List<String> key, String text, GivenSettings to) {
    List<String> section = key.subList(0, key.size() - 1);
    boolean isOn = text.strip().equalsIgnoreCase("true");
    switch (key.getLast()) {
      case "listingIndex" -> to.edit(section, "metadata", _ -> text);
      case "domain" -> to.edit(List.of("security"), "hostNames", now -> now + "\n*." + text);
      case "declaredEndpoints" -> to.edit(section, "declaredOrigins", now -> now + "\n" + text);
      case "insecure" -> to.edit(section, "network", now -> isOn ? "open" : now);
      case "trustedNetwork" ->
          to.edit(section, "network", now -> isOn && !now.equals("open") ? "trusted" : now);
      case "anonymous" -> to.edit(section, "entry", now -> isOn ? "anonymous" : now);
      case "replicate" -> to.edit(section, "rate", now -> isOn ? now : "0");
      case "cacheOnWrite" ->
          to.edit(section, "writable", now -> isOn && Boolean.parseBoolean(now) ? "cached" : now);
      default -> {}
    }
  }
}
