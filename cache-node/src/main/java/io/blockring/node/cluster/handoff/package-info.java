/**
 * Blocks that move between members: the previous owner's walk and offers, and the taking over at
 * the other end. Reads no bucket and knows no keys. The argument is in
 * docs/design/moving-blocks.md.
 */
@NullMarked
package io.blockring.node.cluster.handoff;

import org.jspecify.annotations.NullMarked;
