/**
 * The file cache, which keeps whole files on the reader's own disk: their format, how they are
 * filled, and eviction. See ADR 0036. Nothing here knows the kernel's requests.
 */
@NullMarked
package io.blockring.mount.filecache;

import org.jspecify.annotations.NullMarked;
