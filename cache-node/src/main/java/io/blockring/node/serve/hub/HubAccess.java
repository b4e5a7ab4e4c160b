package io.blockring.node.serve.hub;

import com.github.benmanes.caffeine.cache.Cache;
import com.google.common.util.concurrent.Futures;
import io.blockring.client.flow.Caches;
import io.blockring.client.metadata.MetadataClient;
import io.blockring.client.names.Digest;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.ReadException;
import io.blockring.client.read.ReadScope;
import io.blockring.node.metadata.Notes;
import io.blockring.node.volumes.BucketHealth.LastKnown;
import io.blockring.node.volumes.Volume;
import io.blockring.origin.hub.Access;
import io.blockring.origin.hub.HubOrigin;
import io.blockring.origin.hub.Repository;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a reader may read a repository. The Hub decides, and its verdict counts for five
 * minutes. While the Hub cannot be asked, an earlier yes stands for the volume's {@code
 * staleIfError}. That yes is a note of the cluster, under a hash of the token. Safe for many
 * threads.
 */
final class HubAccess {
  private static final int MAX_READERS = 10_000;

  /** A loader sends its requests in a burst, and each would cost a call to another member. */
  private static final Duration REUSED_FOR = Duration.ofSeconds(5);

  private static final Duration NOTED_FOR = Duration.ofMinutes(1);

  /** A server may run for weeks before it loads again. A token may have been revoked meanwhile. */
  private static final Duration MAX_GRANT_AGE = Duration.ofDays(30);

  /** The last yes stands this long for an address of bytes, and for a token that is throttled. */
  private static final Duration GRACE = Duration.ofHours(1);

  /**
   * @param isStale whether an earlier yes stands in for the Hub's answer
   */
  record Verdict(Access access, boolean isStale) {}

  private final Notes notes;
  private final BiConsumer<Volume, Repository> onClosed;
  private final Cache<Digest, Verdict> recent = Caches.expiring(MAX_READERS, REUSED_FOR);
  private final Cache<Digest, Boolean> noted = Caches.expiring(MAX_READERS, NOTED_FOR);

  /**
   * @param onClosed hears of a repository that was public, and is not any more; it must not block
   */
  HubAccess(Notes notes, BiConsumer<Volume, Repository> onClosed) {
    this.onClosed = onClosed;
    this.notes = notes;
  }

  /** Returns a secret that stands for a token in one repository, and that reveals no token. */
  static String ticket(Repository repository, String token) {
    return token.isEmpty() ? "" : Digest.of("hub ticket", repository.toString(), token).toString();
  }

  private static Digest subject(Volume volume, Repository repository, String ticket) {
    return Digest.of("hub access", volume.id().toString(), repository.toString(), ticket);
  }

  /**
   * @param token empty for a reader without one
   */
  Verdict check(Volume volume, HubOrigin hub, Repository repository, String token, ReadScope scope)
      throws ReadException {
    Digest anybody = subject(volume, repository, "");
    Digest reader = subject(volume, repository, ticket(repository, token));
    Verdict known = recent.getIfPresent(reader);
    if (known != null) {
      return known;
    }
    long deadline = scope.deadlineNanos();
    Callable<Verdict> ask =
        () -> {
          // A repository must close even if the question about the token fails.
          Access open = hub.access(repository, "", deadline);
          if (note(anybody, open == Access.PUBLIC, scope)) {
            onClosed.accept(volume, repository);
          }
          Access access = token.isEmpty() ? open : hub.access(repository, token, deadline);
          if (access != Access.PUBLIC && !token.isEmpty()) {
            note(reader, access.isYes(), scope);
          }
          return new Verdict(access, false);
        };
    Supplier<Future<Verdict>> start =
        () -> Futures.submit(ask, Thread.ofVirtual().name("hub-access")::start);
    try {
      Verdict verdict = volume.health().ask(start, () -> earlier(anybody, reader, scope), deadline);
      // A grant is asked again each time, because a new keeper lacks its token.
      if (verdict.isStale() || verdict.access() != Access.GRANTED) {
        recent.put(reader, verdict);
      }
      return verdict;
    } catch (OriginException e) {
      throw MetadataClient.refusal(volume.info(), repository.folder(), e);
    }
  }

  /** Whether a ticket belongs to a token that the Hub has let in recently, or before an outage. */
  boolean isValid(Volume volume, Repository repository, String ticket, ReadScope scope) {
    Notes.Note note = notes.get(subject(volume, repository, ticket), scope);
    boolean isOutage = volume.health().outage() != null && volume.health().isStaleAllowed();
    return isYes(note, isOutage ? MAX_GRANT_AGE : GRACE);
  }

  /**
   * A no only replaces a yes, so that made-up tokens and names leave no notes.
   *
   * @return whether a no has replaced a yes
   */
  private boolean note(Digest subject, boolean isYes, ReadScope scope) {
    if (Objects.equals(noted.getIfPresent(subject), isYes)) {
      return false;
    }
    boolean isWithdrawn = !isYes && isYes(notes.get(subject, scope));
    if (isYes || isWithdrawn) {
      notes.put(subject, Boolean.toString(isYes));
    }
    noted.put(subject, isYes);
    return isWithdrawn;
  }

  private @Nullable LastKnown<Verdict> earlier(Digest anybody, Digest reader, ReadScope scope) {
    Notes.Note open = notes.get(anybody, scope);
    if (open != null && isYes(open)) {
      return new LastKnown<>(new Verdict(Access.PUBLIC, true), open.epochMillis());
    }
    Notes.Note own = reader.equals(anybody) ? null : notes.get(reader, scope);
    // A reader can have its own token throttled, so an old yes needs an outage.
    long asOf = own != null && isYes(own, GRACE) ? own.epochMillis() : 0;
    return isYes(own, MAX_GRANT_AGE)
        ? new LastKnown<>(new Verdict(Access.GRANTED, true), asOf)
        : null;
  }

  private static boolean isYes(Notes.@Nullable Note note) {
    return note != null && Boolean.parseBoolean(note.text());
  }

  private static boolean isYes(Notes.@Nullable Note note, Duration maxAge) {
    long since = System.currentTimeMillis() - maxAge.toMillis();
    return note != null && isYes(note) && note.epochMillis() > since;
  }
}
