/**
 * The metadata cache as every process uses it: facts, pages, the rule that says when they are
 * fresh, and the client that asks their owners and keeps copies. See docs/design/metadata-cache.md.
 * What only an owner does belongs to the node.
 */
@NullMarked
package io.blockring.client.metadata;

import org.jspecify.annotations.NullMarked;
