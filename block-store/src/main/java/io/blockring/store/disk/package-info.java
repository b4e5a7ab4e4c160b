/**
 * The kernel's edge of the store: files, the page cache, preallocation, locks, threads of one
 * device. Only this package of the store calls native code (FFM), and only on Linux. It knows bytes
 * and offsets, but no blocks.
 */
@NullMarked
package io.blockring.store.disk;

import org.jspecify.annotations.NullMarked;
