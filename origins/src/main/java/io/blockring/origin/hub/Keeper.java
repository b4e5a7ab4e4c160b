package io.blockring.origin.hub;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Expiry;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.metadata.Folder;
import io.blockring.client.names.ListPage;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.hub.HubClient.Address;
import io.blockring.origin.hub.Question.Answer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the Hub on behalf of the whole cluster, for the repositories that the ring gives to this
 * node. It keeps verdicts, trees and addresses in memory, and concurrent equal questions share one
 * request. A ref is always asked anew, because the metadata cache decides how long it counts. Safe
 * for many threads.
 */
final class Keeper {
  /** The Hub's signed addresses last for an hour. */
  static final Duration ADDRESS_FOR = Duration.ofMinutes(50);

  static final int MAX_ENTRIES = 10_000;

  private static final Logger log = LoggerFactory.getLogger(Keeper.class);
  private static final int MAX_TOKENS = 4;
  private static final Duration YES_FOR = Duration.ofMinutes(5);
  private static final Duration NO_FOR = Duration.ofMinutes(1);

  /** A large tree takes longer than its first reader waits. The next reader gets it. */
  private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(5);

  /** The ref names that have more parts. A branch with a slash is a key without a known folder. */
  private static final Set<String> FOLDERS_OF_REFS =
      Set.of("", "refs/", "refs/pr/", "refs/convert/");

  /** An empty token stands for everybody. */
  private record Reader(Repository repository, String token) {}

  /** The copies of a repository that has become private must not show its later commits. */
  private record Snapshot(String folder, boolean isOfCopies) {}

  private interface Load<V> {
    @Nullable V until(long deadlineNanos) throws OriginException, InterruptedException;
  }

  private interface Errand {
    Answer run(Visit visit) throws OriginException;
  }

  private final HubApi hub;
  private final Archive archive;
  private final Supplier<String> serviceToken;
  private final boolean sharesGated;
  private final ConcurrentMap<Object, Future<?>> loading = new ConcurrentHashMap<>();
  private final OncePerMinute hints = new OncePerMinute(System::nanoTime);
  private final Cache<Reader, Access> verdicts =
      Caffeine.newBuilder()
          .maximumSize(MAX_ENTRIES)
          .expireAfter(
              Expiry.writing((Reader _, Access access) -> access.isYes() ? YES_FOR : NO_FOR))
          .build();
  private final Cache<Snapshot, Tree> trees =
      Caffeine.newBuilder()
          .maximumWeight(Tree.MAX_FILES + MAX_ENTRIES)
          .weigher((Snapshot _, Tree tree) -> 1 + tree.size())
          .expireAfterAccess(Duration.ofDays(1))
          .build();
  private final Cache<Repository, Boolean> archived =
      Caffeine.newBuilder().maximumSize(MAX_ENTRIES).expireAfterWrite(NO_FOR).build();
  private final Cache<HubFile, Address> addresses =
      Caffeine.newBuilder().maximumSize(MAX_ENTRIES).expireAfterWrite(ADDRESS_FOR).build();

  /** The commit that came with a verdict just now. It is a guess, and never an answer. */
  private final Cache<Repository, String> latest =
      Caffeine.newBuilder()
          .maximumSize(MAX_ENTRIES)
          .expireAfterWrite(Duration.ofSeconds(2))
          .build();

  /** The restricted view fetches with the tokens of the last readers that the Hub let in. */
  private final Cache<Repository, List<String>> readerTokens =
      Caffeine.newBuilder().maximumSize(MAX_ENTRIES).expireAfterWrite(Duration.ofHours(6)).build();

  /**
   * @param serviceToken supplies an empty text for a volume without a token
   */
  Keeper(HubApi hub, Archive archive, Supplier<String> serviceToken, boolean sharesGated) {
    this.hub = hub;
    this.archive = archive;
    this.serviceToken = serviceToken;
    this.sharesGated = sharesGated;
  }

  Answer answer(Repository repository, Question question, long deadlineNanos) {
    try {
      return switch (question) {
        case Question.MayRead asked ->
            new Answer(mayRead(repository, asked.token(), deadlineNanos), List.of(), null, null);
        case Question.Find asked ->
            visit(
                repository,
                asked.isRestricted(),
                deadlineNanos,
                visit -> Answer.of(visit.find(asked.key()).stream().toList()));
        case Question.Names asked ->
            visit(
                repository,
                asked.isRestricted(),
                deadlineNanos,
                visit -> Answer.of(visit.list(asked)));
        case Question.Locate asked ->
            visit(
                repository,
                asked.isRestricted(),
                deadlineNanos,
                visit -> new Answer(null, List.of(), visit.locate(asked), null));
      };
    } catch (OriginException e) {
      return Answer.of(e);
    }
  }

