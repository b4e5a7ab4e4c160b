/** Limits bytes per second. The callers decide which traffic gets them. */
@NullMarked
package io.blockring.client.rate;

import org.jspecify.annotations.NullMarked;
