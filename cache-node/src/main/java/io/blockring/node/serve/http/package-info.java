/**
 * What protects every port of a node: limits of connections, logins and log lines, the check of
 * {@code Host}, health, and the HTTP engine of the S3 and block ports. Nothing here knows Vert.x,
 * gRPC or what a port serves.
 */
@NullMarked
package io.blockring.node.serve.http;

import org.jspecify.annotations.NullMarked;
