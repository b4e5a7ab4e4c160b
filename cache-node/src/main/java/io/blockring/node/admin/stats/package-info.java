/**
 * The counters of this node over the last hour and its problems, and {@link
 * io.blockring.node.admin.stats.Gatherer}, which asks all nodes for theirs. Endpoints do not belong
 * here.
 */
@NullMarked
package io.blockring.node.admin.stats;

import org.jspecify.annotations.NullMarked;
