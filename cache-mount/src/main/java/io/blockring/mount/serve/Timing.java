package io.blockring.mount.serve;

import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The times that tests replace.
 *
 * @param nanoTime the clock by which names expire
 * @param timeout after this time the bucket may hang, and a look-up tries its next source
 */
public record Timing(LongSupplier nanoTime, Duration timeout) {
  public static final Timing REAL = new Timing(System::nanoTime, Duration.ofSeconds(2));
}
