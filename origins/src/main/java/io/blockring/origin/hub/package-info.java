/**
 * The Hugging Face Hub, and servers that speak its protocol, as an origin. Only this package sends
 * requests to a Hub. It knows nothing of readers: the node's Hub endpoint serves them.
 */
@NullMarked
package io.blockring.origin.hub;

import org.jspecify.annotations.NullMarked;
