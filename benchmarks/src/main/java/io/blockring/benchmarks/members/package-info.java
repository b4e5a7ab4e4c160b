/** Many real members on one machine: what membership costs, and what it notices. */
@NullMarked
package io.blockring.benchmarks.members;

import org.jspecify.annotations.NullMarked;
