package io.blockring.origin.hub;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Expiry;
import io.blockring.client.flow.Caches;
import io.blockring.client.flow.OncePerMinute;
import io.blockring.client.metadata.Folder;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ListPage.Entry;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.OriginContext;
import io.blockring.origin.hub.HubClient.Address;
import io.blockring.origin.hub.Question.Answer;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the Hub on behalf of the whole cluster, for the repositories that the ring gives to this
 * node. Concurrent equal questions share one request. Trees and documents go to the metadata cache.
 * Tokens, verdicts and signed addresses stay in memory. A ref is always asked anew, because the
 * metadata cache decides how long it counts. Safe for many threads.
 */
final class Keeper {
  /** The Hub's signed addresses last for an hour. */
  static final Duration ADDRESS_FOR = Duration.ofMinutes(50);

  private static final int MAX_ENTRIES = 10_000;

  /** Anybody can invent documents, and their loads must not fill the queue for the Hub's API. */
  static final int MAX_RELAYS = 32;

  private static final Logger log = LoggerFactory.getLogger(Keeper.class);
  private static final int MAX_TOKENS = 4;
  private static final Duration YES_FOR = Duration.ofMinutes(5);
  private static final Duration NO_FOR = Duration.ofMinutes(1);

  /** A commit never changes, but a proxy may have listed it wrongly. */
  private static final Duration TREE_FOR = Duration.ofDays(1);

  /** A large tree takes longer than its first reader waits. The next reader gets it. */
  private static final Duration LOAD_TIMEOUT = Duration.ofMinutes(5);

  /** The ref names that have more parts. A branch with a slash is a key without a known folder. */
  private static final Set<String> FOLDERS_OF_REFS =
      Set.of("", "refs/", "refs/pr/", "refs/convert/");

  /** An empty token stands for everybody. */
  private record Reader(Repository repository, String token) {}

  private interface Load<V> {
    @Nullable V until(long deadlineNanos) throws OriginException, InterruptedException;
  }

  private interface Errand<T> {
    T run(Visit visit) throws OriginException;
  }

  final HubApi hub;
  final OriginContext.Members members;
  final Archive archive;
  private final Supplier<String> serviceToken;
  final boolean sharesGated;
  private final ConcurrentMap<Object, Future<?>> loading = new ConcurrentHashMap<>();
  private final OncePerMinute hints = new OncePerMinute(System::nanoTime);
  private final Cache<Reader, Access> verdicts =
      Caches.builder(MAX_ENTRIES)
          .expireAfter(
              Expiry.writing((Reader _, Access access) -> access.isYes() ? YES_FOR : NO_FOR))
          .build();
  private final Cache<Repository, Boolean> archived = table(NO_FOR);
  private final Cache<Entry, Address> addresses = table(ADDRESS_FOR);

  /** The last seen commit of {@code main}. It never answers for that ref. */
  private final Cache<Repository, String> latest = table(YES_FOR);

  /** The commit that the Hub named when it last said whether everybody may read. */
  private final Cache<Repository, String> judged = table(YES_FOR);

  /** The restricted view fetches with the tokens of the last readers that the Hub let in. */
  private final Cache<Repository, List<String>> readerTokens = table(Duration.ofHours(6));

  /**
   * @param serviceToken supplies an empty text for a volume without a token
   */
  Keeper(
      HubApi hub,
      OriginContext.Members members,
      Archive archive,
      Supplier<String> serviceToken,
      boolean sharesGated) {
    this.hub = hub;
    this.members = members;
    this.archive = archive;
    this.serviceToken = serviceToken;
    this.sharesGated = sharesGated;
  }

  static <K, V> Cache<K, V> table(Duration life) {
    return Caches.expiring(MAX_ENTRIES, life);
  }

