/**
 * Start here: {@link io.blockring.client.CacheClient} reads a cluster from a Java process. The
 * subpackages hold what it is made of; nodes use them too. The module compiles for Java 21.
 *
 * <p>Must not live here: origins, disks, and what only a node needs.
 */
@NullMarked
package io.blockring.client;

import org.jspecify.annotations.NullMarked;
