/** LZ4 of one piece of memory. */
@NullMarked
package io.blockring.store.compression;

import org.jspecify.annotations.NullMarked;
