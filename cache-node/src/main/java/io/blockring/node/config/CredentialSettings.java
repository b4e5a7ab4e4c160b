package io.blockring.node.config;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import io.blockring.origin.OriginOptions;
import io.blockring.origin.OriginProvider;
import io.blockring.origin.Origins;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeSet;

/**
 * How requests to an origin are signed. Without any key, its provider looks in the usual places.
 *
 * @param options the values of the keys that the providers bring; some are secrets
 */
public record CredentialSettings(
    String entry, boolean anonymous, @JsonAnySetter Map<String, String> options) {

  public CredentialSettings {
    options = Settings.withPlainFlags(options, "origin.credentials.");
    boolean hasText =
        options.entrySet().stream()
            .filter(one -> !Origins.isSecret(one.getKey()))
            .anyMatch(
                one -> Settings.isTextGiven("origin.credentials." + one.getKey(), one.getValue()));
    if (!entry.isEmpty() && (anonymous || hasText)) {
      throw new IllegalArgumentException(
          "entry: '" + entry + "' stands for all other keys of credentials");
    }
    for (OriginProvider provider : Origins.PROVIDERS) {
      provider.checkCredentials(new OriginOptions(options));
    }
  }

  OriginOptions forProvider() {
    return new OriginOptions(options).with("anonymous", anonymous);
  }

  /** Returns the node's entry that these credentials name, or else these credentials. */
  CredentialSettings resolve(NodeSettings node) {
    CredentialSettings named = entry.isEmpty() ? this : node.credentials().get(entry);
    if (named == null) {
      throw new IllegalArgumentException(
          "credentials.entry '%s' is not in section credentials of this node's settings, which has %s"
              .formatted(entry, new TreeSet<>(node.credentials().keySet())));
    }
    return named;
  }

  /**
   * Refuses credentials that a node lacks. A key called {@code file} or {@code …File} names a file.
   *
   * @throws IllegalArgumentException which says what is missing
   */
  public void requirePresent(NodeSettings node) {
    for (Map.Entry<String, String> one : resolve(node).options.entrySet()) {
      String file = one.getKey().matches("file|.*File") ? one.getValue() : "";
      if (!file.isEmpty() && !Files.isReadable(Path.of(file))) {
        throw new IllegalArgumentException(
            "credentials.entry '%s' names file %s, which cannot be read".formatted(entry, file));
      }
    }
  }

  /** Shows no secret. */
  @Override
  public String toString() {
    return entry.isEmpty() ? forProvider().toString() : entry;
  }
}
