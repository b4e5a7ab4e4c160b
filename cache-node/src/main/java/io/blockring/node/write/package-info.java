/**
 * What a write means to the cluster: members mark its keys, and owners may keep its bytes. The S3
 * protocol of writes is in {@code http.s3}.
 */
@NullMarked
package io.blockring.node.write;

import org.jspecify.annotations.NullMarked;
