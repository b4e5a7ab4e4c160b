/**
 * The buckets and directories behind volumes: what every origin can do, its settings, its limits
 * and its budget. Each kind has a package with an {@link io.blockring.origin.OriginProvider}, and
 * {@code origin.remote} has what the kinds behind a network share. This package must not import any
 * of them.
 *
 * <h2>Awkward keys</h2>
 *
 * A bucket is sent every key as it is, {@code .}, white space, {@code + % ? #} and any script among
 * it. Empty parts ({@code a//b}, {@code /a}) stay too, as with boto3. An object whose key is the
 * volume's prefix itself has no name below the volume and is not listed. Listings are in the order
 * of UTF-8 bytes, even where the store has another order. A key, prefix or version id with a
 * segment {@code ..} is DENIED.
 *
 * <p>In a directory a key names a file or nothing: empty parts, {@code .}, {@code ..} and NUL are
 * NOT_FOUND, links are followed below the volume's directory and DENIED beyond it, and file names
 * that are not in the system's encoding (run with a UTF-8 locale) are left out of listings with a
 * warning.
 */
@NullMarked
package io.blockring.origin;

import org.jspecify.annotations.NullMarked;
