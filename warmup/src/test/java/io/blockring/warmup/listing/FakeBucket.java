package io.blockring.warmup.listing;

import io.blockring.client.flow.RetryBudget;
import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.origin.Origin;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/** Names in memory, listed in pages of a few. */
final class FakeBucket implements Origin {

  /** What happens before a page is made; it may wait, or refuse. */
  interface Script {
    void beforePage(String prefix, String startAfter) throws OriginException;
  }

  final ConcurrentNavigableMap<String, ListPage.Entry> objects =
      new ConcurrentSkipListMap<>(KeyOrder.UTF_8);
  volatile boolean isSortedHere;
  volatile int pageSize = 10;
  volatile Script script = (_, _) -> {};

  void put(String name, long size) {
    String etag = "\"%032x\"".formatted(31 * size + name.hashCode());
    objects.put(
        name,
        new ListPage.Entry(name, false, size, etag, 1_000 * size, size % 2 == 0 ? "" : "GLACIER"));
  }

  @Override
  public ListPage list(
      String prefix, String delimiter, @Nullable String startAfter, int maxKeys, long deadlineNanos)
      throws OriginException {
    String last = startAfter == null ? "" : startAfter;
    script.beforePage(prefix, last);
    int most = Math.min(pageSize, maxKeys);
    List<ListPage.Entry> page = new ArrayList<>();
    for (ListPage.Entry entry : objects.tailMap(prefix).values()) {
      if (!entry.name().startsWith(prefix)) {
        break;
      }
      int end = delimiter.isEmpty() ? -1 : entry.name().indexOf(delimiter, prefix.length());
      ListPage.Entry listed =
          end < 0 ? entry : new ListPage.Entry(entry.name().substring(0, end + 1), true, 0, "", 0);
      if (KeyOrder.UTF_8.compare(listed.name(), last) > 0) {
        if (page.size() == most) {
          return new ListPage(page, last, 0, isSortedHere);
        }
        page.add(listed);
        last = listed.name();
      }
    }
    return new ListPage(page, "");
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) {
    throw new UnsupportedOperationException("an import asks for pages only");
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) {
    throw new UnsupportedOperationException("an import asks for pages only");
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos) {
    throw new UnsupportedOperationException("an import asks for pages only");
  }

  @Override
  public RetryBudget retries() {
    return new RetryBudget(System::nanoTime);
  }

  @Override
  public void close() {}
}
