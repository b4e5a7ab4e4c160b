/**
 * Applications use only {@link io.blockring.client.api}. This package and its other subpackages are
 * internal, and may change in any release. {@link io.blockring.client.CacheClient} reads a cluster
 * for that API and for the mount. The subpackages hold what it is made of; nodes use them too.
 *
 * <p>Must not live here: origins, disks, and what only a node needs.
 */
@NullMarked
package io.blockring.client;

import org.jspecify.annotations.NullMarked;
