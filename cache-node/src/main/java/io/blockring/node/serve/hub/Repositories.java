package io.blockring.node.serve.hub;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.flow.Caches;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ObjectName;
import io.blockring.client.names.Version;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.client.read.TrafficClass;
import io.blockring.node.config.NodeSettings;
import io.blockring.node.metadata.MetadataCache;
import io.blockring.node.volumes.OperationException;
import io.blockring.node.volumes.Volume;
import io.blockring.node.volumes.VolumeTable;
import io.blockring.origin.hub.Access;
import io.blockring.origin.hub.Document;
import io.blockring.origin.hub.HubOrigin;
import io.blockring.origin.hub.Repository;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Opens the repositories of a node's Hub volumes for their readers. Safe for many threads. */
public final class Repositories {
  private static final Logger log = LoggerFactory.getLogger(Repositories.class);
  private static final String SCHEME = "hf://";
  private static final Pattern URL =
      Pattern.compile(
          SCHEME
              + "(?:(?<data>datasets/)|models/)?(?<id>[^/@]+(?:/[^/@]+)?)"
              + "(?:@(?<revision>refs/(?:pr|convert)/[^/]+|[^/]+))?(?:/(?<path>.*))?");
  private static final int MAX_REMEMBERED = 10_000;
  private static final int NAMES_AT_A_TIME = 1_000;
  private static final Duration REMEMBERED_FOR = Duration.ofHours(1);
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private record Hub(Volume volume, HubOrigin origin) {}

  private final VolumeTable volumes;
  private final MetadataCache metadata;
  private final HubAccess access;
  private final Cache<ObjectName, Boolean> remembered =
      Caches.expiring(MAX_REMEMBERED, REMEMBERED_FOR);

  public Repositories(VolumeTable volumes, MetadataCache metadata) {
    this.volumes = volumes;
    this.metadata = metadata;
    this.access =
        new HubAccess(metadata.notes, (hub, closed) -> start(() -> askAgain(hub, closed)));
  }

  private static void start(Runnable task) {
    Thread.ofVirtual().name("hub-names").start(task);
  }

  /** Whether a node with these settings has a volume of a Hub, or may be given one. */
  public static boolean mayExist(NodeSettings settings) {
    return settings.security().declaredOrigins().contains(SCHEME)
        || settings.volumes().values().stream()
            .anyMatch(volume -> volume.authoritativeOrigin().url().equals(SCHEME));
  }

  /** Returns the first volume, in the order of the names, whose allow-list has the repository. */
  private Hub hubOf(Repository repository) throws HubException {
    for (Volume volume : volumes.all()) {
      HubOrigin origin = volume.origin().unwrap(HubOrigin.class);
      if (origin != null && origin.allows(repository)) {
        return new Hub(volume, origin);
      }
    }
    throw HubException.notAllowed(repository.toString());
  }

  /**
   * Opens a repository, if the Hub lets this reader in.
   *
   * @param token empty for a reader without one
   */
  View open(Repository repository, String token, ReadScope scope)
      throws HubException, ReadException {
    Hub hub = hubOf(repository);
    HubAccess.Verdict verdict = access.check(hub.volume(), hub.origin(), repository, token, scope);
    if (!verdict.access().isYes()) {
      throw HubException.refused(repository, verdict.access(), !token.isEmpty());
    }
    return verdict.access() == Access.PUBLIC
        ? new View(metadata, hub.volume(), repository, true, verdict.isStale())
        : granted(hub, repository, verdict.isStale(), scope);
  }

  /** Asks the Hub of the first volume whose token this is. */
  Document whoami(String token, ReadScope scope) throws HubException {
    HubOrigin hub =
        volumes.all().stream()
            .flatMap(volume -> Stream.ofNullable(volume.origin().unwrap(HubOrigin.class)))
            .findFirst()
            .orElseThrow(() -> new HubException(404, "this node has no volume of the Hub"));
    if (token.isEmpty()) {
      throw new HubException(401, "the request has no token: set HF_TOKEN");
    }
    try {
      return hub.whoami(token, scope.deadlineNanos());
    } catch (OriginException e) {
      throw new HubException(503, String.valueOf(e.getMessage()));
    }
  }

  /** Opens a repository for a request that has a {@linkplain HubAccess#ticket ticket}. */
  View openWithTicket(Repository repository, String ticket, ReadScope scope)
      throws HubException, ReadException {
    Hub hub = hubOf(repository);
    return !ticket.isEmpty() && access.isValid(hub.volume(), repository, ticket, scope)
        ? granted(hub, repository, true, scope)
        : open(repository, "", scope);
  }

