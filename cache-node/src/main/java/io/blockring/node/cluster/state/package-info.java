/**
 * The cluster state: the small replicated set of cluster records, its file, its exchange with
 * peers. Knows how records travel and merge, not what they mean: that is up to who owns a kind of
 * record. No gRPC in here: messages are carried by an implementation of {@link
 * io.blockring.node.cluster.state.StateExchanger.Courier}.
 */
@NullMarked
package io.blockring.node.cluster.state;

import org.jspecify.annotations.NullMarked;
