package io.blockring.node.config;

/**
 * A secret, which is never printed.
 *
 * @param reveal the secret itself: give it only to the code that signs with it. It is empty when
 *     none is set.
 */
public record Secret(String reveal) {

  public boolean isGiven() {
    return !reveal.isEmpty();
  }

  @Override
  public String toString() {
    return isGiven() ? "***" : "";
  }
}
