package io.blockring.node.admin.api;

import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeInfo;
import io.blockring.client.read.Namespace;
import io.blockring.client.read.ReadException;
import io.blockring.node.admin.http.AdminLimits;
import io.blockring.node.admin.http.Call;
import io.blockring.node.admin.http.Reply;
import io.blockring.node.admin.http.Route;
import io.blockring.node.config.security.ApiKey;
import io.blockring.node.metadata.Listings;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.VolumePath;
import io.blockring.node.warm.Imports;
import io.blockring.wire.v1.NamePage;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The endpoints that list names, add their sizes up, and import them. */
public record ListingHandler(
    Listings listings, Imports imports, Namespace namespace, WarmupsHandler.Urls urls) {
  /** One request looks at this many known names. The next one goes on from there. */
  private static final int MAX_INDEXED = 200_000;

  /** The same limit where each thousand names cost a request to the bucket. */
  private static final int MAX_LISTED = 10_000;

  private static final int PAGE = 1_000;

  public List<Route> routes() {
    return List.of(
        Route.of("GET", "list", this::list, "path", "delimiter", "start-after", "limit", "from"),
        Route.of("GET", "usage", this::usage, "path", "depth", "start-after", "from"),
        Route.of("GET", "imports", _ -> Map.of("imports", imports.all())),
        Route.of("POST", "imports", this::startImport),
        Route.of("GET", "imports/{id}", call -> imports.get(call.variable("id"))),
        Route.of("DELETE", "imports/{id}", call -> imports.cancel(call.variable("id"))));
  }

  private NamePage list(Call call) throws OperationException, ReadException {
    String path = urls.pathOf(call.parameter("path"), call.scope());
    int limit =
        call.parameter("limit", AdminLimits.DEFAULT_LIST_ENTRIES, 1, AdminLimits.MAX_LIST_ENTRIES);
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
    for (VolumeInfo volume : namespace.volumes()) {
      if (asker.maySee(volume.name())) {
        page.addEntriesBuilder().setPath("/" + volume.name() + "/").setIsPrefix(true);
      }
    }
    return page.build();
  }

  /** Turns a page of keys into a page of paths, which the caller can send back. */
  private static NamePage message(String path, VolumePath found, ListPage page) {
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

  private VolumePath found(Call call, String path) throws OperationException {
    call.requireMayRead(path);
    return VolumePath.of(namespace, call.asker(), "path", path);
  }

  /** With {@code from=index}, the names of an imported volume may have any age. */
  private ListPage page(Call call, VolumePath in, String delimiter, String startAfter, int limit)
      throws OperationException, ReadException {
    ListPage.Query query = new ListPage.Query(in.key(), delimiter, startAfter, limit);
    String from = call.parameter("from", "bucket");
    if (from.equals("bucket")) {
      return listings.load(in.volume(), query, call.scope()).page();
    }
    if (!from.equals("index")) {
      throw OperationException.badInput("parameter from", from, "bucket or index");
    }
    ListPage known =
        imports.record(in.volume().id()).getIsImported()
            ? listings.known(in.volume(), query, call.scope())
            : null;
    return known != null ? known : namespace.list(in.volume(), query, call.scope());
  }

  /** The objects below a directory, at any depth. */
  record Sum(String path, long objects, long sizeBytes) {
    Sum plus(Sum other) {
      return new Sum(path, objects + other.objects, sizeBytes + other.sizeBytes);
    }
  }

  /** Adds up one part of a listing. The caller adds the parts. */
  private Map<String, Object> usage(Call call) throws OperationException, ReadException {
    VolumePath found = found(call, call.parameter("path"));
    int depth = call.parameter("depth", 0, 0, AdminLimits.MAX_DEPTH);
    Map<String, Sum> directories = new LinkedHashMap<>();
    long objects = 0;
    long bytes = 0;
    int looked = 0;
    ListPage page = new ListPage(List.of(), call.parameter("start-after", ""));
    do {
      page = page(call, found, "", page.nextStartAfter(), PAGE);
      for (ListPage.Entry entry : page.entries()) {
        objects++;
        bytes += entry.size();
        int slash = entry.name().indexOf('/', found.key().length());
        for (int level = 0; level < depth && slash >= 0; level++) {
          String path = found.pathOf(entry.name().substring(0, slash + 1));
          directories.merge(path, new Sum(path, 1, entry.size()), Sum::plus);
          slash = entry.name().indexOf('/', slash + 1);
        }
      }
      looked += PAGE;
    } while (!page.isLast() && looked < (page.asOfEpochMillis() == 0 ? MAX_LISTED : MAX_INDEXED));
    return Map.of(
        "path", found.pathOf(found.key()),
        "objects", objects,
        "sizeBytes", bytes,
        "directories", directories.values(),
        "nextStartAfter", page.nextStartAfter(),
        "asOfEpochMillis", page.asOfEpochMillis());
  }

  private Reply startImport(Call call) throws OperationException {
    String path = call.fields("path").text("path");
    VolumePath found = VolumePath.of(namespace, call.asker(), "path", path);
    if (!found.key().isEmpty()) {
      throw OperationException.badInput(
          "path", path, "a volume, /" + found.volume().name() + ": an import lists all of it");
    }
    return Reply.json(201, imports.start(found.volume()));
  }
}
