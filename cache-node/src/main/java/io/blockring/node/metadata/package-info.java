/**
 * What the node knows about names: which version a key has, and which names a volume has. The owner
 * of a key's block 0 asks the bucket, and its answer counts for the volume's freshness. In an
 * outage the last known version or listing answers. The bytes of blocks do not belong here.
 */
@NullMarked
package io.blockring.node.metadata;

import org.jspecify.annotations.NullMarked;
