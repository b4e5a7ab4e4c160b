/** This package opens the kind of origin that a location names. */
@NullMarked
package io.blockring.origin.providers;

import org.jspecify.annotations.NullMarked;
