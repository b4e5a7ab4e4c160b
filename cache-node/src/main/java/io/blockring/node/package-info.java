/**
 * The node as a process, and its wiring: {@link io.blockring.node.NodeParts} makes the parts and
 * connects them. The rooms below depend on each other only in this order: admin, serve, warm,
 * write, read, metadata, volumes, cluster, config.
 */
@NullMarked
package io.blockring.node;

import org.jspecify.annotations.NullMarked;
