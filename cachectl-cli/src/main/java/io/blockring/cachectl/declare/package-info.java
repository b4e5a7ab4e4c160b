/** Files that declare what a cluster should have: reading, writing, and asking a node for it. */
@NullMarked
package io.blockring.cachectl.declare;

import org.jspecify.annotations.NullMarked;
