package io.blockring.store.wrong;

import io.blockring.node.config.NodeSettings;

/** Breaks an arrow on purpose: the store knows nothing of the node. */
public record StoreThatNeedsTheNode(NodeSettings settings) {}
