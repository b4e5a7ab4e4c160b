package io.blockring.origin.hub;

import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ListPage.Entry;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.origin.TreePage;
import java.util.Comparator;
import java.util.List;

/** The files of one commit in key order, on their way to the metadata cache. They have no times. */
record Tree(List<Entry> files) {
  /** The Hub advises fewer than 100,000 files. A file takes about 500 bytes of heap. */
  static final int MAX_FILES = 200_000;

  Tree {
    files = files.stream().sorted(Comparator.comparing(Entry::name, KeyOrder.UTF_8)).toList();
  }

  static Entry file(String key, long size, Identity identity) {
    return new Entry(key, false, size, '"' + identity.hash() + '"', 0, "", identity);
  }

  static Entry ref(String key, String commit) {
    return new Entry(key, false, commit.length(), '"' + commit + '"', 0);
  }

  static Entry folder(String prefix) {
    return new Entry(prefix, true, 0, "", 0);
  }

  static ObjectMetadata metadata(Entry file) {
    return new ObjectMetadata(file.identity(), file.size(), 0, file.etag(), "");
  }

  /** Returns the first names of a listing: see {@link io.blockring.origin.Origin#list}. */
  List<Entry> list(String prefix, String delimiter, String startAfter, int maxNames) {
    TreePage page = new TreePage(new ListPage.Query(prefix, delimiter, startAfter, maxNames));
    files.forEach(page::add);
    return page.page().entries();
  }
}
