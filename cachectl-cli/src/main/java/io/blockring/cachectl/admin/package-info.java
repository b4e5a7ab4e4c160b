/**
 * The client of the admin API: HTTP/1.1 over a plain socket and JSON, as {@code
 * docs/reference/openapi.yaml} says. It is small on purpose, because every class that it loads
 * slows every command. Nothing here prints.
 */
@NullMarked
package io.blockring.cachectl.admin;

import org.jspecify.annotations.NullMarked;
