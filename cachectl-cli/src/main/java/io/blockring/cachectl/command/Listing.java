package io.blockring.cachectl.command;

import io.blockring.cachectl.CommandFailure;
import io.blockring.cachectl.admin.AdminClient;
import io.blockring.cachectl.admin.Json;
import io.blockring.cachectl.admin.Request;
import io.blockring.client.units.Human;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** What {@code ls} and {@code du} share: a path, and where its names come from. */
abstract class Listing extends Subcommand {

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

  boolean isBelowVolume() {
    return directory().matches("(?s)/[^/]*/.+");
  }

  /** Asks for a page. Prints the age of the listing to standard error, once. */
  Json page(AdminClient client, Request request, String startAfter) throws CommandFailure {
    Request first = request.with("from", place.name());
    Json page = client.ask(startAfter.isEmpty() ? first : first.with("start-after", startAfter));
    long asOf = page.has("asOfEpochMillis") ? page.number("asOfEpochMillis") : 0;
    if (asOf > 0 && !isPrinted) {
      isPrinted = true;
      invocation.err().println("as of " + Human.instant(asOf) + "; --from bucket asks the bucket");
    }
    return page;
  }
}
