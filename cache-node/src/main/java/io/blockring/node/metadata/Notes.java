package io.blockring.node.metadata;

import io.blockring.client.metadata.Fact;
import io.blockring.client.metadata.Folder;
import io.blockring.client.metadata.OwnerCalls;
import io.blockring.client.metadata.Page;
import io.blockring.client.metadata.Shard;
import io.blockring.client.metadata.Span;
import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.client.names.VolumeId;
import io.blockring.client.read.ReadScope;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Small texts that the cluster remembers beside the names: on the disks of two owners, across
 * restarts, until their pages are evicted. A note may get lost, so it must be possible to find it
 * out again. Safe for many threads.
 */
public record Notes(OwnedPages pages, OwnerCalls calls, EvidenceClock clock) {
  /** No volume has this id, so no reader can ask about it. */
  private static final VolumeId SPACE = new VolumeId(Digest.of("notes"));

  /**
   * @param epochMillis when the note was written
   */
  public record Note(String text, long epochMillis) {}

  /** Replaces the note about a subject, and returns when an owner has it. */
  public void put(Digest subject, String text) {
    String name = name(subject);
    long now = clock.now();
    Fact fact = Fact.listed(new ListPage.Entry(name, false, 0, text, 0), new Span(now, now));
    pages.offer(List.of(Page.ofFacts(Folder.ofKey(SPACE, name), List.of(fact))));
  }

  /**
   * Returns the newest note that an owner, or the member that may have been one, has about a
   * subject. Returns null when none of them has one or answers.
   */
  public @Nullable Note get(Digest subject, ReadScope scope) {
    String name = name(subject);
    Folder folder = Folder.ofKey(SPACE, name);
    return calls.candidates(pages.placement().shardOf(folder, name)).stream()
        .limit(Shard.OWNERS + 1)
        .flatMap(member -> pages.storedAt(member, folder, name, 1, scope).stream())
        .flatMap(reply -> Stream.ofNullable(note(Page.of(reply.getPages(0)).fact(name))))
        .max(Comparator.comparingLong(Note::epochMillis))
        .orElse(null);
  }

  private static @Nullable Note note(@Nullable Fact fact) {
    return fact == null || fact.entry() == null
        ? null
        : new Note(fact.entry().etag(), fact.span().sent() / 1_000);
  }

  /** The notes are spread over 256 folders, and so over the members. */
  private static String name(Digest subject) {
    return subject.toString().substring(0, 2) + "/" + subject;
  }
}
