package io.blockring.node.wrong;

/** Breaks two rules on purpose: its package has no place in the order, and its bound is no MAX. */
public record PackageWithoutALayer() {
  static final int MOST_PARTS = 1;
}
