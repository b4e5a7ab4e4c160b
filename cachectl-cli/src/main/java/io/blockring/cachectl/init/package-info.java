/** The files that {@code cachectl init} writes for a new cluster. Nothing here asks a cluster. */
@NullMarked
package io.blockring.cachectl.init;

import org.jspecify.annotations.NullMarked;
