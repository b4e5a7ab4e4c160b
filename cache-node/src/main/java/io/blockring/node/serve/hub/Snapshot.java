package io.blockring.node.serve.hub;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.OpenObject;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.origin.hub.Repository;
import java.io.IOException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The files of one commit. Paths are relative to the repository. */
record Snapshot(View view, String commit) {
  /** Gets the names of a listing. A folder's path has no slash at its end. */
  interface Visitor {
    void visit(String path, ListPage.Entry entry) throws IOException;
  }

  Repository repository() {
    return view.repository();
  }

  String folder() {
    return repository().snapshot(commit);
  }

  /** Returns the entry of a file; null when there is none. */
  ListPage.@Nullable Entry file(String path, ReadScope scope) throws ReadException {
    return Repository.isPath(path) ? view.find(folder() + path, scope) : null;
  }

  /** Returns the entry of a folder; null when there is none. */
  ListPage.@Nullable Entry folder(String path, ReadScope scope) throws ReadException {
    return Repository.isPath(path) ? view.find(folder() + path + "/", scope) : null;
  }

  /** Returns a file of this commit, ready to be read. */
  OpenObject open(ListPage.Entry file) {
    VolumeInfo volume = view.volume().info();
    return OpenObject.of(
        volume,
        new ObjectName(volume.id(), file.name()),
        new ObjectMetadata(file.identity(), file.size(), 0, file.etag(), ""));
  }

  /**
   * Visits the names in a folder, or all files below it.
   *
   * @param path empty for the whole commit
   * @param scopes gives each page a deadline of its own
   */
  void list(String path, boolean isRecursive, Supplier<ReadScope> scopes, Visitor visitor)
      throws ReadException, IOException {
    String prefix = folder() + (path.isEmpty() ? "" : path + "/");
    String after = "";
    do {
      ListPage page = view.list(prefix, isRecursive ? "" : "/", after, scopes.get());
      for (ListPage.Entry entry : page.entries()) {
        String name = entry.name();
        visitor.visit(
            name.substring(folder().length(), name.length() - (entry.isPrefix() ? 1 : 0)), entry);
      }
      after = page.nextStartAfter();
    } while (!after.isEmpty());
  }
}
