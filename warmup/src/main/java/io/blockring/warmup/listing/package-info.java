/**
 * The listing index of a volume: all names that its bucket listed, in one file of an embedded
 * store, and the import that writes it. The node distributes the files. Readers never learn
 * versions from an index while the bucket answers.
 */
@NullMarked
package io.blockring.warmup.listing;

import org.jspecify.annotations.NullMarked;
