/**
 * The files that programs write through a mount: their bytes on the local SSD, their way into the
 * bucket, and the journal of commits that have failed. Nothing here answers the kernel. See ADR
 * 0063.
 */
@NullMarked
package io.blockring.mount.staging;

import org.jspecify.annotations.NullMarked;
