package io.blockring.demo;

import io.blockring.cachectl.screen.Human;
import io.blockring.client.read.TierName;
import io.blockring.demo.OriginRequest.Operation;
import io.blockring.demo.TierTable.Through;
import java.io.PrintStream;
import java.util.List;
import java.util.Locale;

/** What the demo measured, and whether all of it was right. */
record DemoReport(PrintStream out, DemoOrigin origin, TierTable table, TierReads reads) {

  /** Returns whether all was right. */
  boolean print() {
    out.println();
    table.print(out);
    out.println();
    checkTiers();
    if (origin.bucket() != null) {
      checkBucket(origin.bucket().traffic());
    }
    printVerdict();
    return reads.problemCount() == 0;
  }

  private void checkTiers() {
    for (TierName tier : List.of(TierName.MEMORY, TierName.SSD, TierName.PEER, TierName.ORIGIN)) {
      // A node answers the second read of a whole block from its local copy.
      if (table.reads(tier == TierName.MEMORY ? Through.JAVA : Through.S3, tier) == 0) {
        reads.problem("no read was answered from tier '" + tier.label() + "'");
      }
    }
  }

  /** Two mounts were read completely, so each byte had to leave the bucket twice, and no more. */
  private void checkBucket(OriginTraffic traffic) {
    long unique = 2 * origin.files().bytes();
    long fetched = traffic.bytes(Operation.GET);
    out.printf(
        Locale.ROOT,
        "bucket    %,d GET, %s = %.4f x the %s that were needed; %,d HEAD, %,d LIST%n",
        traffic.requests(Operation.GET),
        Human.bytes(fetched),
        (double) fetched / unique,
        Human.bytes(unique),
        traffic.requests(Operation.HEAD),
        traffic.requests(Operation.LIST));
    if (fetched != unique) {
      reads.problem("the bucket sent " + fetched + " bytes, " + unique + " were needed");
    }
  }

  private void printVerdict() {
    out.printf(Locale.ROOT, "checked   %,d reads, %s: ", table.reads(), Human.bytes(table.bytes()));
    if (reads.problemCount() == 0) {
      out.println("every byte right");
      return;
    }
    out.printf(Locale.ROOT, "%,d problems%n", reads.problemCount());
    reads.problems().forEach(problem -> out.println("  " + problem));
  }
}
