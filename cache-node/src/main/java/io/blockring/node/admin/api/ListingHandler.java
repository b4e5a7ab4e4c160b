package io.blockring.node.admin.api;

import io.blockring.client.names.ListPage;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.node.admin.http.AdminAccess;
import io.blockring.node.admin.http.AdminLimits;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Reply;
import io.blockring.node.admin.http.Route;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.metadata.Listings;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.warmup.Glob;
import io.blockring.wire.v1.Import;
import io.blockring.wire.v1.NamePage;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** The endpoints that list names, imports, and events of buckets. */
public record ListingHandler(
    ListingOperations listings, Namespace namespace, WarmupsHandler.Urls urls) {
  /** One request looks at this many known names. The next one goes on from there. */
  private static final int MAX_INDEXED = 200_000;

  /** The same limit where each thousand names cost a request to the bucket. */
  private static final int MAX_LISTED = 10_000;

  private static final int PAGE = 1_000;

  /** SNS waits 15 s for the answer to its message. */
  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(10);

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "list", this::list, "path", "delimiter", "start-after", "limit", "from"),
        Route.of(
            "GET",
            "find",
            this::find,
            "path",
            "name",
            "larger",
            "newer",
            "start-after",
            "limit",
            "from"),
        Route.of("GET", "usage", this::usage, "path", "depth", "start-after", "from"),
        Route.of("GET", "imports", _ -> Map.of("imports", listings.lastImports())),
        Route.of("POST", "imports", this::startImport),
        Route.of("GET", "imports/{id}", this::importOf),
        Route.of("DELETE", "imports/{id}", call -> listings.cancelImport(call.variable("id"))),
        Route.of("POST", "events", this::events, "token"));
  }

  private NamePage list(Call call) throws OperationException, ReadException {
    String path = urls.pathOf(call.parameter("path"), call.scope());
    int limit = limit(call);
    if (path.equals("/")) {
      return volumes(call.asker());
    }
    VolumePath found = found(call, path);
    String startAfter = call.parameter("start-after", "");
    return message(
        path, found, page(call, found, call.parameter("delimiter", ""), startAfter, limit));
  }

  private NamePage volumes(ApiKey asker) {
    NamePage.Builder page = NamePage.newBuilder().setPath("/");
    namespace.volumes().stream()
        .filter(volume -> asker.maySee(volume.name()))
        .forEach(
            volume ->
                page.addEntriesBuilder().setPath("/" + volume.name() + "/").setIsPrefix(true));
    return page.build();
  }

  /** Turns a page of keys into a page of paths, which the caller can send back. */
  public static NamePage message(String path, VolumePath found, ListPage page) {
    NamePage.Builder message =
        NamePage.newBuilder()
            .setPath(path)
            .setNextStartAfter(page.nextStartAfter())
            .setAsOfEpochMillis(page.asOfEpochMillis());
    for (ListPage.Entry entry : page.entries()) {
      message
          .addEntriesBuilder()
          .setPath(found.pathOf(entry.name()))
          .setIsPrefix(entry.isPrefix())
          .setSizeBytes(entry.size())
          .setEtag(entry.etag())
          .setLastModifiedEpochMillis(entry.lastModifiedEpochMillis());
    }
    return message.build();
  }

  private static int limit(Call call) throws OperationException {
    return call.parameter(
        "limit", AdminLimits.DEFAULT_LIST_ENTRIES, 1, AdminLimits.MAX_LIST_ENTRIES);
  }

  private VolumePath found(Call call, String path) throws OperationException {
    call.requireMayRead(path);
    return VolumePath.of(namespace, call.asker(), "path", path);
  }

  /** With {@code from=index}, the names of an imported volume may have any age. */
  private ListPage page(Call call, VolumePath in, String delimiter, String startAfter, int limit)
      throws OperationException, ReadException {
    Listings.Query query = new Listings.Query(in.key(), delimiter, startAfter, limit);
    String from = call.parameter("from", "bucket");
    if (from.equals("bucket")) {
      return listings.listAnew(in.volume(), query, call.scope());
    }
    if (!from.equals("index")) {
      throw OperationException.badInput("parameter from", from, "bucket or index");
    }
    ListPage known =
        listings.isImported(in.volume())
            ? listings.listKnown(in.volume(), query, call.scope())
            : null;
    return known != null
        ? known
        : namespace.list(in.volume(), in.key(), delimiter, startAfter, limit, call.scope());
  }

  private static int maxNames(ListPage page) {
    return page.asOfEpochMillis() == 0 ? MAX_LISTED : MAX_INDEXED;
  }

  private NamePage find(Call call) throws OperationException, ReadException {
    String path = call.parameter("path");
    VolumePath found = found(call, path);
    NameFilter filter =
        NameFilter.of(
            call.parameter("name", ""), call.wholeNumber("larger"), call.wholeNumber("newer"));
    int limit = limit(call);
    List<ListPage.Entry> matches = new ArrayList<>();
    String startAfter = call.parameter("start-after", "");
    ListPage page;
    int looked = 0;
    do {
      page = page(call, found, "", startAfter, PAGE);
      startAfter = page.nextStartAfter();
      for (ListPage.Entry entry : page.entries()) {
        if (filter.accepts(entry)) {
          matches.add(entry);
          if (matches.size() == limit) {
            boolean isLast = page.isLast() && entry.equals(page.entries().getLast());
            return message(
                path,
                found,
                new ListPage(matches, isLast ? "" : entry.name(), page.asOfEpochMillis()));
          }
        }
      }
      looked += PAGE;
    } while (!startAfter.isEmpty() && looked < maxNames(page));
    return message(path, found, new ListPage(matches, startAfter, page.asOfEpochMillis()));
  }

  private UsageSums.Usage usage(Call call) throws OperationException, ReadException {
    VolumePath found = found(call, call.parameter("path"));
    UsageSums sums = new UsageSums(found, call.parameter("depth", 0, 0, AdminLimits.MAX_DEPTH));
    String startAfter = call.parameter("start-after", "");
    ListPage page;
    int looked = 0;
    do {
      page = page(call, found, "", startAfter, PAGE);
      page.entries().forEach(sums::add);
      startAfter = page.nextStartAfter();
      looked += PAGE;
    } while (!startAfter.isEmpty() && looked < maxNames(page));
    return sums.status(startAfter, page.asOfEpochMillis());
  }

  private Reply startImport(Call call) throws OperationException {
    String path = call.fields(Set.of("path")).text("path");
    VolumePath found = VolumePath.of(namespace, call.asker(), "path", path);
    if (!found.key().isEmpty()) {
      throw OperationException.badInput(
          "path", path, "a volume, /" + found.volume().name() + ": an import lists all of it");
    }
    return new Reply.Json(201, listings.startImport(found.volume()), List.of());
  }

  private Import importOf(Call call) throws OperationException {
    String id = call.variable("id");
    for (Import one : listings.lastImports()) {
      if (one.getId().equals(id)) {
        return one;
      }
    }
    throw new OperationException(
        OperationException.Kind.NOT_FOUND, "no volume's last import is '" + id + "'");
  }

  private Map<String, Integer> events(Call call) throws OperationException, InterruptedException {
    String signature = call.signature();
    if (signature != null && !listings.isSigned(call.body(), signature)) {
      throw new OperationException(
          OperationException.Kind.UNAUTHORIZED,
          "the signature, password or token does not match security.eventsSecretFile");
    }
    if (signature == null && call.asker().equals(ApiKey.ANYONE) && listings.mustBeSigned()) {
      throw new OperationException(
          OperationException.Kind.UNAUTHORIZED,
          "send "
              + AdminAccess.SIGNATURE_HEADER
              + ": sha256=HMAC of the body in hex, or the secret as the password or as ?token=");
    }
    BucketEvents events = BucketEvents.parse(call.body());
    URI confirmation = events.confirmation();
    if (confirmation != null) {
      BucketEvents.confirm(confirmation, CONFIRMATION_TIMEOUT);
    }
    listings.changed(events.changed());
    return Map.of("taken", events.changed().size(), "ignored", events.ignored());
  }

  /**
   * What a search looks for.
   *
   * @param glob the key must match it
   * @param leastBytes the smallest size that matches
   * @param newerEpochMillis the object must be newer; 0 for any time
   */
  record NameFilter(Glob glob, long leastBytes, long newerEpochMillis) {

    boolean accepts(ListPage.Entry entry) {
      if (entry.isPrefix()
          || entry.size() < leastBytes
          || (newerEpochMillis > 0 && entry.lastModifiedEpochMillis() <= newerEpochMillis)) {
        return false;
      }
      return glob.matches(entry.name());
    }

    /** An empty pattern takes any name. */
    static NameFilter of(String pattern, long leastBytes, long newerEpochMillis)
        throws OperationException {
      if (pattern.length() > Glob.MAX_CHARACTERS) {
        throw OperationException.badInput(
            "name", pattern, "at most " + Glob.MAX_CHARACTERS + " characters");
      }
      return new NameFilter(
          new Glob(pattern.isEmpty() ? "*" : pattern), leastBytes, newerEpochMillis);
    }
  }
}
