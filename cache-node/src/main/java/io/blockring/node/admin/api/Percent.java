package io.blockring.node.admin.api;

/** Computes percentages with two digits after the point. */
public final class Percent {
  private Percent() {}

  /** Rounds down, so that only the whole gives 100. An empty whole gives 100 too. */
  public static double of(long part, long whole) {
    return whole == 0 ? 100 : Math.floor(part * 10_000.0 / whole) / 100;
  }
}
