package io.blockring.origin.file;

import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.origin.TreePage;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One page of a directory tree's files in key order. Directories that cannot hold a name of the
 * page are not entered; each of the others is read whole, once per page.
 *
 * <p>Entries have no identity, because only a second look shows that a file has settled.
 *
 * <p>A listing leaves out what is no regular file, links that lead nowhere, out of their folder or
 * back to a directory above, and names that are not in the system's encoding (warned about).
 *
 * @param above the real directories that the walk is in, the deepest first
 */
record FileListing(DirectoryRoot root, TreePage page, Deque<Path> above) {
  private static final Logger log = LoggerFactory.getLogger(FileListing.class);

  static ListPage list(DirectoryRoot root, TreePage page) throws IOException, OriginException {
    new FileListing(root, page, new ArrayDeque<>()).walk(root.real(), "");
    return page.page();
  }

  private void walk(Path directory, String directoryKey) throws IOException {
    above.push(directory);
    for (var child : children(directory, directoryKey).entrySet()) {
      if (!page.mayHoldMore(directoryKey)) {
        break;
      }
      FileState file = child.getValue();
      if (file.isRegular()) {
        page.add(new ListPage.Entry(child.getKey(), false, file.size(), "", file.modifiedMillis()));
      } else if (page.mayHoldMore(child.getKey())) {
        walk(file.path(), child.getKey());
      }
    }
    above.pop();
  }

  private Map<String, FileState> children(Path directory, String directoryKey) throws IOException {
    Map<String, FileState> children = new TreeMap<>(KeyOrder.UTF_8);
    try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
      for (Path path : stream) {
        if (Thread.currentThread().isInterrupted()) { // Its caller has left, or met its deadline.
          throw new InterruptedIOException(directory + " was not listed in time");
        }
        String name = String.valueOf(path.getFileName());
        if (!path.equals(path.resolveSibling(name))) {
          log.warn("{}: left out of the listing: its name is not in this system's encoding", path);
          continue;
        }
        FileState child = page.mayMatter(directoryKey + name) ? child(path) : null;
        if (child != null) {
          children.put(directoryKey + name + (child.isDirectory() ? "/" : ""), child);
        }
      }
    } catch (NoSuchFileException e) {
      if (directoryKey.isEmpty()) {
        throw e;
      }
      children.clear(); // deleted while the tree was walked
    }
    return children;
  }

  private @Nullable FileState child(Path path) throws IOException {
    try {
      Path real = root.follow(above.getLast(), above.getFirst(), path.getFileName());
      if (real == null) {
        return null;
      }
      FileState state = FileState.of(real);

      return state.isRegular() || (state.isDirectory() && !above.contains(real)) ? state : null;
    } catch (NoSuchFileException e) {
      return null; // deleted meanwhile, or a link that leads nowhere
    } catch (FileSystemException e) {
      if (Files.isSymbolicLink(path)) {
        return null; // a ring of links
      }
      throw e;
    }
  }
}
