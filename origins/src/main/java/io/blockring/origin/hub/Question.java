package io.blockring.origin.hub;

import com.fasterxml.jackson.annotation.JsonTypeInfo;
import io.blockring.client.names.ListPage.Entry;
import io.blockring.client.read.OriginException;
import io.blockring.client.read.OriginException.Kind;
import io.blockring.origin.hub.HubClient.Address;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a node asks the {@link Keeper} of a repository. Questions and answers travel as JSON, and
 * may hold tokens. A question that {@code isRestricted} comes from the view of that name.
 */
@JsonTypeInfo(use = JsonTypeInfo.Id.SIMPLE_NAME)
sealed interface Question {
  /** Returns a key or a prefix in the folder of the repository. */
  String key();

  /** Asks whether a reader may read the repository. The token may be empty. */
  record MayRead(String key, String token) implements Question {
    @Override
    public String toString() {
      return key;
    }
  }

  /**
   * Asks for a document of the API.
   *
   * @param target the path and the query that follow the repository's name
   * @param form the body of a POST; empty for a GET
   * @param token empty for a public repository
   */
  record Relay(String key, String target, String form, String token) implements Question {
    @Override
    public String toString() {
      return key + target;
    }
  }

  /** Asks for the names with a prefix. A file or a ref is the first name with its own key. */
  record Listing(
      boolean isRestricted, String key, String delimiter, String startAfter, int maxNames)
      implements Question {}

  /**
   * Asks where the bytes of a file are.
   *
   * @param refused an address that no longer works
   */
  record Where(boolean isRestricted, String key, Entry file, @Nullable Address refused)
      implements Question {}

  /** The answer to any question. It has only the part that was asked for, or a failure. */
  record Answer(
      @Nullable Access access,
      List<Entry> files,
      @Nullable Address address,
      @Nullable Document document,
      @Nullable Failure failure) {
    static Answer of(List<Entry> files) {
      return new Answer(null, files, null, null, null);
    }

    static Answer failed(OriginException e) {
      Failure failure =
          new Failure(e.kind(), String.valueOf(e.getMessage()), e.retryAfter().toMillis());
      return new Answer(null, List.of(), null, null, failure);
    }
  }

  /** An {@link OriginException} on its way. */
  record Failure(Kind kind, String message, long retryAfterMillis) {
    OriginException exception() {
      return new OriginException(kind, message, Duration.ofMillis(retryAfterMillis), null);
    }
  }
}
