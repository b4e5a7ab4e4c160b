/**
 * The node's side of the module {@code warmup}. {@link io.blockring.node.warm.Warmups} shows and
 * runs the warm sets, which lie in the cluster state; {@link io.blockring.node.warm.OwnerClient}
 * asks the owners of blocks; {@link io.blockring.node.warm.Imports} lists volumes into the metadata
 * cache. HTTP does not belong here, and neither do the rules of a run.
 */
@NullMarked
package io.blockring.node.warm;

import org.jspecify.annotations.NullMarked;
