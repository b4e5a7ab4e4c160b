/**
 * How the members of a cluster find and call each other. The subpackages keep the shared state,
 * decide who is a member, and hand blocks over to new owners.
 *
 * <p>Must not live here: what answers a call ({@code node.serve}), and the read path.
 */
@NullMarked
package io.blockring.node.cluster;

import org.jspecify.annotations.NullMarked;
