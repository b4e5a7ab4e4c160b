/**
 * Which version of a key is current: asked of the bucket by one member per key, the owner of its
 * block 0, and counted against the volume's freshness. In an outage of the bucket: the last known
 * version.
 */
@NullMarked
package io.blockring.node.metadata;

import org.jspecify.annotations.NullMarked;
