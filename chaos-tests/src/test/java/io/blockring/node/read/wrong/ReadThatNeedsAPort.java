package io.blockring.node.read.wrong;

import io.blockring.node.serve.wrong.PortThatCountsProcessors;

/** Breaks the order of the node's packages on purpose: reading lies below serving. */
public record ReadThatNeedsAPort(PortThatCountsProcessors port) {}
