/**
 * The read path: one small interface for every place that may have a block ({@link BlockSource}),
 * the method that asks them in order, and the reading of whole objects with read-ahead and local
 * memory.
 *
 * <p>Must not live here: sockets, files and metrics.
 */
@NullMarked
package io.blockring.client.read;

import org.jspecify.annotations.NullMarked;
