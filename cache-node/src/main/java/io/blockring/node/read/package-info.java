/**
 * A node's read path. {@link io.blockring.node.read.NodeReads} lists the tiers of its readers, and
 * {@link io.blockring.node.read.BlockTiers} those of its fills. The ports ask {@link
 * io.blockring.node.read.ServedObjects} and {@link io.blockring.node.read.ServedBlocks}. Nothing
 * here may know a port or HTTP.
 */
@NullMarked
package io.blockring.node.read;

import org.jspecify.annotations.NullMarked;
