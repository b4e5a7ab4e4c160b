package io.blockring.origin.hub;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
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
@JsonSubTypes({
  @JsonSubTypes.Type(Question.MayRead.class),
  @JsonSubTypes.Type(Question.Find.class),
  @JsonSubTypes.Type(Question.Names.class),
  @JsonSubTypes.Type(Question.Locate.class)
})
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

  /** Asks for a file or a ref. */
  record Find(boolean isRestricted, String key) implements Question {}

  /** Asks for the names with a prefix. */
  record Names(boolean isRestricted, String key, String delimiter, String startAfter, int maxNames)
      implements Question {}

  /**
   * Asks where the bytes of a file are.
   *
   * @param refused an address that no longer works
   */
  record Locate(boolean isRestricted, String key, HubFile file, @Nullable Address refused)
      implements Question {}

  /** The answer to any question. It has only the part that was asked for, or a failure. */
  record Answer(
      @Nullable Access access,
      List<HubFile> files,
      @Nullable Address address,
      @Nullable Failure failure) {
    static Answer of(List<HubFile> files) {
      return new Answer(null, files, null, null);
    }

    static Answer of(OriginException e) {
      Failure failure =
          new Failure(e.kind(), String.valueOf(e.getMessage()), e.retryAfter().toMillis());
      return new Answer(null, List.of(), null, failure);
    }
  }

  /** An {@link OriginException} on its way. */
  record Failure(Kind kind, String message, long retryAfterMillis) {
    OriginException exception() {
      return new OriginException(kind, message, Duration.ofMillis(retryAfterMillis), null);
    }
  }
}
