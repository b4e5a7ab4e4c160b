/**
 * The S3 endpoint: the read half of the S3 API over the volumes of a {@link
 * io.blockring.client.read.Namespace}, for readers that bring boto3, the AWS command line or an
 * SDK.
 *
 * <p>A request runs straight down on the event loop or on a virtual thread: {@code RequestHandler}
 * (may it run now?) → {@code S3Service} (who asks, for what, and may they?) → {@code ObjectHandler}
 * or {@code BucketHandler} (what is the answer?) → {@code S3Reply} (status, headers, bytes).
 *
 * <p>Lives here: everything that knows HTTP, S3's XML, its error codes and its signatures. Must not
 * live here: how bytes are found (that is the namespace) and anything people administer a node with
 * (another port). The package {@code port} carries the connections.
 */
@NullMarked
package io.blockring.node.serve.s3;

import org.jspecify.annotations.NullMarked;
