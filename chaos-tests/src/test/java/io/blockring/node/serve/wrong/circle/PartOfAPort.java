package io.blockring.node.serve.wrong.circle;

import io.blockring.node.serve.wrong.PortThatIsCompletedLater;

/** Breaks on purpose: it needs what needs it. */
public record PartOfAPort(PortThatIsCompletedLater port) {}
