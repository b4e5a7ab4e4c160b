/**
 * The commands. Each class has a command's options, its requests to the cluster, and the form of
 * its output. HTTP belongs in {@code admin}.
 */
@NullMarked
package io.blockring.cachectl.command;

import org.jspecify.annotations.NullMarked;
