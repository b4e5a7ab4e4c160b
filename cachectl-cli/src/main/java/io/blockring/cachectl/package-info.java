/**
 * What all parts of the command line share: the process around it, and how a command fails. The
 * main class and the commands are in {@code command}; they reach the cluster through {@code admin}
 * only and know nothing of the node's code.
 */
@NullMarked
package io.blockring.cachectl;

import org.jspecify.annotations.NullMarked;
