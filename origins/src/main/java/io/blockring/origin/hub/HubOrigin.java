package io.blockring.origin.hub;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.github.benmanes.caffeine.cache.Cache;
import io.blockring.client.credentials.SecretFile;
import io.blockring.client.credentials.WatchedFiles;
import io.blockring.client.names.Blocks;
import io.blockring.client.names.Digest;
import io.blockring.client.names.Identity;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.ListPage.Entry;
import io.blockring.client.names.ObjectMetadata;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.ContentHash;
import io.blockring.origin.Origin;
import io.blockring.origin.OriginContext;
import io.blockring.origin.OriginCounters;
import io.blockring.origin.OriginSettings;
import io.blockring.origin.OwnCluster;
import io.blockring.origin.Registry;
import io.blockring.origin.hub.HubClient.Address;
import io.blockring.origin.hub.Question.Answer;
import io.blockring.origin.remote.ConfirmedBody;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * A Hub as a volume's origin, with the keys of {@link Repository}. The {@link Keeper} of each
 * repository answers all questions about names and addresses; this node fetches only bytes. A
 * repository that this view may not show does not exist in it. See ADR 0062.
 */
public final class HubOrigin implements Origin, Registry {
  /** huggingface_hub 0.36 makes these folders before it looks for a file. */
  private static final Pattern PLACEHOLDER = Pattern.compile("(\\.locks(/[^/]+)?|[^/]+/blobs)/?");

  private final HubClient client;
  private final Keeper keeper;
  private final boolean isRestricted;

  /** Counts the questions that are open, and those that failed since the last good probe. */
  private final Doubts doubts;

  private final Cache<Entry, Address> addresses = Keeper.table(Keeper.ADDRESS_FOR);

  /** Whether a given endpoint has yet to show that it is not this cluster's own. */
  private volatile boolean mayBeOwnCluster;

  private record Doubts(AtomicInteger open, AtomicBoolean hasFailed) {}

  HubOrigin(OriginSettings settings, OriginCounters counters, OriginContext context) {
    AllowList allowed = AllowList.parse(settings.options().text("repositories"));
    boolean sharesGated = settings.options().flag("shareGated");
    Supplier<String> serviceToken =
        serviceToken(settings.credentials().text("tokenFile"), sharesGated);
    Archive archive = new Archive(context.copies().get());
    this.client = new HubClient(settings, counters, serviceToken);
    this.keeper =
        new Keeper(
            new HubApi(client, allowed), context.members(), archive, serviceToken, sharesGated);
    this.doubts = new Doubts(new AtomicInteger(), new AtomicBoolean());
    this.isRestricted = false;
    this.mayBeOwnCluster = !settings.endpoint().isEmpty();
    Thread.ofPlatform().daemon().start(HubOrigin::prepare); // Loading classes would pin a carrier.
  }

  /**
   * Does the work of a first use that no ahead-of-time cache holds, before a reader waits for it.
   */
  private static void prepare() {
    for (Class<?> question : Question.class.getPermittedSubclasses()) {
      var _ = HubClient.JSON.writerFor(question);
    }
    for (Class<?> answer : HubApi.ANSWERS) {
      var _ = HubClient.JSON.readerFor(answer);
    }
    // Until SHA-1 is compiled, a tokenizer's hash takes 0.1 s.
    var _ = Digest.algorithm("SHA-1").digest(new byte[2 << 20]);
  }

  private HubOrigin(HubOrigin open) {
    this.client = open.client;
    this.keeper = open.keeper;
    this.doubts = open.doubts;
    this.isRestricted = true;
  }

  private static Supplier<String> serviceToken(String file, boolean isNeeded) {
    if (file.isEmpty() && isNeeded) {
      throw new IllegalArgumentException("shareGated: needs credentials.tokenFile");
    }
    try {
      Path path = Path.of(file);
      return file.isEmpty()
          ? () -> ""
          : WatchedFiles.open(List.of(path), () -> SecretFile.read(path).strip());
    } catch (IOException e) {
      throw new IllegalArgumentException("credentials.tokenFile: " + e.getMessage(), e);
    }
  }

  /** Whether the allow-list has the repository. */
  public boolean allows(Repository repository) {
    return keeper.hub.allowed().allows(repository);
  }

  /** Whether the open view also has the repositories that the volume's token may read. */
  public boolean sharesGated() {
    return keeper.sharesGated;
  }

  /**
   * Returns what the Hub has said within the last minutes. After {@link Access#GRANTED}, the
   * {@linkplain #restricted restricted view} fetches the repository with this token.
   *
   * @param token empty for a reader without one
   */
  public Access access(Repository repository, String token, long deadlineNanos)
      throws OriginException {
    Access access = ask(new Question.MayRead(repository.folder(), token), deadlineNanos).access();
    if (access == Access.PUBLIC) {
      client.witness(repository);
    }
    return access == null ? Access.NOT_FOUND : access;
  }

