package io.blockring.cachectl.command;

import picocli.CommandLine.Option;

/** The options of the commands that change who owns the ring's slots. */
final class RingChange {
  @Option(names = "--dry-run", description = "Only says what it would do, as cachectl ring plan.")
  boolean isDryRun;

  @Option(
      names = "--force",
      description = "Accept lost pins, or a ring without weight. See --dry-run first.")
  boolean isForced;
}
