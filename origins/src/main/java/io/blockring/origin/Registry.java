package io.blockring.origin;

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
   * Whether a name, with or without its slash, is an empty folder that clients would fail to make
   * in a mount. A look-up finds it, also in an outage. It is neither stored nor listed.
   */
  boolean isPlaceholder(String name);

  /** Whether only the registry can say that this name is missing. A folder's name has a slash. */
  boolean mayHave(String name);

  /**
   * Returns the view that also has the repositories which need a reader's own credential. It has
   * the same keys, and is closed with this origin.
   */
  Origin restricted();

  /** Answers the question of another member's origin. A refusal is part of the answer. */
  byte[] answer(byte[] question, long deadlineNanos);
}
