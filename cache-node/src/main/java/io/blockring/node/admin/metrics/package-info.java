/**
 * What a node shows at {@code /metrics}. {@link io.blockring.node.admin.metrics.NodeMeter} is the
 * one list of meters; the reference page is made from it and the endpoint is tested against it. The
 * other packages keep their own counters, and this one reads them at each scrape. No other package
 * may use Micrometer.
 */
@NullMarked
package io.blockring.node.admin.metrics;

import org.jspecify.annotations.NullMarked;
