package io.blockring.origin;

import java.util.Arrays;
import java.util.Locale;

/** Where a volume takes the identity of its versions from. It is part of the volume's id. */
public enum IdentityMode {
  /** The bucket's version id where it has one, else the strong ETag. */
  AUTO,
  /** Only version ids. Reading needs {@code s3:GetObjectVersion}. */
  VERSION_ID,
  /** Only strong ETags, even if the bucket is versioned. */
  ETAG,
  /** No identities: everything is read through and nothing is stored. */
  NONE;

  /** Returns the name that settings use. */
  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Reads a {@link #label}. */
  public static IdentityMode of(String label) {
    for (IdentityMode mode : values()) {
      if (mode.label().equals(label)) {
        return mode;
      }
    }
    throw new IllegalArgumentException(
        "identity: '%s' is none of %s"
            .formatted(
                label,
                String.join(", ", Arrays.stream(values()).map(IdentityMode::label).toList())));
  }
}
