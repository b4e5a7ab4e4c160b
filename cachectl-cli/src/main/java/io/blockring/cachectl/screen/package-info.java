/** Draws tables and the terminal's screen. Nothing here knows of clusters. */
@NullMarked
package io.blockring.cachectl.screen;

import org.jspecify.annotations.NullMarked;
