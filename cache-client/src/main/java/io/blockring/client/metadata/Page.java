package io.blockring.client.metadata;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;
import io.blockring.client.names.Identity;
import io.blockring.client.names.KeyOrder;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.names.VolumeId;
import io.blockring.wire.v1.FactData;
import io.blockring.wire.v1.Headers;
import io.blockring.wire.v1.PageData;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The facts of one range of a folder. If the range was {@linkplain #listed listed}, every other
 * name in it was absent at that time. A page stays in the form in which it is sent and stored,
 * about 80 bytes for each name. It is immutable.
 */
public final class Page {
  /** A stored page has at most this many facts, so that eight pages hold a listing of S3. */
  public static final int MAX_FACTS = 125;

  private static final String NO_IDENTITY = "-";

  private final Folder folder;
  private final PageData data;

  private Page(Folder folder, PageData data) {
    this.folder = folder;
    this.data = data;
  }

  /**
   * Reads a page. Its facts are parsed when they are used.
   *
   * @throws IllegalArgumentException here or later, when the message is no page
   */
  public static Page of(PageData data) {
    return new Page(new Folder(VolumeId.parse(data.getVolumeId()), data.getFolder()), data);
  }

  /**
   * Makes a page.
   *
   * @param listed {@link Span#NEVER} unless the facts name all that the range had
   * @param facts in the range, in the order of their names
   */
  public static Page of(
      Folder folder, String after, String through, Span listed, Collection<Fact> facts) {
    PageData.Builder data =
        PageData.newBuilder()
            .setVolumeId(folder.volume().toString())
            .setFolder(folder.prefix())
            .setAfter(after)
            .setThrough(through.equals(Folder.END) ? "" : through)
            .setSent(listed.sent())
            .setAnswered(listed.answered())
            .setLatest(listed.answered());
    Map<Map<String, String>, Integer> headers = new LinkedHashMap<>();
    for (Fact fact : facts) {
      data.addFacts(encode(fact, folder, listed, headers))
          .setHasDoubts(data.getHasDoubts() || !fact.isSettled())
          .setHasEntries(data.getHasEntries() || fact.entry() != null)
          .setLatest(Math.max(data.getLatest(), fact.span().answered()));
    }
    headers.keySet().forEach(one -> data.addHeaders(Headers.newBuilder().putAllByName(one)));
    return new Page(folder, data.build());
  }

  /**
   * Reads a page that is to be stored, and checks all its facts at once.
   *
   * @throws IllegalArgumentException when the message is no page
   */
  public static Page checked(PageData data) {
    Page page = of(data);
    if (!Folder.isBefore(page.after(), page.through())) {
      throw new IllegalArgumentException("a page of " + page.folder + " ends before it begins");
    }
    String last = page.after();
    for (int index = 0; index < page.size(); index++) {
      String name = page.fact(index).name();
      if (!page.folder.holds(name) || !page.covers(name) || !Folder.isBefore(last, name)) {
        throw new IllegalArgumentException(
            "fact " + index + " of " + page.folder + " is misplaced");
      }
      last = name;
    }
    return page;
  }

  /** Makes a page that says nothing of other names. The facts may come in any order. */
  public static Page ofFacts(Folder folder, Collection<Fact> facts) {
    Map<String, Fact> byName = new TreeMap<>(KeyOrder.UTF_8);
    facts.forEach(fact -> byName.merge(fact.name(), fact, Fact::merge));
    return of(folder, "", Folder.END, Span.NEVER, byName.values());
  }

  /** Makes a page for a range of which nothing is known. */
  public static Page unknown(Folder folder, String after, String through) {
    return of(folder, after, through, Span.NEVER, List.of());
  }

  public PageData data() {
    return data;
  }

  public Folder folder() {
    return folder;
  }

  public String after() {
    return data.getAfter();
  }

  public String through() {
    return data.getThrough().isEmpty() ? Folder.END : data.getThrough();
  }

  /** When the range was listed. */
  public Span listed() {
    return new Span(data.getSent(), data.getAnswered());
  }

  /** The number of facts. */
  public int size() {
    return data.getFactsCount();
  }

  public boolean isUnknown() {
    return size() == 0 && data.getSent() == 0;
  }

  public boolean covers(String name) {
    return Folder.isBefore(after(), name) && !Folder.isBefore(through(), name);
  }

  /** Returns the number of facts whose names are not later than a bound. */
  public int countThrough(String bound) {
    int low = 0;
    int high = size();
    while (low < high) {
      int middle = (low + high) >>> 1;
      if (Folder.isBefore(bound, name(middle))) {
        high = middle;
      } else {
        low = middle + 1;
      }
    }
    return low;
  }

  /** Returns what the page says of a name in its range; null when it says nothing. */
  public @Nullable Fact fact(String name) {
    int count = countThrough(name);
    Fact last = count == 0 ? null : fact(count - 1);
    return last != null && last.name().equals(name) ? last : absence(name);
  }

  /** Returns what the listing says of a name without a fact; null when there was no listing. */
  @Nullable Fact absence(String name) {
    return data.getSent() == 0 ? null : Fact.absent(name, listed());
  }

  public Fact fact(int index) {
    FactData wire = parse(index);
    String name = folder.prefix() + wire.getName();
    Span span =
        wire.getSent() == 0
            ? listed()
            : new Span(wire.getSent(), wire.getSent() + wire.getAnswerMicros());
    if (Integer.compareUnsigned(wire.getTrust(), Fact.Trust.values().length) >= 0
        || Integer.compareUnsigned(wire.getHeaders(), data.getHeadersCount()) > 0) {
      throw damaged(index, null);
    }
    Fact.Trust trust = Fact.Trust.values()[wire.getTrust()];
    if (wire.getIsAbsent()) {
      return new Fact(name, null, null, 0, span, trust);
    }
    long modified = wire.getLastModifiedEpochMillis();
    boolean isPrefix = folder.isChild(name);
    ListPage.Entry entry =
        new ListPage.Entry(
                name, isPrefix, wire.getSize(), wire.getEtag(), modified, wire.getStorageClass())
            .withIdentityText(wire.getIdentity());
    if (wire.getHeaders() == 0) {
      return new Fact(name, entry, null, 0, span, trust);
    }
    Identity identity =
        switch (wire.getDescribedIdentity()) {
          case "" -> entry.identity();
          case NO_IDENTITY -> null;
          default -> Identity.parse(wire.getDescribedIdentity());
        };
    ObjectMetadata details =
        new ObjectMetadata(
            identity,
            entry.size(),
            modified + wire.getDescribedModifiedOffset(),
            entry.etag(),
            data.getHeaders(wire.getHeaders() - 1).getByNameMap());
    long described = wire.getDescribed() == 0 ? span.sent() : wire.getDescribed();
    return new Fact(name, entry, details, described, span, trust);
  }

  /** Returns the facts of a range. */
  public List<Fact> facts(String after, String through) {
    int from = Folder.isBefore(after(), after) ? countThrough(after) : 0;
    int to = Folder.isBefore(through, through()) ? countThrough(through) : size();
    return IntStream.range(from, to).mapToObj(this::fact).toList();
  }

  /** Returns the facts in another page's range, except those that it has in the same bytes. */
  List<Fact> factsUnlike(Page other) {
    // The bytes refer to their page's listing and headers.
    boolean isAlike =
        size() > 1
            && listed().equals(other.listed())
            && data.getHeadersList().equals(other.data.getHeadersList());
    Set<ByteString> known = isAlike ? new HashSet<>(other.data.getFactsList()) : Set.of();
    return IntStream.range(0, size())
        .filter(index -> !known.contains(data.getFacts(index)))
        .mapToObj(this::fact)
        .filter(fact -> other.covers(fact.name()))
        .toList();
  }

  /** Returns this page with a settled entry added or replaced. Its other facts are not decoded. */
  Page with(Fact fact) {
    int end = countThrough(fact.name());
    int start = end > 0 && fact(end - 1).name().equals(fact.name()) ? end - 1 : end;
    Map<Map<String, String>, Integer> headers = new LinkedHashMap<>();
    data.getHeadersList().forEach(one -> headers.put(one.getByNameMap(), headers.size() + 1));
    PageData.Builder next = data.toBuilder().clearFacts().clearHeaders().setHasEntries(true);
    next.addAllFacts(data.getFactsList().subList(0, start))
        .addFacts(encode(fact, folder, listed(), headers))
        .addAllFacts(data.getFactsList().subList(end, size()))
        .setLatest(Math.max(data.getLatest(), fact.span().answered()));
    headers.keySet().forEach(one -> next.addHeaders(Headers.newBuilder().putAllByName(one)));
    return new Page(folder, next.build());
  }

  /** Returns the part of this page that lies in a range. The two must overlap. */
  public Page slice(String after, String through) {
    String from = Folder.later(after, after());
    String to = Folder.earlier(through, through());
    return from.equals(after()) && to.equals(through())
        ? this
        : of(folder, from, to, listed(), facts(from, to));
  }

  /** Returns this page on another clock. */
  public Page retimed(LongUnaryOperator time) {
    LongUnaryOperator real = at -> at <= Fact.UNCONFIRMED ? at : time.applyAsLong(at);
    UnaryOperator<Span> spans =
        span -> new Span(real.applyAsLong(span.sent()), real.applyAsLong(span.answered()));
    List<Fact> facts = new ArrayList<>();
    for (Fact one : facts("", Folder.END)) {
      long described = real.applyAsLong(one.described());
      Span span = spans.apply(one.span());
      facts.add(new Fact(one.name(), one.entry(), one.details(), described, span, one.trust()));
    }
    return of(folder, after(), through(), spans.apply(listed()), facts);
  }

  /** A search needs only names, and a name comes first in its fact unless it is empty. */
  private String name(int index) {
    CodedInputStream wire = data.getFacts(index).newCodedInput();
    try {
      boolean isFirst = WireFormat.getTagFieldNumber(wire.readTag()) == FactData.NAME_FIELD_NUMBER;
      return folder.prefix() + (isFirst ? wire.readStringRequireUtf8() : parse(index).getName());
    } catch (IOException e) {
      throw damaged(index, e);
    }
  }

  private IllegalArgumentException damaged(int index, @Nullable IOException cause) {
    return new IllegalArgumentException("fact " + index + " of " + folder + " is damaged", cause);
  }

  private FactData parse(int index) {
    try {
      return FactData.parseFrom(data.getFacts(index));
    } catch (InvalidProtocolBufferException e) {
      throw damaged(index, e);
    }
  }

  private static ByteString encode(
      Fact fact, Folder folder, Span listed, Map<Map<String, String>, Integer> headers) {
    FactData.Builder wire =
        FactData.newBuilder()
            .setName(fact.name().substring(folder.prefix().length()))
            .setTrust(fact.trust().ordinal());
    if (!fact.span().equals(listed)) {
      wire.setSent(fact.span().sent()).setAnswerMicros(fact.span().answered() - fact.span().sent());
    }
    ListPage.Entry entry = fact.entry();
    if (entry == null) {
      return wire.setIsAbsent(true).build().toByteString();
    }
    wire.setSize(entry.size())
        .setEtag(entry.etag())
        .setLastModifiedEpochMillis(entry.lastModifiedEpochMillis())
        .setStorageClass(entry.storageClass())
        .setIdentity(entry.identityText());
    ObjectMetadata details = fact.details();
    if (details != null) {
      int next = headers.size() + 1;
      wire.setHeaders(headers.computeIfAbsent(details.headers(), added -> next))
          .setDescribedModifiedOffset(
              details.lastModifiedEpochMillis() - entry.lastModifiedEpochMillis())
          .setDescribed(fact.described() == fact.span().sent() ? 0 : fact.described());
      if (!Objects.equals(details.identity(), entry.identity())) {
        wire.setDescribedIdentity(Objects.toString(details.identity(), NO_IDENTITY));
      }
    }
    return wire.build().toByteString();
  }
}
