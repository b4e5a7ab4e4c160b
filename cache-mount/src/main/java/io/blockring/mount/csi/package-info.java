/**
 * The CSI node plugin, which gives pods folders of the host's mount. See ADR 0043. Nothing here
 * talks to the cluster or serves a read.
 */
@NullMarked
package io.blockring.mount.csi;

import org.jspecify.annotations.NullMarked;
