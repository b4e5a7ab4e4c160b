/**
 * Brings paths into the cluster before anybody reads them, and checks that they stay. {@code
 * WarmSetRunner} starts a {@code WarmupRun} when {@code WarmSetSchedule} says so. A run makes
 * {@code WarmupPass}es over the listing, which look, fetch and look again.
 *
 * <p>The node is behind two interfaces: {@link io.blockring.warmup.WarmupCluster} for the blocks,
 * and {@link io.blockring.warmup.WarmSetRecords} for the sets. Sockets, settings and metrics do not
 * belong here.
 */
@NullMarked
package io.blockring.warmup;

import org.jspecify.annotations.NullMarked;