  /** A token that is revoked, or has used up its rate limit, must not stop the other readers. */
  private Answer visit(
      Repository repository, boolean isRestricted, long deadlineNanos, Errand errand)
      throws OriginException {
    if (!isRestricted) {
      return errand.run(new Visit(repository, null, deadlineNanos));
    }
    OriginException refusal =
        new OriginException(
            Kind.UNAVAILABLE, "the Hub has not confirmed a reader's token for " + repository);
    for (String token : readerTokens.asMap().getOrDefault(repository, List.of())) {
      try {
        return errand.run(new Visit(repository, token, deadlineNanos));
      } catch (OriginException e) {
        if (e.kind() == Kind.DENIED) {
          verdicts.invalidate(new Reader(repository, token));
        } else if (e.kind() != Kind.THROTTLED) {
          throw e;
        }
        refusal = e;
      }
    }
    throw refusal;
  }

  private Access mayRead(Repository repository, String token, long deadlineNanos)
      throws OriginException {
    Access anybody = verdict(repository, "", deadlineNanos);
    Access own =
        anybody.isYes() || token.isEmpty() ? anybody : verdict(repository, token, deadlineNanos);
    if (own == Access.GRANTED) {
      readerTokens
          .asMap()
          .merge(
              repository,
              List.of(token),
              (earlier, last) ->
                  Stream.concat(last.stream(), earlier.stream())
                      .distinct()
                      .limit(MAX_TOKENS)
                      .toList());
    }
    if (own != Access.NOT_FOUND) {
      return own;
    }
    // A removed repository stays public in a mirror, unless that may have copied gated ones.
    return !sharesGated && isArchived(repository, anybody, deadlineNanos) ? Access.PUBLIC : anybody;
  }

  private Access verdict(Repository repository, String token, long deadlineNanos)
      throws OriginException {
    Load<Access> check =
        until ->
            token.isEmpty()
                ? hub.visibility(
                    repository, serviceToken.get(), commit -> latest.put(repository, commit), until)
                : hub.check(repository, token, until);
    return Objects.requireNonNull(
        cached(verdicts, new Reader(repository, token), check, deadlineNanos));
  }

  /** Whether the repository is gone or private at the Hub, and a mirror's bucket has copies. */
  private boolean isArchived(Repository repository, Access anybody, long deadlineNanos)
      throws OriginException {
    return anybody == Access.NOT_FOUND
        && Boolean.TRUE.equals(
            cached(archived, repository, until -> archive.has(repository, until), deadlineNanos));
  }

  /** One question about a repository, with the token that its view may use. */
  private final class Visit {
    private final Repository repository;
    private final long deadlineNanos;

    /** Null when this view must not ask the Hub about the repository. */
    private final @Nullable String token;

    /** Whether the view has the repository, from the Hub or from a mirror's bucket alone. */
    private final boolean exists;

    /**
     * @param readerToken null for the open view
     */
    Visit(Repository repository, @Nullable String readerToken, long deadlineNanos)
        throws OriginException {
      this.repository = repository;
      this.deadlineNanos = deadlineNanos;
      this.token = readerToken != null ? readerToken : isOpen() ? serviceToken.get() : null;
      this.exists =
          token != null
              || isArchived(repository, verdict(repository, "", deadlineNanos), deadlineNanos);
    }

    /** Whether the ports without a reader's token have the repository. */
    private boolean isOpen() throws OriginException {
      Access anybody = verdict(repository, "", deadlineNanos);
      String service = serviceToken.get();
      boolean isOpen =
          anybody.isYes()
              || (sharesGated
                  && !service.isEmpty()
                  && verdict(repository, service, deadlineNanos).isYes());
      if (!isOpen && anybody == Access.GATED && hints.isDue(repository.toString())) {
        log.info(
            "{} is gated. Only the Hub endpoint serves it, unless shareGated is set and the"
                + " volume's token may read it",
            repository);
      }
      return isOpen;
    }

