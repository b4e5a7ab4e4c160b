/**
 * The control port (7072): gRPC between nodes and from clients, and from the node itself without a
 * network. Block bytes never come this way.
 */
@NullMarked
package io.blockring.node.serve.control;

import org.jspecify.annotations.NullMarked;
