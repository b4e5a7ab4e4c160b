/**
 * What the ports share: the HTTP engine of the S3, Hub and block ports, {@link
 * io.blockring.node.serve.http.ObjectResponse} for every port that sends objects, and the limits of
 * connections, logins and log lines. Nothing here may know Vert.x, gRPC or a protocol above HTTP.
 */
@NullMarked
package io.blockring.node.serve.http;

import org.jspecify.annotations.NullMarked;
