/**
 * The node as a process, and its wiring: {@code RunningNode} starts what {@code NodeParts}, {@code
 * AdminParts} and {@code Ports} make. The rooms below depend on each other only in this order:
 * admin, serve, warm, write, read, metadata, volumes, cluster, config.
 */
@NullMarked
package io.blockring.node;

import org.jspecify.annotations.NullMarked;
