/**
 * What a node shows at {@code /metrics}. {@code NodeMeters} lists the meters. The other packages
 * keep their own counters, and this one reads them at each scrape. No other package may use
 * Micrometer.
 */
@NullMarked
package io.blockring.node.admin.metrics;

import org.jspecify.annotations.NullMarked;
