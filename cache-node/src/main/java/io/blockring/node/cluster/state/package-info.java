/**
 * The cluster state: a small replicated set of records, its file, and its exchange with peers. This
 * package checks, stores and merges records. What a record means is up to the package that owns its
 * kind. It has no gRPC: a {@link io.blockring.node.cluster.state.StateExchanger.Courier} carries
 * the messages.
 */
@NullMarked
package io.blockring.node.cluster.state;

import org.jspecify.annotations.NullMarked;