  Answer answer(Repository repository, Question question, long deadlineNanos) {
    try {
      return switch (question) {
        case Question.MayRead asked ->
            new Answer(
                mayRead(repository, asked.token(), deadlineNanos), List.of(), null, null, null);
        case Question.Relay asked -> {
          Visit visit = new Visit(repository, asked.token(), deadlineNanos);
          yield new Answer(null, List.of(), null, visit.relay(asked), null);
        }
        case Question.Listing asked ->
            Answer.of(
                visit(repository, asked.isRestricted(), deadlineNanos, one -> one.list(asked)));
        case Question.Where asked -> {
          Address address =
              visit(repository, asked.isRestricted(), deadlineNanos, one -> one.locate(asked));
          yield new Answer(null, List.of(), address, null, null);
        }
      };
    } catch (OriginException e) {
      return Answer.failed(e);
    }
  }

  /** A token that is revoked, or has used up its rate limit, must not stop the other readers. */
  private <T> T visit(
      Repository repository, boolean isRestricted, long deadlineNanos, Errand<T> errand)
      throws OriginException {
    if (!isRestricted) {
      return errand.run(new Visit(repository, "", deadlineNanos));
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
        anybody.isYes() || anybody == Access.RENAMED || token.isEmpty()
            ? anybody
            : verdict(repository, token, deadlineNanos);
    if (own == Access.GRANTED) {
      readerTokens.asMap().merge(repository, List.of(token), Keeper::latestFirst);
    }
    if (own != Access.NOT_FOUND) {
      return own;
    }
    // A removed repository stays public in a mirror, unless that may have copied gated ones.
    return !sharesGated && isArchived(repository, anybody, deadlineNanos) ? Access.PUBLIC : anybody;
  }

  private static List<String> latestFirst(List<String> earlier, List<String> last) {
    return Stream.concat(last.stream(), earlier.stream()).distinct().limit(MAX_TOKENS).toList();
  }

  private Access verdict(Repository repository, String token, long deadlineNanos)
      throws OriginException {
    var named =
        described(repository, "main", "").andThen((head, _) -> judged.put(repository, head));
    Load<Access> check =
        until ->
            token.isEmpty()
                ? hub.visibility(repository, serviceToken.get(), named, until)
                : hub.check(repository, token, until);
    return cached(verdicts, new Reader(repository, token), check, deadlineNanos);
  }

  /**
   * Keeps the description that came with a commit, so that its reader needs no request for it. Only
   * a reader of the description waits for that.
   */
  private BiConsumer<String, HubClient.Reply> described(
      Repository repository, String ref, String readerToken) {
    return (commit, reply) -> {
      if (ref.equals("main")) {
        latest.put(repository, commit);
      }
      var asked = new Question.Relay(repository.folder(), "/revision/" + commit, "", readerToken);
      var _ = start(asked, _ -> HubApi.document(reply).keep(members, asked));
    };
  }

  /** Whether the repository is gone or private at the Hub, and a mirror's bucket has copies. */
  private boolean isArchived(Repository repository, Access anybody, long deadlineNanos)
      throws OriginException {
    return anybody == Access.NOT_FOUND
        && cached(archived, repository, until -> archive.has(repository, until), deadlineNanos);
  }

  /** One question about a repository, with the token that its view may use. */
  private final class Visit {
    private final Repository repository;
    private final long deadlineNanos;
    private final String readerToken;

    /** Null when this view must not ask the Hub about the repository. */
    private final @Nullable String token;

    /** Whether the view has the repository, from the Hub or from a mirror's bucket alone. */
    private final boolean exists;

    /**
     * @param readerToken empty for the open view
     */
    Visit(Repository repository, String readerToken, long deadlineNanos) throws OriginException {
      this.repository = repository;
      this.deadlineNanos = deadlineNanos;
      this.readerToken = readerToken;
      this.token = !readerToken.isEmpty() ? readerToken : isOpen() ? serviceToken.get() : null;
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
                  && anybody != Access.RENAMED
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

    @Nullable Document relay(Question.Relay asked) throws OriginException {
      long others =
          loading.keySet().stream()
              .filter(key -> key instanceof Question.Relay && !key.equals(asked))
              .count();
      if (token == null || others >= MAX_RELAYS) {
        return null;
      }
      Load<Document> load =
          until -> {
            Document known = Document.known(members, asked, until);
            return known != null && known.isFresh(asked)
                ? known
                : hub.relay(repository.api() + asked.target(), asked.form(), token, until)
                    .keep(members, asked);
          };
      return once(asked, load, deadlineNanos);
    }

    private List<Entry> ref(String key) throws OriginException {
      String ref = key.substring(repository.refs().length());
      if (!isRef(ref)) {
        return List.of();
      }
      String guess = ref.equals("main") ? latest.getIfPresent(repository) : null;
      if (guess != null) {
        // The reader asks for the tree next, and meets any failure then.
        var _ = start(shelf(guess), until -> load(guess, first(repository.snapshot(guess)), until));
      }
      var described = described(repository, ref, readerToken);
      String commit =
          token == null ? null : hub.commit(repository, ref, token, described, deadlineNanos);
      commit = commit != null ? commit : archive.commit(key, deadlineNanos);
      return commit == null ? List.of() : List.of(Tree.ref(key, commit));
    }

    private static Question.Listing first(String prefix) {
      return new Question.Listing(false, prefix, "/", "", 1);
    }

    /** Above the commits, it names only the two folders that every repository has. */
    List<Entry> list(Question.Listing asked) throws OriginException {
      String prefix = asked.key();
      String commit = repository.commitOf(prefix);
      if (!exists) {
        return List.of();
      }
      if (commit != null) {
        return files(commit, asked);
      }
      if (asked.delimiter().equals(ListPage.ANY_NAME)) {
        boolean isFolder =
            List.of(repository.folder(), repository.snapshots()).contains(prefix)
                || FOLDERS_OF_REFS.stream().anyMatch(one -> prefix.equals(repository.refs() + one));
        return isFolder ? List.of(Tree.folder(prefix)) : List.of();
      }
      if (prefix.startsWith(repository.refs())) {
        return ref(prefix);
      }
      return Stream.of(repository.refs(), repository.snapshots())
          .filter(name -> name.startsWith(prefix) && !name.equals(prefix))
          .filter(
              name -> asked.delimiter().equals("/") && Folder.isBefore(asked.startAfter(), name))
          .map(Tree::folder)
          .toList();
    }

    /** A key and a hash that do not belong together would store wrong bytes under that hash. */
    Address locate(Question.Where asked) throws OriginException {
      Entry file = asked.file();
      String commit = repository.commitOf(file.name());
      if (commit == null || !list(first(file.name())).contains(file)) {
        throw new OriginException(
            Kind.CHANGED, "the Hub has no " + file.name() + " with the hash " + file.etag());
      }
      if (token == null) {
        throw new OriginException(Kind.DENIED, "only the mirror's bucket has " + file.name());
      }
      if (asked.refused() != null) {
        addresses.asMap().remove(file, asked.refused());
      }
      Load<Address> resolve =
          until -> hub.address(repository, commit, file, asked.refused() != null, token, until);
      return cached(addresses, file, resolve, deadlineNanos);
    }

    /** Lists a commit from the metadata cache. A miss loads the whole tree into it. */
    private List<Entry> files(String commit, Question.Listing asked) throws OriginException {
      Digest shelf = shelf(commit);
      while (true) {
        List<Entry> known = known(shelf, asked, deadlineNanos);
        if (known != null) {
          return known;
        }
        Tree tree = once(shelf, until -> load(commit, asked, until), deadlineNanos);
        if (tree != null) {
          return tree.list(asked.key(), asked.delimiter(), asked.startAfter(), asked.maxNames());
        }
      }
    }

    /** The copies of a repository that has become private must not show its later commits. */
    private Digest shelf(String commit) {
      return Digest.of(token == null ? "copies" : "tree", repository.snapshot(commit));
    }

    /** Returns null if the metadata cache can answer by now. */
    private @Nullable Tree load(String commit, Question.Listing asked, long until)
        throws OriginException, InterruptedException {
      Digest shelf = shelf(commit);
      ListPage before = members.known(shelf, new ListPage.Query("", "", "", 1), until);
      if (before != null && known(shelf, asked, until) != null) {
        return null;
      }
      Tree tree =
          token == null
              ? null
              : hub.tree(repository, commit, scope(commit, before, token, until), token, until);
      if (tree != null && readerToken.isEmpty() && !serviceToken.get().isEmpty()) {
        requireStillOpen(commit, until);
      }
      tree = tree != null ? tree : archive.tree(repository.snapshot(commit), until);
      members.keep(shelf, tree.files());
      return tree;
    }

    /** The volume's token may also read what was pushed after a public repository has closed. */
    private void requireStillOpen(String commit, long until) throws OriginException {
      if (!commit.equals(judged.getIfPresent(repository))) {
        verdicts.asMap().remove(new Reader(repository, ""), Access.PUBLIC);
      }
      if (new Visit(repository, "", until).token == null) {
        throw new OriginException(Kind.DENIED, repository + " is no longer public");
      }
    }

    /**
     * Only the commits of {@code main} share their files. Any other may be a stranger's pull
     * request that states a false hash. A commit keeps its first scope, and so its blocks.
     */
    private String scope(String commit, @Nullable ListPage before, String token, long until) {
      if (before != null && !before.entries().isEmpty()) {
        Identity identity = Objects.requireNonNull(before.entries().getFirst().identity());
        return identity.value().substring(identity.hash().length());
      }
      boolean isOnMain =
          commit.equals(latest.getIfPresent(repository))
              || hub.isOnMain(repository, commit, token, until);
      return "@" + Digest.of(isOnMain ? repository.folder() : repository.snapshot(commit));
    }
  }

  private @Nullable List<Entry> known(Digest shelf, Question.Listing asked, long deadlineNanos) {
    var query =
        new ListPage.Query(asked.key(), asked.delimiter(), asked.startAfter(), asked.maxNames());
    ListPage page = members.known(shelf, query, deadlineNanos);
    long asOf = page == null ? 0 : page.asOfEpochMillis();
    boolean isOld = asOf != 0 && System.currentTimeMillis() - asOf > TREE_FOR.toMillis();
    return page == null || isOld ? null : page.entries();
  }

  private <K, V> V cached(Cache<K, V> cache, K key, Load<V> load, long deadlineNanos)
      throws OriginException {
    Load<V> keep =
        until -> {
          V value = cache.getIfPresent(key);
          value = value != null ? value : Objects.requireNonNull(load.until(until));
          cache.put(key, value);
          return value;
        };
    V known = cache.getIfPresent(key);
    return known != null ? known : Objects.requireNonNull(once(key, keep, deadlineNanos));
  }

  /** The load has its own thread, so that a reader that leaves does not break it. */
  @SuppressWarnings("unchecked") // Each kind of load has its own type of keys.
  private <V> Future<@Nullable V> start(Object key, Load<V> load) {
    FutureTask<@Nullable V> own =
        new FutureTask<>(() -> {
          try {
            return load.until(System.nanoTime() + LOAD_TIMEOUT.toNanos());
          } finally {
            loading.remove(key);
          }
        });
    Future<?> other = loading.putIfAbsent(key, own);
    if (other == null) {
      Thread.ofVirtual().name("hub-load").start(own);
    }
    return other == null ? own : (Future<@Nullable V>) other;
  }

  private <V> @Nullable V once(Object key, Load<V> load, long deadlineNanos)
      throws OriginException {
    if (Thread.currentThread().isInterrupted() || deadlineNanos - System.nanoTime() <= 0) {
      throw OriginException.ofCaller(Kind.UNAVAILABLE, "the reader has left", Duration.ZERO, null);
    }
    try {
      return start(key, load).get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (ExecutionException e) {
      throw e.getCause() instanceof OriginException refusal
          ? refusal
          : new OriginException(Kind.UNAVAILABLE, "the request broke: " + e.getCause(), e);
    } catch (TimeoutException e) {
      throw new OriginException(Kind.UNAVAILABLE, "the Hub did not answer before the deadline", e);
    } catch (InterruptedException e) {
      throw OriginException.interrupted("waiting for the Hub", e);
    }
  }

  /** Whether the Hub is asked for this name. Loaders also look for the refs of commits. */
  static boolean isRef(String ref) {
    return Repository.isPath(ref)
        && !Repository.isCommit(ref)
        && !FOLDERS_OF_REFS.contains(ref + "/");
  }

  static boolean isRefOrFolder(String name) {
    return isRef(name) || FOLDERS_OF_REFS.contains(name);
  }
}
