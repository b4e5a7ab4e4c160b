/**
 * Listing indexes in the cluster: which file is the index of which volume, imports that write them,
 * copies on every node, who answers a listing, and what events of buckets change. The files
 * themselves are {@code io.blockring.warmup.listing}'s.
 */
@NullMarked
package io.blockring.node.warm;

import org.jspecify.annotations.NullMarked;
