/**
 * Knows who is in the cluster and which ring they make. The rest of the node routes by the {@link
 * io.blockring.node.cluster.membership.ClusterView}. Hazelcast gives a hint of who is alive, and
 * only the classes named after it may use it. Nothing here moves blocks.
 */
@NullMarked
package io.blockring.node.cluster.membership;

import org.jspecify.annotations.NullMarked;
