/**
 * What every origin behind a network needs, written once: limits, retries and hedging ({@link
 * OriginCalls}), stall alarms, range checks ({@link RangeCheck}) and listings in key order ({@link
 * SortedListings}). Nothing here knows an SDK or a kind of origin.
 */
@NullMarked
package io.blockring.origin.remote;

import org.jspecify.annotations.NullMarked;
