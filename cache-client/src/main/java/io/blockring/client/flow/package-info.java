/** Limits bytes per second. The callers decide which traffic gets them. */
@NullMarked
package io.blockring.client.flow;

import org.jspecify.annotations.NullMarked;
