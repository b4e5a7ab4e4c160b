/**
 * The server of the admin port (7073): routing, keys, limits, JSON, {@code /metrics}, {@code
 * /healthz} and the console's files. It gets its endpoints as {@link
 * io.blockring.node.admin.http.Route}s, and knows nothing of the cluster.
 */
@NullMarked
package io.blockring.node.admin.http;

import org.jspecify.annotations.NullMarked;
