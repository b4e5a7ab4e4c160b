package io.blockring.origin.wrong;

import io.blockring.node.config.NodeSettings;

/** Breaks an arrow on purpose: the origin knows nothing of the node. */
public record OriginThatNeedsTheNode(NodeSettings settings) {}
