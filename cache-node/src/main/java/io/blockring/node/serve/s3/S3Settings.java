package io.blockring.node.serve.s3;

import io.blockring.node.config.security.ApiKeys;
import io.blockring.node.serve.http.PortSettings;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * How the S3 endpoint serves.
 *
 * @param keys who may read what, as it is now; without any, requests are not authenticated and the
 *     endpoint stays on loopback unless {@code isInsecure}
 * @param isInsecure whether to serve beyond loopback without keys
 * @param domain where {@code <volume>.<domain>} is a virtual host, without a port; empty for path
 *     style only
 * @param region what HeadBucket and GetBucketLocation say; signatures of any region are accepted
 * @param isOwnMark knows the marks of this cluster's requests to its origins
 */
public record S3Settings(
    Supplier<ApiKeys> keys,
    boolean isInsecure,
    String domain,
    String region,
    Predicate<String> isOwnMark,
    PortSettings port) {}
