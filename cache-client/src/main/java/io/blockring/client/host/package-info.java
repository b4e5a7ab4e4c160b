/**
 * What all our programs need of their host: locks, durable files, links and the table of mounts.
 */
@NullMarked
package io.blockring.client.host;

import org.jspecify.annotations.NullMarked;
