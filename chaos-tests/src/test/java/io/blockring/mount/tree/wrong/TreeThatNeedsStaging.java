package io.blockring.mount.tree.wrong;

import io.blockring.mount.staging.wrong.PartOfStaging;

/** Breaks the order of the mount's packages on purpose: names lie below staging. */
public record TreeThatNeedsStaging(PartOfStaging part) {}
