package io.blockring.origin;

import org.jspecify.annotations.Nullable;

/**
 * An origin of repositories, such as the Hugging Face Hub. {@link Origin#unwrap} finds it. It
 * differs from a bucket in three ways:
 *
 * <ul>
 *   <li>It has more names than it can list. A name appears when somebody asks for it.
 *   <li>Its files are named by their hashes ({@link Identity.Kind#CONTENT}). The bytes of any other
 *       key cost no request.
 *   <li>It limits requests tightly, so one member asks for all: see {@link OriginContext}.
 * </ul>
 */
public interface Registry {
  /** Whether a listing names every key at and below this folder. */
  boolean listsAll(String folder);

  /**
   * Returns the empty folder that a look-up of this name finds beside it, also in an outage.
   * Clients would fail to make it in a mount. It has no final slash, and is neither stored nor
   * listed.
   */
  @Nullable String placeholder(String folder, String name);

  /**
   * Returns the view that also has the repositories which need a reader's own credential. It has
   * the same keys, and is closed with this origin.
   */
  Origin restricted();

  /** Answers the question of another member's origin. A refusal is part of the answer. */
  byte[] answer(byte[] question, long deadlineNanos);
}
