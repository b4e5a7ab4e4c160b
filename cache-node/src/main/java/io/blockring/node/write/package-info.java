/**
 * Does the cluster's part of a write: owners mark its names, and may keep its bytes. The S3
 * protocol of writes does not belong here, but in {@code serve.s3}.
 */
@NullMarked
package io.blockring.node.write;

import org.jspecify.annotations.NullMarked;
