package io.blockring.origin;

import io.blockring.client.names.Identity;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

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
    String labels = String.join(", ", Arrays.stream(values()).map(IdentityMode::label).toList());
    throw new IllegalArgumentException("identity: '%s' is none of %s".formatted(label, labels));
  }

  /** Returns the strong identity in a store's answer, or null. What the answer lacks is empty. */
  public @Nullable Identity identify(String versionId, String writeId, String etag) {
    // "null" is the version of every write to a bucket whose versioning is off or suspended.
    Identity byVersion =
        versionId.isEmpty() || versionId.equals("null")
            ? null
            : new Identity(Identity.Kind.VERSION_ID, versionId);
    Identity byEtag =
        etag.isEmpty() || etag.startsWith("W/") ? null : Identity.ofWrite(writeId, etag);
    return switch (this) {
      case AUTO -> byVersion != null ? byVersion : byEtag;
      case VERSION_ID -> byVersion;
      case ETAG -> byEtag;
      case NONE -> null;
    };
  }
}
