package io.blockring.origin.hub;

import io.blockring.client.metadata.Folder;
import io.blockring.client.names.KeyOrder;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The files of one commit, by their keys. It is immutable. */
final class Tree {
  /** The Hub advises fewer than 100,000 files. A file takes about 350 bytes of heap. */
  static final int MAX_FILES = 200_000;

  private final NavigableMap<String, HubFile> files = new TreeMap<>(KeyOrder.UTF_8);

  Tree(Collection<HubFile> all) {
    all.forEach(file -> files.put(file.key(), file));
  }

  int size() {
    return files.size();
  }

  @Nullable HubFile file(String key) {
    return files.get(key);
  }

  /** Returns the first names of a listing: see {@link io.blockring.origin.Origin#list}. */
  List<HubFile> list(String prefix, String delimiter, String startAfter, int maxNames) {
    List<HubFile> names = new ArrayList<>();
    String key =
        Folder.isBefore(startAfter, prefix)
            ? files.ceilingKey(prefix)
            : files.higherKey(startAfter);
    while (key != null && key.startsWith(prefix) && names.size() < maxNames) {
      int at = delimiter.isEmpty() ? -1 : key.indexOf(delimiter, prefix.length());
      String name = at < 0 ? key : key.substring(0, at + delimiter.length());
      if (Folder.isBefore(startAfter, name)) {
        names.add(at < 0 ? Objects.requireNonNull(files.get(key)) : HubFile.folder(name));
      }
      key = files.higherKey(at < 0 ? key : Folder.lastWith(name));
    }
    return names;
  }
}