  /**
   * Returns a document of the API to a reader that has {@linkplain #access access}: the Hub's, or
   * else the last known one. Returns null when there is neither.
   *
   * @param target the path and the query that follow the repository's name
   * @param form the body of a POST; empty for a GET
   * @param token empty for a public repository
   * @param mayAsk false in an outage
   */
  public @Nullable Document document(
      Repository repository,
      String target,
      String form,
      String token,
      boolean mayAsk,
      long deadlineNanos) {
    Question.Relay asked = new Question.Relay(repository.folder(), target, form, token);
    Document known = Document.known(keeper.members, asked, deadlineNanos);
    if (!mayAsk || (known != null && known.isFresh(asked))) {
      return known;
    }
    try {
      Document now = ask(asked, deadlineNanos).document();
      return known == null || (now != null && now.status() == 200) ? now : known;
    } catch (OriginException e) {
      return known;
    }
  }

  /** Asks the Hub whose token this is. The answer is not kept. */
  public Document whoami(String token, long deadlineNanos) throws OriginException {
    return keeper.hub.relay("/api/whoami-v2", "", token, deadlineNanos);
  }

  @Override
  public ObjectMetadata head(String key, long deadlineNanos) throws OriginException {
    probeIfInDoubt(key, deadlineNanos);
    List<Entry> found =
        mayExist(key)
            ? ask(new Question.Listing(isRestricted, key, "/", "", 1), deadlineNanos).files()
            : List.of();
    if (found.isEmpty() || !found.getFirst().name().equals(key)) {
      throw new OriginException(Kind.NOT_FOUND, "the Hub has no " + key);
    }
    return Tree.metadata(found.getFirst());
  }

  @Override
  public Body getFirst(String key, int maxBytes, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxBytes", maxBytes);
    ObjectMetadata file = head(key, deadlineNanos);
    int length = (int) Math.min(maxBytes, file.size());
    return length == 0
        ? new MemoryBody(file)
        : getRange(
            key, Objects.requireNonNull(file.identity()), file.size(), 0, length, deadlineNanos);
  }

  @Override
  public Body getRange(
      String key, Identity identity, long size, long offset, int length, long deadlineNanos)
      throws OriginException {
    Origin.requireRange(key, size, offset, length);
    if (!identity.isContent()) {
      String commit = identity.value().replace("\"", "");
      if (!Repository.isCommit(commit) || size != commit.length()) {
        throw new OriginException(Kind.CHANGED, key + " has no version " + identity);
      }
      ByteBuffer bytes = ByteBuffer.wrap(commit.getBytes(UTF_8), (int) offset, length);
      return new MemoryBody(Tree.metadata(Tree.ref(key, commit)), length, bytes);
    }
    Entry file = Tree.file(key, size, identity);
    if (length != size && size > Blocks.DEFAULT_BLOCK_BYTES) {
      return read(file, offset, length, deadlineNanos);
    }
    ConfirmedBody.Confirmation matches =
        whole -> {
          ContentHash hash = new ContentHash(identity.hash(), size);
          hash.add(whole);
          String difference = hash.difference();
          if (difference != null) {
            throw new OriginException(Kind.BROKEN, key + ": " + difference);
          }
        };
    return new ConfirmedBody(
        read(file, 0, (int) size, deadlineNanos), (int) offset, length, matches);
  }

  private Body read(Entry file, long offset, int length, long deadlineNanos)
      throws OriginException {
    Address known = addresses.getIfPresent(file);
    Address address = known != null ? known : locate(file, null, deadlineNanos);
    try {
      return client.read(address, file, offset, length, deadlineNanos);
    } catch (OriginException e) {
      boolean hasOtherTokens = isRestricted && !address.token().isEmpty();
      if (e.kind() != Kind.DENIED && !(e.kind() == Kind.THROTTLED && hasOtherTokens)) {
        throw e;
      }
      return client.read(locate(file, address, deadlineNanos), file, offset, length, deadlineNanos);
    }
  }

  private Address locate(Entry file, @Nullable Address refused, long deadlineNanos)
      throws OriginException {
    Question question = new Question.Where(isRestricted, file.name(), file, refused);
    Address address = ask(question, deadlineNanos).address();
    if (address == null) {
      throw new OriginException(Kind.CHANGED, "the Hub has no " + file.name());
    }
    addresses.put(file, address);
    return address;
  }

