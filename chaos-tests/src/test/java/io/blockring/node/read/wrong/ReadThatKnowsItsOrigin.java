package io.blockring.node.read.wrong;

import io.blockring.origin.wrong.OriginThatNeedsTheNode;

/** Breaks the origin seam on purpose: a new package below {@code origin} counts as a kind. */
public record ReadThatKnowsItsOrigin(OriginThatNeedsTheNode origin) {}
