package io.blockring.node.config;

import com.fasterxml.jackson.annotation.JsonAnySetter;
import io.blockring.origin.OriginOptions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeSet;

/**
 * How requests to an origin are signed. Without any key, its provider looks in the usual places.
 *
 * @param options the values of the keys that the providers bring
 */
public record CredentialSettings(String entry, @JsonAnySetter Map<String, String> options) {

  private static final String ANONYMOUS = "anonymous";

  public CredentialSettings {
    boolean hasText = options.values().stream().anyMatch(text -> !text.isEmpty());
    if (hasText && !entry.isEmpty() && !entry.equals(ANONYMOUS)) {
      throw new IllegalArgumentException(
          "entry: '" + entry + "' stands for all other keys of credentials");
    }
  }

  /** Whether requests go unsigned. */
  public boolean anonymous() {
    return entry.equals(ANONYMOUS);
  }

  OriginOptions forProvider() {
    return new OriginOptions(options).with(ANONYMOUS, anonymous());
  }

  /** Returns the node's entry that these credentials name, or else these credentials. */
  CredentialSettings resolve(NodeSettings node) {
    CredentialSettings named =
        entry.isEmpty() || anonymous() ? this : node.credentials().get(entry);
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
}
