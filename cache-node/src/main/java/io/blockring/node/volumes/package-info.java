/** The volumes of this node: each binds a name to an origin, with its budget and its health. */
@NullMarked
package io.blockring.node.volumes;

import org.jspecify.annotations.NullMarked;
