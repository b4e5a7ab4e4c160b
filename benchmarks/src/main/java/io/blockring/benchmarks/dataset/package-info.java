/** Shuffled reads of warm data sets through a release, and what they cost the bucket. */
@NullMarked
package io.blockring.benchmarks.dataset;

import org.jspecify.annotations.NullMarked;
