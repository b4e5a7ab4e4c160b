/**
 * A volume with a source region behind it: its own bucket with copies of the source's versions, and
 * the replicator that copies what the mirror's bucket lacks. Which node replicates, and where bytes
 * are read, is the node's matter.
 */
@NullMarked
package io.blockring.mirror;

import org.jspecify.annotations.NullMarked;
