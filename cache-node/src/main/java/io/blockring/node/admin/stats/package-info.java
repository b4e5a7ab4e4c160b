/**
 * What this node counted over the last hour, and what all nodes counted together. Knows neither
 * HTTP nor who shows the stats.
 */
@NullMarked
package io.blockring.node.admin.stats;

import org.jspecify.annotations.NullMarked;
