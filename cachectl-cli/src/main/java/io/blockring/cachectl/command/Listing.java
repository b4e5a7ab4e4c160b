package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.cachectl.screen.Human;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** What {@code ls}, {@code find} and {@code du} share: a path, and where its names come from. */
class Listing {

  /** The constants have the names that the admin API uses. */
  enum Place {
    /** The metadata cache answers. The names of an imported volume may have any age. */
    index,
    bucket
  }

  @Parameters(index = "0", paramLabel = "PATH", description = "/VOLUME or /VOLUME/DIRECTORY.")
  String path = "";

  @Option(
      names = "--from",
      paramLabel = "PLACE",
      description =
          "index: the metadata cache answers, at any age after an import; bucket: the bucket"
              + " answers now. Default: index.")
  private Place place = Place.index;

  private boolean isPrinted;

  String directory() {
    return path.endsWith("/") ? path : path + "/";
  }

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
