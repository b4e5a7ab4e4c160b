/**
 * A mirror is a volume with a bucket of its own in front of a source region. {@link
 * io.blockring.mirror.LocalBucket} reads copies from that bucket, and {@link
 * io.blockring.mirror.Replicator} makes them. The node decides which member replicates, and in
 * which order the tiers are asked.
 */
@NullMarked
package io.blockring.mirror;

import org.jspecify.annotations.NullMarked;
