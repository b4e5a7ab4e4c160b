/**
 * Makes nodes into a cluster. Each of the three packages uses only those before it.
 *
 * <ul>
 *   <li>{@code state} keeps a small set of records equal on all members.
 *   <li>{@code membership} knows who the members are, who is alive, and which ring they make.
 *   <li>{@code handoff} moves blocks to their new owners when the ring changes.
 * </ul>
 *
 * <p>Nothing here reads an origin or serves a reader.
 */
@NullMarked
package io.blockring.node.cluster;

import org.jspecify.annotations.NullMarked;
