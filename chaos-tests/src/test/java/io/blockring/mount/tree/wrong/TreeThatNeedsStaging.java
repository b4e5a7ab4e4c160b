package io.blockring.mount.tree.wrong;

import io.blockring.mount.staging.Journal;

/** Breaks the order of the mount's packages on purpose: names lie below staging. */
public record TreeThatNeedsStaging(Journal journal) {}
