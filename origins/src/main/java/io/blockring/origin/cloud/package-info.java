/**
 * What the providers of object stores share. Azure and Google give each write a tag of its own, and
 * honour conditions. So they make only the requests of a {@link CloudOrigin}.
 */
@NullMarked
package io.blockring.origin.cloud;

import org.jspecify.annotations.NullMarked;
