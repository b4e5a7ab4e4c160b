/**
 * Reads, applies and exports the files that declare volumes and warm sets. Nothing here judges a
 * setting; the nodes do that.
 */
@NullMarked
package io.blockring.cachectl.declare;

import org.jspecify.annotations.NullMarked;