  /** Whoever asks whether the whole Hub has any name wants to know whether it answers. */
  @Override
  public ListPage list(ListPage.Query query, long deadlineNanos) throws OriginException {
    Origin.requirePositive("maxKeys", query.maxKeys());
    String prefix = query.prefix();
    if (prefix.isEmpty() && query.delimiter().equals(ListPage.ANY_NAME)) {
      client.probe(deadlineNanos);
    }
    probeIfInDoubt(prefix, deadlineNanos);
    Repository repository = Repository.ofKey(prefix);
    boolean asksHub =
        query.delimiter().equals(ListPage.ANY_NAME)
            ? mayExist(prefix)
            : repository != null && (listsAll(prefix) || prefix.equals(repository.folder()));
    if (!asksHub) {
      return new ListPage(List.of(), "");
    }
    int maxKeys = query.maxKeys();
    Question listing =
        new Question.Listing(
            isRestricted, prefix, query.delimiter(), query.startAfter(), maxKeys + 1);
    List<Entry> names = ask(listing, deadlineNanos).files();
    List<Entry> page = names.stream().limit(maxKeys).toList();
    return new ListPage(page, names.size() > maxKeys ? page.getLast().name() : "");
  }

  /** Clients look for other names in their caches. Those are missing whatever the Hub says. */
  private static boolean mayExist(String name) {
    Repository repository = Repository.ofKey(name);
    return repository != null
        && (List.of(repository.folder(), repository.snapshots()).contains(name)
            || (name.startsWith(repository.refs())
                && Keeper.isRefOrFolder(name.substring(repository.refs().length())))
            || repository.commitOf(name) != null);
  }

  /** The probes of a few nodes would use up the rate limit, so a probe needs a reason. */
  private void probeIfInDoubt(String key, long deadlineNanos) throws OriginException {
    if (key.equals(PROBE_KEY) && (doubts.open().get() > 0 || doubts.hasFailed().get())) {
      doubts.hasFailed().set(true);
      client.probe(deadlineNanos);
      doubts.hasFailed().set(false);
    } else if (key.equals(PROBE_KEY) && mayBeOwnCluster) {
      try {
        client.probe(deadlineNanos);
      } catch (OriginException e) {
        // A proxy of the Hub may fail the probe and still serve every repository.
        if (OriginException.find(OwnCluster.class, e) != null) {
          throw e;
        }
      }
      mayBeOwnCluster = false;
    }
  }

  private Answer ask(Question question, long deadlineNanos) throws OriginException {
    Repository repository = allowedIn(question.key());
    if (repository == null) {
      return Answer.of(List.of());
    }
    doubts.open().incrementAndGet();
    try {
      byte[] theirs =
          keeper.members.ask(
              repository.folder(), HubClient.JSON.writeValueAsBytes(question), deadlineNanos);
      Answer answer =
          theirs == null
              ? keeper.answer(repository, question, deadlineNanos)
              : HubClient.JSON.readValue(theirs, Answer.class);
      Question.Failure failure = answer.failure();
      if (failure == null) {
        return answer;
      }
      if (failure.kind() == Kind.UNAVAILABLE || failure.kind() == Kind.THROTTLED) {
        doubts.hasFailed().set(true);
      }
      if (failure.kind() == Kind.THROTTLED && usesVolumesQuota(question)) {
        client.throttled(Duration.ofMillis(failure.retryAfterMillis()));
      }
      throw failure.exception();
    } catch (IOException e) {
      throw new OriginException(
          Kind.BROKEN, "a member's answer about " + repository + " is unreadable");
    } finally {
      doubts.open().decrementAndGet();
    }
  }

  /** A reader that has used up the limit of its own token must not cause an outage for all. */
  private boolean usesVolumesQuota(Question question) {
    return switch (question) {
      case Question.MayRead asked -> asked.token().isEmpty();
      case Question.Relay asked -> asked.token().isEmpty();
      case Question.Listing _ -> !isRestricted;
      case Question.Where _ -> false;
    };
  }

  private @Nullable Repository allowedIn(String key) {
    Repository repository = Repository.ofKey(key);
    return repository != null && allows(repository) ? repository : null;
  }

  @Override
  public byte[] answer(byte[] bytes, long deadlineNanos) {
    try {
      Question question = HubClient.JSON.readValue(bytes, Question.class);
      Repository repository = allowedIn(question.key());
      return HubClient.JSON.writeValueAsBytes(
          repository == null
              ? Answer.of(List.of())
              : keeper.answer(repository, question, deadlineNanos));
    } catch (IOException e) {
      // The parser's message may quote a token.
      throw new IllegalArgumentException("the question for the Hub is unreadable");
    }
  }

  @Override
  public boolean listsAll(String folder) {
    Repository repository = Repository.ofKey(folder);
    return repository != null && repository.commitOf(folder) != null;
  }

  @Override
  public boolean isPlaceholder(String name) {
    return PLACEHOLDER.matcher(name).matches();
  }

  @Override
  public boolean mayHave(String name) {
    Repository repository = allowedIn(name);
    return repository != null
        && mayExist(name)
        && (!name.startsWith(repository.refs())
            || Keeper.isRef(name.substring(repository.refs().length())));
  }

  @Override
  public Origin restricted() {
    return new HubOrigin(this);
  }

  @Override
  public void close() {
    client.close();
    keeper.archive.close();
  }
}
