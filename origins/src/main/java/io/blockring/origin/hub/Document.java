package io.blockring.origin.hub;

import io.blockring.client.names.Digest;
import io.blockring.client.names.ListPage;
import io.blockring.origin.OriginContext;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An answer of the Hub's API that the endpoint passes on, such as a description or the branches.
 *
 * @param nextQuery the query of the next page; empty after the last
 * @param epochMillis when the Hub gave it
 */
public record Document(int status, String json, String nextQuery, long epochMillis) {
  /** Members hand pages over in batches, and a batch must fit into one message. */
  private static final int MAX_KEPT_BYTES = 100_000;

  private static final Duration REFS_FOR = Duration.ofSeconds(10);
  private static final Duration OF_COMMIT_FOR = Duration.ofMinutes(5);

  boolean isFresh(Question.Relay asked) {
    Duration freshness = asked.target().startsWith("/refs") ? REFS_FOR : OF_COMMIT_FOR;
    return System.currentTimeMillis() - epochMillis < freshness.toMillis();
  }

  /** Returns the last answer that the metadata cache has, or null. */
  static @Nullable Document known(
      OriginContext.Members members, Question.Relay asked, long deadlineNanos) {
    ListPage known = members.known(shelf(asked), new ListPage.Query("", "/", "", 1), deadlineNanos);
    if (known == null || known.entries().isEmpty()) {
      return null;
    }
    ListPage.Entry entry = known.entries().getFirst();
    String[] parts = entry.etag().split("\n", 2);
    return new Document(200, parts[1], parts[0], entry.lastModifiedEpochMillis());
  }

  /** Gives this document to the metadata cache, and returns it. */
  Document keep(OriginContext.Members members, Question.Relay asked) {
    String text = nextQuery + "\n" + json;
    if (status == 200 && text.getBytes(StandardCharsets.UTF_8).length <= MAX_KEPT_BYTES) {
      members.keep(shelf(asked), List.of(new ListPage.Entry("text", false, 0, text, epochMillis)));
    }
    return this;
  }

  private static Digest shelf(Question.Relay asked) {
    return Digest.of("document", asked.key(), asked.target(), asked.form(), asked.token());
  }
}
