/**
 * Amazon S3 and the stores that speak its protocol. Only this package uses the AWS SDK. Retries and
 * range checks belong to {@code origin.remote}. The node's S3 port uses the relay and the details;
 * all other code sees only an {@link io.blockring.origin.Origin}.
 */
@NullMarked
package io.blockring.origin.s3;

import org.jspecify.annotations.NullMarked;
