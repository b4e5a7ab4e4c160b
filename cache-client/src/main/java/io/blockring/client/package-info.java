/**
 * What applications and edges use: {@link io.blockring.client.read.Namespace} and its errors. Start
 * here; {@code object.CacheClient} is one over a cluster. The tiers behind it are in {@code read},
 * {@code peer}, {@code memory} and {@code origin}.
 */
@NullMarked
package io.blockring.client;

import org.jspecify.annotations.NullMarked;
