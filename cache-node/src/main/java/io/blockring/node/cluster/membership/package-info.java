/**
 * Who is in the cluster and which ring they make. Hazelcast, which says who is alive, is known to
 * {@link io.blockring.node.cluster.membership.HazelcastMembership} and nobody else; what it says is
 * a hint beside the cluster state. {@link io.blockring.node.cluster.membership.ClusterView} is what
 * the rest of the node routes by. Nothing in here moves blocks.
 */
@NullMarked
package io.blockring.node.cluster.membership;

import org.jspecify.annotations.NullMarked;
