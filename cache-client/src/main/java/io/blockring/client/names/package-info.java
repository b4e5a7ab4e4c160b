/**
 * The words of the product as values: volumes, keys, identities, versions, blocks. Pure: no I/O, no
 * clocks, no libraries. What knows how to read a block lives elsewhere.
 */
@NullMarked
package io.blockring.client.names;

import org.jspecify.annotations.NullMarked;
