/**
 * The volumes of this node. A {@link io.blockring.node.volumes.Volume} binds a name to an origin,
 * with its budget, its health and its mirror. This room opens volumes and finds them by path. It
 * knows neither versions nor blocks.
 */
@NullMarked
package io.blockring.node.volumes;

import org.jspecify.annotations.NullMarked;
