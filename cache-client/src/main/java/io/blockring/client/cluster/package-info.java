/**
 * The client of the control port: it asks who is in the cluster, which version is current, and for
 * listings, residency and fills. It is one of the few packages that know gRPC. The bytes of blocks
 * never come this way.
 */
@NullMarked
package io.blockring.client.cluster;

import org.jspecify.annotations.NullMarked;
