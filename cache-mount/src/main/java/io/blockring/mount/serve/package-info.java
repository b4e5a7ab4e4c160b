/**
 * Answers the kernel's requests from the cluster: look-ups, directories, opens, reads ahead. Each
 * request has a deadline; none blocks a thread that receives requests. System calls and the
 * encoding of messages belong in {@code kernel}.
 */
@NullMarked
package io.blockring.mount.serve;

import org.jspecify.annotations.NullMarked;
