/**
 * A release as {@code cachectl init} installs it, before a distant bucket and beside its peers.
 * Nothing here changes a setting that {@code init} wrote.
 */
@NullMarked
package io.blockring.benchmarks.installed;

import org.jspecify.annotations.NullMarked;
