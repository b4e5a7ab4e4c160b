/** Keeps and searches the record of changes. Each port decides what its own lines say. */
@NullMarked
package io.blockring.node.admin.audit;

import org.jspecify.annotations.NullMarked;
