/**
 * Fills blocks: each block is fetched once at a time, any number of readers follow it while it
 * arrives, and then it goes into the store. Which tiers are asked is decided in {@code read}, not
 * here.
 */
@NullMarked
package io.blockring.node.read.fill;

import org.jspecify.annotations.NullMarked;
