/** Compresses buffers with LZ4. Must not live here: the layout of a compressed block. */
@NullMarked
package io.blockring.store.compression;

import org.jspecify.annotations.NullMarked;
