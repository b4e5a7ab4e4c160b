/**
 * The public API, with which an application reads a Blockring cluster. Start at {@link
 * io.blockring.client.api.Blockring}.
 *
 * <p>All other packages below {@code io.blockring} are internal, and may change in any release. The
 * signatures here name only types of this package and of the JDK.
 */
@NullMarked
package io.blockring.client.api;

import org.jspecify.annotations.NullMarked;