  /** The open view comes first, because a warm-up has left its names there. */
  private View granted(Hub hub, Repository repository, boolean isStale, ReadScope scope)
      throws ReadException {
    View open = new View(metadata, hub.volume(), repository, false, isStale);
    if (hub.origin().sharesGated() && open.find(repository.folder(), scope) != null) {
      return open;
    }
    Volume restricted = Objects.requireNonNull(hub.volume().restricted());
    return new View(metadata, restricted, repository, false, isStale);
  }

  /** Has the cluster learn all names of a commit in the background, for a later outage. */
  void remember(Snapshot snapshot) {
    ObjectName name = new ObjectName(snapshot.view().volume().id(), snapshot.folder());
    if (snapshot.view().isStale() || remembered.asMap().putIfAbsent(name, true) != null) {
      return;
    }
    Supplier<ReadScope> scopes = () -> ReadScope.of(TrafficClass.READ_AHEAD, TIMEOUT);
    start(() -> {
      try {
        listAbove(snapshot.view(), scopes.get());
        snapshot.list("", true, scopes, (_, _) -> {});
      } catch (ReadException | IOException e) {
        remembered.invalidate(name);
        log.debug("{} was not listed: {}", name.key(), e.getMessage());
      }
    });
  }

  /** Asks about all known files of a repository, so that an outage cannot bring them back. */
  private void askAgain(Volume volume, Repository repository) {
    View open = new View(metadata, volume, repository, false, false);
    try {
      for (String after = ""; ; ) {
        ReadScope scope = ReadScope.of(TrafficClass.READ_AHEAD, TIMEOUT);
        ListPage.Query query = new ListPage.Query(repository.folder(), "", after, NAMES_AT_A_TIME);
        List<ObjectName> names =
            metadata.listings.knownVersions(volume.info(), query, scope).stream()
                .map(Version::name)
                .toList();
        if (names.isEmpty()) {
          return;
        }
        metadata.question(names);
        for (ObjectName name : names) {
          open.find(name.key(), scope);
        }
        after = names.getLast().key();
      }
    } catch (ReadException e) {
      log.warn(
          "{} is no longer public, but an outage may still show its files: {}",
          repository,
          e.getMessage());
    }
  }

  /** A client on a mount looks for more names in these folders. In an outage they are missing. */
  private static void listAbove(View view, ReadScope scope) throws ReadException {
    Repository repository = view.repository();
    for (String folder :
        List.of("", repository.folder(), repository.refs(), repository.snapshots())) {
      String after = "";
      do {
        after = view.list(folder, "/", after, scope).nextStartAfter();
      } while (!after.isEmpty());
    }
  }

  /**
   * Returns the path that {@code hf://[datasets/]ORG/NAME[@REVISION][/PATH]} means now, in the
   * folder of a commit. Any other text is returned as it is.
   */
  public String pathOf(String given, ReadScope scope) throws OperationException {
    if (!given.startsWith(SCHEME)) {
      return given;
    }
    Matcher url = URL.matcher(given);
    Repository repository =
        url.matches() ? Repository.of(url.group("data") != null, url.group("id")) : null;
    if (repository == null) {
      throw OperationException.badInput(
          "path", given, "hf://[datasets/]ORG/NAME[@REVISION][/PATH]");
    }
    try {
      View view = openWithoutToken(repository, scope);
      String revision = Objects.requireNonNullElse(url.group("revision"), "main");
      Snapshot snapshot = view.snapshot(HubRequest.name(revision), scope);
      remember(snapshot);
      String path = Objects.requireNonNullElse(url.group("path"), "");
      return "/" + view.volume().name() + "/" + snapshot.folder() + path;
    } catch (ReadException e) {
      throw OperationException.of(e);
    } catch (HubException e) {
      OperationException.Kind kind =
          e.status == 503 ? OperationException.Kind.UNAVAILABLE : OperationException.Kind.NOT_FOUND;
      throw new OperationException(kind, String.valueOf(e.getMessage()));
    }
  }

  private View openWithoutToken(Repository repository, ReadScope scope)
      throws HubException, ReadException {
    Hub hub = hubOf(repository);
    View shared = new View(metadata, hub.volume(), repository, false, false);
    try {
      return open(repository, "", scope);
    } catch (HubException | ReadException e) {
      if (shared.find(repository.folder(), scope) != null) {
        return shared;
      }
      if (e instanceof ReadException outage) {
        throw outage;
      }
      throw new HubException(
          404,
          repository
              + " does not exist on the Hub, or it is gated or private. Such a repository needs"
              + " shareGated, and a tokenFile that may read it");
    }
  }
}
