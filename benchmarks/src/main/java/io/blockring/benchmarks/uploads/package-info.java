/** A node's memory under uploads. */
@NullMarked
package io.blockring.benchmarks.uploads;

import org.jspecify.annotations.NullMarked;
