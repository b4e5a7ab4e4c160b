/**
 * Who may ask a node for what: API keys, their roles, and the files that the settings name. Edge
 * packages (S3, admin) find out who asks; this package says what the caller may do.
 *
 * <p>Must not live here: any transport, and how nodes prove themselves to each other (that is
 * {@code client.credentials}).
 */
@NullMarked
package io.blockring.node.config.security;

import org.jspecify.annotations.NullMarked;
