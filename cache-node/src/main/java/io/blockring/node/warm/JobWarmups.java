package io.blockring.node.warm;

import io.blockring.client.read.ReadScope;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.volumes.OperationException;
import io.blockring.wire.v1.WarmSet;
import java.util.Comparator;
import java.util.List;
import java.util.Set;

/**
 * The warm-ups of jobs, whose keys are no operator's. Such a set does no more than reading its
 * paths would: it fetches them once, with low priority. Its name begins with its key's.
 */
public final class JobWarmups {
  /** Every node keeps every set, so a job names folders rather than many files. */
  private static final int MAX_BYTES = 4_000;

  private static final String AFTER_KEY = ".w-";
  private static final Set<String> FIELDS = Set.of("paths", "include", "exclude", "dryRun");

  private JobWarmups() {}

  /**
   * Gives a job's set its name and its priority.
   *
   * @throws OperationException of kind FORBIDDEN when the set asks for more than a job may
   */
  public static WarmSet.Builder allowed(ApiKey asker, WarmSet.Builder sent)
      throws OperationException {
    List<String> refused =
        sent.getAllFields().keySet().stream()
            .map(field -> field.getJsonName())
            .filter(name -> !FIELDS.contains(name))
            .sorted(Comparator.comparing("name"::equals)) // cachectl makes one up for a pin.
            .toList();
    if (!refused.isEmpty()) {
      throw refusal(asker, "may not set " + refused.getFirst() + " of a warm-up");
    }
    int bytes = sent.build().getSerializedSize();
    if (bytes > MAX_BYTES) {
      throw refusal(
          asker,
          "may name %d bytes of paths and patterns, not %d: name their folders"
              .formatted(MAX_BYTES, bytes));
    }
    return sent.setName(asker.name() + AFTER_KEY + ReadScope.newTraceId()).setPriority("low");
  }

  /** Whether one key has asked for the same in both sets. */
  static boolean isSame(WarmSet set, WarmSet other) {
    return keyOf(set).equals(keyOf(other))
        && set.toBuilder().setName(other.getName()).build().equals(other);
  }

  /** Returns an empty text for an operator's set. */
  private static String keyOf(WarmSet set) {
    return set.getName().substring(0, Math.max(0, set.getName().lastIndexOf(AFTER_KEY)));
  }

  private static OperationException refusal(ApiKey asker, String what) {
    return OperationException.forbidden(
        "key %s %s; a key with the role operator may".formatted(asker.name(), what));
  }
}