    Optional<HubFile> find(String key) throws OriginException {
      if (!exists || !key.startsWith(repository.refs())) {
        return Optional.ofNullable(tree(key)).map(tree -> tree.file(key));
      }
      String ref = key.substring(repository.refs().length());
      if (!Repository.isPath(ref)
          || Repository.isCommit(ref)
          || FOLDERS_OF_REFS.contains(ref + "/")) {
        return Optional.empty();
      }
      String guess = ref.equals("main") ? latest.asMap().remove(repository) : null;
      if (guess != null) {
        // The reader asks for the tree next, and meets any failure then.
        Thread.ofVirtual()
            .name("hub-load")
            .start(new FutureTask<>(() -> tree(repository.snapshot(guess)) != null));
      }
      String commit = token == null ? null : hub.commit(repository, ref, token, deadlineNanos);
      return Optional.ofNullable(commit != null ? commit : archive.commit(key, deadlineNanos))
          .map(found -> HubFile.ref(key, found));
    }

    /** Above the commits, it names only the two folders that every repository has. */
    List<HubFile> list(Question.Names asked) throws OriginException {
      String prefix = asked.key();
      Tree tree = tree(prefix);
      if (tree != null) {
        return tree.list(prefix, asked.delimiter(), asked.startAfter(), asked.maxNames());
      }
      if (!exists) {
        return List.of();
      }
      if (asked.delimiter().equals(ListPage.ANY_NAME)) {
        boolean isFolder =
            List.of(repository.folder(), repository.snapshots()).contains(prefix)
                || FOLDERS_OF_REFS.stream().anyMatch(one -> prefix.equals(repository.refs() + one));
        return isFolder ? List.of(HubFile.folder(prefix)) : List.of();
      }
      return Stream.of(repository.refs(), repository.snapshots())
          .filter(name -> name.startsWith(prefix) && !name.equals(prefix))
          .filter(
              name -> asked.delimiter().equals("/") && Folder.isBefore(asked.startAfter(), name))
          .map(HubFile::folder)
          .toList();
    }

    /** A key and a hash that do not belong together would store wrong bytes under that hash. */
    Address locate(Question.Locate asked) throws OriginException {
      HubFile file = asked.file();
      String commit = repository.commitOf(file.key());
      Tree tree = tree(file.key());
      if (commit == null || tree == null || !file.equals(tree.file(file.key()))) {
        throw new OriginException(
            Kind.CHANGED, "the Hub has no " + file.key() + " with the hash " + file.hash());
      }
      if (token == null) {
        throw new OriginException(Kind.DENIED, "only the mirror's bucket has " + file.key());
      }
      if (asked.refused() != null) {
        addresses.asMap().remove(file, asked.refused());
      }
      Load<Address> resolve = until -> hub.address(repository, commit, file, token, until);
      return Objects.requireNonNull(cached(addresses, file, resolve, deadlineNanos));
    }

    /** Returns the tree of the commit in which a key lies; null when there is none. */
    private @Nullable Tree tree(String key) throws OriginException {
      String commit = repository.commitOf(key);
      if (!exists || commit == null) {
        return null;
      }
      String folder = repository.snapshot(commit);
      Load<Tree> load =
          until -> {
            Tree tree = token == null ? null : hub.tree(repository, commit, token, until);
            return tree != null ? tree : archive.tree(folder, until);
          };
      return cached(trees, new Snapshot(folder, token == null), load, deadlineNanos);
    }
  }

  /** The load has its own thread, so that a reader that leaves does not break it. */
  @SuppressWarnings("unchecked") // Each cache has its own type of keys.
  private <K, V> @Nullable V cached(Cache<K, V> cache, K key, Load<V> load, long deadlineNanos)
      throws OriginException {
    V known = cache.getIfPresent(key);
    if (known != null) {
      return known;
    }
    if (Thread.currentThread().isInterrupted() || deadlineNanos - System.nanoTime() <= 0) {
      throw OriginException.ofCaller(Kind.UNAVAILABLE, "the reader has left", Duration.ZERO, null);
    }
    FutureTask<@Nullable V> own =
        new FutureTask<>(
            () -> {
              try {
                V value = cache.getIfPresent(key);
                value =
                    value != null ? value : load.until(System.nanoTime() + LOAD_TIMEOUT.toNanos());
                if (value != null) {
                  cache.put(key, value);
                }
                return value;
              } finally {
                loading.remove(key);
              }
            });
    Future<?> other = loading.putIfAbsent(key, own);
    if (other == null) {
      Thread.ofVirtual().name("hub-load").start(own);
    }
    try {
      return (V)
          (other == null ? own : other)
              .get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof OriginException refusal
          ? refusal
          : new OriginException(Kind.UNAVAILABLE, "the request broke: " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new OriginException(Kind.UNAVAILABLE, "the Hub did not answer before the deadline", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw OriginException.ofCaller(Kind.UNAVAILABLE, "interrupted", Duration.ZERO, e);
    }
  }
}
