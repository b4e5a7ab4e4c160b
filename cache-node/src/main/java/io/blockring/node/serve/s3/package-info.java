/**
 * The S3 port: the S3 API over a node's volumes, for boto3, the AWS command line and the SDKs.
 *
 * <p>{@code S3Endpoint} parses a request, checks who asks and chooses the event loop or a thread,
 * and a handler for objects, buckets, details or writes answers.
 *
 * <p>S3's XML, error codes and signatures live here. What another protocol needs too must not:
 * connections, replies, ranges and the sending of objects are in {@code node.serve.http}.
 */
@NullMarked
package io.blockring.node.serve.s3;

import org.jspecify.annotations.NullMarked;
