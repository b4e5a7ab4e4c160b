/**
 * The programs {@code cachectl mount}, {@code umount} and {@code csi}: their command lines, the
 * supervisor and its daemon, mounting and unmounting. No request of the kernel is answered here;
 * {@code serve} does that.
 */
@NullMarked
package io.blockring.mount;

import org.jspecify.annotations.NullMarked;
