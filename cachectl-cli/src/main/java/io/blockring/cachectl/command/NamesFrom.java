package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.screen.Human;
import picocli.CommandLine.Option;

/**
 * The option {@code --from}, which says whether names come from the listing index or from the
 * bucket.
 */
final class NamesFrom {

  /** The constants have the names that the admin API uses. */
  enum Place {
    /** The volume's listing index, where it has one; else the bucket. */
    index,
    bucket
  }

  @Option(
      names = "--from",
      paramLabel = "PLACE",
      description =
          "index: as the last import listed them, where there was one; or bucket: ask it now."
              + " Default: index.")
  private Place place = Place.index;

  private boolean isPrinted;

  Request asked(Request request) {
    return request.with("from", place.name());
  }

  /** Prints the age of the listing to standard error, once. */
  void printAge(Invocation invocation, Json answer) throws CommandFailure {
    Long asOf = answer.numberOrNull("asOfEpochMillis");
    if (asOf != null && asOf > 0 && !isPrinted) {
      isPrinted = true;
      invocation.err().println("as of " + Human.instant(asOf) + "; --from bucket asks the bucket");
    }
  }
}
