package io.blockring.node.admin.doctor;

import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.Origins;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/** Lists a page of a location and reads a range of one object there, as a volume does. */
public final class OriginProbe {
  private static final int NAMES = 1000;
  private static final int RANGE_BYTES = 64 * 1024;

  /** How {@code list} or {@code read} has ended, with what came or the bucket's own error. */
  public record Step(String name, boolean works, String message) {}

  private OriginProbe() {}

  /**
   * Returns the steps up to the first that fails.
   *
   * @throws IllegalArgumentException when the location cannot be opened with these settings
   */
  public static List<Step> probe(
      OriginSettings settings, OriginCounters counters, long deadlineNanos) {
    List<Step> steps = new ArrayList<>();
    try (Origin origin = Origins.open(settings, counters)) {
      ListPage page =
          origin.list(new ListPage.Query("", ListPage.ANY_NAME, "", NAMES), deadlineNanos);
      steps.add(new Step("list", true, page.entries().size() + " names on the first page"));
      for (ListPage.Entry entry : page.entries()) {
        if (entry.size() > 0) {
          steps.add(new Step("read", true, read(origin, entry, deadlineNanos)));
          break;
        }
      }
    } catch (OriginException e) {
      steps.add(new Step(steps.isEmpty() ? "list" : "read", false, String.valueOf(e.getMessage())));
    }
    return steps;
  }

  private static String read(Origin origin, ListPage.Entry entry, long deadlineNanos)
      throws OriginException {
    ObjectMetadata object = origin.head(entry.name(), deadlineNanos);
    Identity identity = object.identity();
    if (identity == null) {
      return "'%s' can be read. It has no ETag, so it is not cached while it is new (docs/operate/origins.md)"
          .formatted(entry.name());
    }
    int length = (int) Math.min(RANGE_BYTES, object.size());
    ByteBuffer bytes = ByteBuffer.allocate(length);
    try (Origin.Body body =
        origin.getRange(entry.name(), identity, object.size(), 0, length, deadlineNanos)) {
      while (bytes.hasRemaining() && body.read(bytes) >= 0) {
        // The reads fill the buffer.
      }
    }
    return "%d of %d bytes of '%s'".formatted(bytes.position(), object.size(), entry.name());
  }
}
