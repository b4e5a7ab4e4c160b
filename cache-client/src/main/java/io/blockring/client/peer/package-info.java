/**
 * Reads blocks from other nodes over the block port (7071). Here live the words of the wire, the
 * blocking client with its connections, and what it knows about each peer's health and speed. The
 * callers find the candidates for a block; this package only sorts them. The server's side of the
 * wire is in the node.
 */
@NullMarked
package io.blockring.client.peer;

import org.jspecify.annotations.NullMarked;
