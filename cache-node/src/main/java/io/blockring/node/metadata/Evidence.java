package io.blockring.node.metadata;

import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ListPage.Query;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.metadata.MarkedKeys.Name;
import io.blockring.node.volumes.Volume;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns what the origin has said into pages. */
final class Evidence {
  private Evidence() {}

  /** A listing of the origin, and when it was true. */
  record Listed(ListPage page, Span span) {}

  static Listed list(Volume volume, Query query, ReadScope scope, EvidenceClock clock)
      throws OriginException {
    var origin = volume.origin().askedFor(scope);
    long sent = clock.now();
    ListPage page = origin.list(query, scope.deadlineNanos());
    return new Listed(page, new Span(sent, clock.now()));
  }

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
   * through. It also shows that the folders above its prefix exist.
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
    facts.forEach((folder, own) -> {
      String after = folder.start(prefix, startAfter);
      String through = folder.bound(end);
      if (Folder.isBefore(after, through)) {
        List<Fact> inside = own.stream().filter(one -> Folder.isBefore(after, one.name())).toList();
        pages.add(Page.of(folder, after, through, span, inside));
      }
      if (!own.isEmpty() && !Folder.isBefore(after, own.getFirst().name())) {
        pages.add(Page.ofFacts(folder, own.subList(0, 1))); // The listing began inside it.
      }
    });
    pages.addAll(ofExistence(pages.stream().filter(page -> page.folder().equals(top)).toList()));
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

  /** Returns the pages which say that the folders of these pages' entries exist, up to the root. */
  static List<Page> ofExistence(List<Page> found) {
    List<Page> pages = new ArrayList<>();
    for (Page page : found) {
      for (Folder one : page.data().getHasEntries() ? page.folder().chain() : List.<Folder>of()) {
        Fact exists = Fact.folder(one.prefix(), page.fact(0).span());
        pages.add(Page.ofFacts(one.parent(), List.of(exists)));
      }
    }
    return pages;
  }

  /** Whether a listing can confirm a fact. Without a strong ETag, it cannot confirm a version. */
  static boolean isConfirmedByListing(Fact fact) {
    ListPage.Entry entry = fact.entry();
    return entry == null || entry.isPrefix() || entry.identity() != null;
  }

  /** Returns the pages of facts about names in any folders. */
  static <T> List<Page> ofNames(
      Stream<T> names, Function<T, Folder> folder, Function<T, Fact> fact) {
    return names.collect(Collectors.groupingBy(folder)).entrySet().stream()
        .map(one -> Page.ofFacts(one.getKey(), one.getValue().stream().map(fact).toList()))
        .toList();
  }

  /** Returns the pages which have the origin asked about these names again. */
  static List<Page> ofDoubts(Stream<Name> names, Span span, Fact.Trust trust) {
    return ofNames(names, Name::folder, one -> Fact.absent(one.name(), span).with(trust));
  }
}
