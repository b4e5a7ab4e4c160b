package io.blockring.origin.hdfs;

import io.blockring.client.metadata.Folder;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.origin.TreePage;
import io.blockring.origin.hdfs.HdfsClient.Batch;
import io.blockring.origin.hdfs.HdfsClient.Status;
import java.util.Arrays;
import java.util.TreeMap;

/**
 * Walks the directories for one page of a listing.
 *
 * <p>The name node's order differs from key order in two ways. It compares signed bytes, so other
 * characters come before ASCII. And a directory {@code a} comes before {@code a.b}, although its
 * keys come after. So names wait until no smaller key can follow, and the walk approaches the
 * page's start in leaps, one character at a time. Among names that differ first in a character
 * outside ASCII it cannot leap or stop early.
 *
 * @param hasIdentities whether entries get identities
 */
record HdfsListing(Directories directories, TreePage page, boolean hasIdentities) {

  /** Asks the name node. A missing directory has no children. */
  interface Directories {
    Batch list(String directoryKey, String after) throws OriginException;
  }

  void walk(String directory) throws OriginException {
    String wanted = nameIn(directory, page.prefix);
    String start = nameIn(directory, page.startAfter);
    TreeMap<String, Status> waiting = new TreeMap<>(KeyOrder.UTF_8);
    String cursor = before(wanted);
    for (boolean isLast = false; !isLast && page.mayHoldMore(directory); ) {
      Batch batch = directories.list(directory, cursor);
      for (Status child : batch.children()) {
        // A file that is listed as a directory has one child without a name.
        if (!child.name().isEmpty() && page.mayMatter(directory + child.name())) {
          waiting.put(child.name() + (child.isFile() ? "" : "/"), child);
        }
      }
      String last = batch.children().isEmpty() ? "" : batch.children().getLast().name();
      isLast = batch.isLast() || (!last.startsWith(wanted) && Folder.isBefore(wanted, last));
      var ready = isLast ? waiting : waiting.headMap(last.split("[^\\x00-\\x7F]", 2)[0], true);
      for (var child : ready.entrySet()) {
        visit(directory + child.getKey(), child.getValue());
      }
      ready.clear();
      cursor = leap(last, start);
    }
  }

  private void visit(String key, Status child) throws OriginException {
    if (child.isFile() || (child.hasChildren() && page.folds(key))) {
      var identity = hasIdentities ? child.identity() : null;
      page.add(
          new ListPage.Entry(key, false, child.size(), "", child.modifiedMillis(), "", identity));
    } else if (child.hasChildren()) {
      walk(key);
    }
  }

  /** Returns the part of a key that names a child of the directory; empty if it has none. */
  private static String nameIn(String directory, String key) {
    return key.startsWith(directory) ? key.substring(directory.length()).split("/", 2)[0] : "";
  }

  /** Returns the cursor after a batch. It skips names that come before the start in both orders. */
  private static String leap(String last, String start) {
    int at = Arrays.mismatch(last.toCharArray(), start.toCharArray());
    if (at < 0 || at == last.length() || at == start.length() || last.charAt(at) > 0x7F) {
      return last;
    }
    String target = before(start.substring(0, at + 1));
    return Folder.isBefore(last, target) ? target : last;
  }

  /** Returns a cursor shortly before a name. */
  private static String before(String name) {
    char end = name.isEmpty() ? 0 : name.charAt(name.length() - 1);
    return end > 0 && end <= 0x7F
        ? name.substring(0, name.length() - 1) + (char) (end - 1) + (char) 0x7F
        : name.replaceFirst("[^\\x01-\\x7F]+\\z", "");
  }
}
