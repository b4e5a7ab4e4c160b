/**
 * Moves blocks between members. The previous owner walks its store and offers blocks, and the
 * receiver takes them over. {@link io.blockring.node.cluster.handoff.BlockCopier} is the one step
 * that copies a block into the store; local copies and writes use it too. Nothing here reads an
 * origin or knows an object's key. See docs/design/moving-blocks.md.
 */
@NullMarked
package io.blockring.node.cluster.handoff;

import org.jspecify.annotations.NullMarked;
