package io.blockring.node.metadata;

import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.VolumeId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/** Turns what the origin has said into pages. */
final class Evidence {
  private Evidence() {}

  /** Returns the page of a listing with the delimiter {@code /}. */
  static Page ofFolder(
      VolumeId volume, String prefix, String startAfter, ListPage listed, Span span) {
    Folder folder = Folder.ofKey(volume, prefix);
    String after = folder.start(prefix, startAfter);
    List<Fact> facts =
        listed.entries().stream()
            .filter(entry -> folder.holds(entry.name()) && Folder.isBefore(after, entry.name()))
            .map(entry -> Fact.listed(entry, span))
            .toList();
    return Page.of(folder, after, folder.bound(end(prefix, listed)), span, facts);
  }

  /**
   * Returns the pages of a listing without a delimiter: one for each folder that it has passed
   * through. A listing from the start also shows that the folders above its prefix exist.
   */
  static List<Page> ofTree(
      VolumeId volume, String prefix, String startAfter, ListPage listed, Span span) {
    Folder top = Folder.ofKey(volume, prefix);
    Map<Folder, List<Fact>> facts = new LinkedHashMap<>(Map.of(top, new ArrayList<>()));
    for (ListPage.Entry entry : listed.entries()) {
      Folder folder = Folder.ofKey(volume, entry.name());
      add(facts, top, folder, span).add(Fact.listed(entry, span));
    }
    if (startAfter.startsWith(top.prefix())) { // These folders may have no further key.
      Folder.ofKey(volume, startAfter).chain().stream()
          .filter(folder -> folder.prefix().startsWith(prefix))
          .forEach(folder -> facts.putIfAbsent(folder, List.of()));
    }
    String end = end(prefix, listed);
    List<Page> pages = new ArrayList<>();
    facts.forEach(
        (folder, own) -> {
          String after = folder.start(prefix, startAfter);
          String through = folder.bound(end);
          if (Folder.isBefore(after, through)) {
            List<Fact> inside =
                own.stream().filter(one -> Folder.isBefore(after, one.name())).toList();
            pages.add(Page.of(folder, after, through, span, inside));
          }
          if (!own.isEmpty() && !Folder.isBefore(after, own.getFirst().name())) {
            pages.add(Page.ofFacts(folder, own.subList(0, 1))); // The listing began inside it.
          }
        });
    if (startAfter.isEmpty() && !listed.entries().isEmpty()) {
      pages.addAll(ofExistence(top, span));
    }
    return pages;
  }

  /** Returns the facts of a folder. A folder that is new here becomes a fact of its parent. */
  private static List<Fact> add(
      Map<Folder, List<Fact>> facts, Folder top, Folder folder, Span span) {
    List<Fact> own = facts.get(folder);
    if (own == null) {
      add(facts, top, folder.parent(), span).add(Fact.folder(folder.prefix(), span));
      own = new ArrayList<>();
      facts.put(folder, own);
    }
    return own;
  }

  /** Returns a text that follows all that a page of a listing has covered. */
  private static String end(String prefix, ListPage listed) {
    String last = listed.entries().isEmpty() ? "" : listed.entries().getLast().name();
    return listed.isLast() ? Folder.later(Folder.lastWith(prefix), last) : listed.nextStartAfter();
  }

  /** Returns the pages which say that a folder and those above it exist. */
  static List<Page> ofExistence(Folder folder, Span span) {
    return folder.chain().stream()
        .map(one -> Page.ofFacts(one.parent(), List.of(Fact.folder(one.prefix(), span))))
        .toList();
  }

  /** Whether a listing can confirm a fact. Without a strong ETag, it cannot confirm a version. */
  static boolean isConfirmedByListing(Fact fact) {
    ListPage.Entry entry = fact.entry();
    return entry == null || entry.isPrefix() || entry.identity() != null;
  }

  /** Collects facts about names of any folders. */
  static final class Facts {
    private final Map<Folder, List<Fact>> byFolder = new HashMap<>();

    void addKey(VolumeId volume, Fact fact) {
      add(Folder.ofKey(volume, fact.name()), fact);
    }

    /** Adds a fact for each folder above a key. */
    void addFolders(ObjectName name, Function<String, Fact> ofPrefix) {
      for (Folder folder : Folder.ofKey(name.volume(), name.key()).chain()) {
        add(folder.parent(), ofPrefix.apply(folder.prefix()));
      }
    }

    void add(Folder folder, Fact fact) {
      byFolder.computeIfAbsent(folder, _ -> new ArrayList<>()).add(fact);
    }

    List<Page> pages() {
      return byFolder.entrySet().stream()
          .map(one -> Page.ofFacts(one.getKey(), one.getValue()))
          .toList();
    }
  }
}
